public import Balancing
public import Wire

/// The proxy settings of an app: which paths or hosts it serves, and how requests are forwarded to it.
public struct AppRoute: Hashable, Sendable {
    /// The app's name in the settings.
    public var name: String
    /// The path prefix that the app serves on all hosts, without a trailing slash; nil if it is routed by host only.
    public var path: String?
    /// The lowercase host names that the app serves entirely.
    public var hosts: Set<String>
    /// The path prefixes that the app serves on specific hosts.
    public var routes: [HostPath] = []
    /// The port on which the app listens on each node.
    public var port: UInt16
    /// Whether ``path``, or the prefix of the matching route, is removed from forwarded paths.
    public var stripsPrefix = false
    /// How requests are distributed over the app's upstreams.
    public var policy = LoadBalancingPolicy.nearest
    /// The most concurrent requests that one node sends to one upstream.
    public var maxInFlight = Int.max
    /// The external servers and homes to use, in order, when no upstream in the cluster is available.
    public var backups: [AppBackup] = []
    /// Whether the app's backups name this home, so that it answers requests from linked homes. The registry sets it.
    package var servesOtherHomes = false
    /// Whether the route represents the peers that have a site: see ``SiteRelay``.
    package var isSiteRelay = false
    /// How long connecting to an upstream may take.
    public var connectTimeout = Duration.seconds(1)
    /// How long a request may be queued until an upstream has capacity.
    public var queueTimeout = Duration.seconds(10)
    /// How long an upstream may take to start its response.
    public var responseTimeout = Duration.seconds(60)
    /// How long a response that has started may go without data.
    public var idleTimeout = Duration.seconds(3600)

    /// Creates the route of an app that serves a path prefix or the given hosts.
    public init(name: String, path: String? = nil, hosts: Set<String> = [], port: UInt16) {
        (self.name, self.path, self.hosts, self.port) = (name, path, hosts, port)
    }

    /// Whether the route represents an external server that a site's rule proxies to.
    public var isExternal: Bool { port == 0 }
}
