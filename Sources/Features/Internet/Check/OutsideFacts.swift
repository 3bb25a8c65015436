internal import HomeRecords

/// What the daemon has found out for `bramble check --outside`. The command draws the conclusions.
struct OutsideFacts: Codable, Hashable, Sendable {
    /// The result of one request for `/.bramble/health`.
    struct Probe: Codable, Hashable, Sendable {
        /// The IP address that was asked.
        var address: String
        /// The port that was asked.
        var port: UInt16
        /// What the request got.
        var result: ProbeResult
        /// The home that sent the request; nil for this node.
        var prober: String?
        /// The linked home that answered that it serves, if it is another one.
        var linkedHome: String?

        /// Creates a result.
        init(_ address: String, port: UInt16, _ result: ProbeResult, prober: String? = nil) {
            (self.address, self.port, self.result, self.prober) = (address, port, result, prober)
        }
    }

    /// What one source says about the public IPv4 address.
    struct Observation: Codable, Hashable, Sendable {
        /// The source's name.
        var source: String
        /// The address; nil if the router says that it has none.
        var address: String?
    }

    /// The site's name; nil if the command gave none and the settings have none.
    var name: String?
    /// The HTTP request to the floating address, or to this node if there is none.
    var localHTTP: Probe
    /// The same over HTTPS, with the certificate verified if there is a name; nil if HTTPS is off.
    var localHTTPS: Probe?
    /// Whether the settings ask for a certificate that browsers trust, or send visitors to HTTPS.
    var expectsHTTPS = false
    /// Whether the home has joined others and doesn't serve their sites yet; nil from an older node.
    var awaitsFirstCopy: Bool?
    /// Whether a tunnel is set up.
    var hasTunnel = false
    /// Whether `internet.forward_ports` is on.
    var forwardsPorts = false
    /// The router's refusals, if this node asks it to forward ports.
    var forwardingProblems: [String] = []

    /// The public IPv4 address; nil if no two sources agree.
    var ipv4: String?
    /// The public IPv6 address; nil if there is none.
    var ipv6: String?
    /// Whether `ipv4` comes from the settings.
    var isFixed = false
    /// Whether this node itself has `ipv4`, so that there is no NAT.
    var isOnInterface = false
    /// The answers of all sources, the router included.
    var observations: [Observation] = []
    /// The router's answer; nil if it speaks neither UPnP nor NAT-PMP.
    var router: Observation?

    /// The addresses that the name has; nil if there is no name, or no answer.
    var records: [String]?
    /// Why the resolver gave no answer.
    var resolverError: String?
    /// This node's requests to the name's public addresses that aren't this home's.
    var foreignProbes: [Probe] = []
    /// The requests to this home's public addresses, from this node and from other homes.
    var probes: [Probe] = []
    /// The names of the other homes, whether they have answered or not.
    var otherHomes: [String] = []
}
