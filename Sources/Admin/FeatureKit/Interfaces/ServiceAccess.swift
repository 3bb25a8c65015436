package import Logging
package import WebServer
package import Wire

/// How this node serves visitors, and the switches that take it out of service for a while. No call blocks.
package protocol ServiceAccess: Sendable {
    /// The port on which the web server listens for HTTP, or else the configured one.
    var httpPort: UInt16 { get }
    /// Where the web server and the dashboard look up their certificates.
    var certificateStore: ServerCertificateStore { get }
    /// The owner's certificates that this node serves; nil if it uses the cluster's CA and ACME.
    var ownCertificates: OwnCertificates? { get }
    /// Whether the web server has a certificate.
    var hasCertificate: Bool { get }
    /// Whether HTTPS is enabled, has a certificate, and is on the configured port.
    var servesHTTPS: Bool { get }
    /// When visitors from the Internet last arrived.
    var arrivals: PublicArrivals { get }
    /// The addresses of all network interfaces.
    var interfaceAddresses: [IPAddress] { get }
    /// Whether a request is in flight, here or through a tunnel from another node.
    var hasOpenRequests: Bool { get }

    /// Whether an address is in the network of one of this node's interfaces.
    func isOnLink(_ ip: IPAddress) -> Bool
    /// Returns the apps for which no node can answer, or that a node's settings lack.
    func unavailableApps(at now: Instant) -> [String]
    /// Returns for each app whether its check passes on a node, as that node has last reported.
    func appHealth(on node: NodeID) -> [String: Bool]
    /// Hands a floating address to another member, if this node has it.
    func handOver(_ ip: IPAddress, to node: NodeID)
    /// Logs that a part of a job has failed, unless that is known, and shows it in the status.
    func reportFault(_ message: String, to logger: Logger)
    /// Removes the fault of a part that works again.
    func clearFault(startingWith prefix: String)
    /// Drains this node, or ends that. This drain isn't stored, and leaves an operator's drain as it is.
    func setDrained(_ isDrained: Bool)
    /// Tells the node whether it has a role that a drain moves away. That counts as an open request, so the drain waits.
    func setMovableRole(_ hasRole: Bool)
    /// Tells the node whether its system is being replaced, which its lights show.
    func setUpdating(_ isUpdating: Bool)
}
