public import Homes

/// What the daemon has found out for `bramble check --outside`. The command draws the conclusions.
public struct OutsideFacts: Codable, Hashable, Sendable {
    /// The result of one request for `/.bramble/health`.
    public struct Probe: Codable, Hashable, Sendable {
        /// The IP address that was asked.
        public var address: String
        /// The port that was asked.
        public var port: UInt16
        /// What the request got.
        public var result: ProbeResult
        /// The home that sent the request; nil for this node.
        public var prober: String?
        /// The linked home that answered that it serves, if it is another one.
        public var linkedHome: String?

        /// Creates a result.
        public init(_ address: String, port: UInt16, _ result: ProbeResult, prober: String? = nil) {
            (self.address, self.port, self.result, self.prober) = (address, port, result, prober)
        }
    }

    /// What one source says about the public IPv4 address.
    public struct Observation: Codable, Hashable, Sendable {
        /// The source's name.
        public var source: String
        /// The address; nil if the router says that it has none.
        public var address: String?

        /// Creates an observation.
        public init(source: String, address: String?) { (self.source, self.address) = (source, address) }
    }

    /// The site's name; nil if the command gave none and the settings have none.
    public var name: String?
    /// The HTTP request to the floating address, or to this node if there is none.
    public var localHTTP: Probe
    /// The same over HTTPS, with the certificate verified if there is a name; nil if HTTPS is off.
    public var localHTTPS: Probe?
    /// Whether the settings ask for a certificate that browsers trust, or send visitors to HTTPS.
    public var expectsHTTPS = false
    /// Whether the home has joined others and doesn't serve their sites yet; nil from an older node.
    public var awaitsFirstCopy: Bool?
    /// Whether a tunnel is set up.
    public var hasTunnel = false
    /// Whether `internet.forward_ports` is on.
    public var forwardsPorts = false
    /// The router's refusals, if this node asks it to forward ports.
    public var forwardingProblems: [String] = []

    /// The public IPv4 address; nil if no two sources agree.
    public var ipv4: String?
    /// The public IPv6 address; nil if there is none.
    public var ipv6: String?
    /// Whether `ipv4` comes from the settings.
    public var isFixed = false
    /// Whether this node itself has `ipv4`, so that there is no NAT.
    public var isOnInterface = false
    /// The answers of all sources, the router included.
    public var observations: [Observation] = []
    /// The router's answer; nil if it speaks neither UPnP nor NAT-PMP.
    public var router: Observation?

    /// The addresses that the name has; nil if there is no name, or no answer.
    public var records: [String]?
    /// Why the resolver gave no answer.
    public var resolverError: String?
    /// This node's requests to the name's public addresses that aren't this home's.
    public var foreignProbes: [Probe] = []
    /// The requests to this home's public addresses, from this node and from other homes.
    public var probes: [Probe] = []
    /// The names of the other homes, whether they have answered or not.
    public var otherHomes: [String] = []

    /// Creates facts of which only the first is known.
    public init(name: String?, localHTTP: Probe) { (self.name, self.localHTTP) = (name, localHTTP) }
}
