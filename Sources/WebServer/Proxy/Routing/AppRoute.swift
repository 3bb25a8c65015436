public import Balancing
public import Wire

/// An app: a program of the user's that answers for a part of the addresses, or for whole hosts.
public struct AppRoute: Hashable, Sendable {
    /// Its name in the settings.
    public var name: String
    /// Where its part of the site begins, without a slash at the end; nil if it answers for hosts.
    public var path: String?
    /// The hosts that are its own, in small letters.
    public var hosts: Set<String>
    /// Paths of single hosts that are its own.
    public var routes: [HostPath] = []
    /// The port at which it listens on each node.
    public var port: UInt16
    /// Whether it gets paths without ``path``, or without the path of the route that matched.
    public var stripsPrefix = false
    /// How requests are spread over its copies.
    public var policy = LoadBalancingPolicy.nearest
    /// How many requests of one node a copy gets at once.
    public var maxInFlight = Int.max
    /// Who answers if no copy can, in this order.
    public var backups: [WebOrigin] = []
    /// How long a connection to it may take.
    public var connectTimeout = Duration.seconds(1)
    /// How long a request may wait until a copy has room for it.
    public var queueTimeout = Duration.seconds(10)
    /// How long it may take until its answer begins.
    public var responseTimeout = Duration.seconds(60)
    /// How long nothing may come, once the answer has begun.
    public var idleTimeout = Duration.seconds(3600)

    /// An app that answers for a path, or for these hosts.
    public init(name: String, path: String? = nil, hosts: Set<String> = [], port: UInt16) {
        (self.name, self.path, self.hosts, self.port) = (name, path, hosts, port)
    }

    /// Whether it stands for a web server outside the cluster, to which a rule of a site leads.
    public var isExternal: Bool { port == 0 }
}
