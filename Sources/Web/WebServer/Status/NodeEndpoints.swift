public import HTTPCore
public import Wire

/// The callbacks through which the web server queries its node to serve `/.bramble/`.
///
/// Each closure is called on an event loop, so it must be cheap and must not block.
public struct NodeEndpoints: Sendable {
    /// The node's name, for `X-Served-By` and the built-in pages.
    public var nodeName: String
    /// The name of the node's home, for `X-Served-From`; nil if it has none. Each event loop calls it once a second at
    /// most.
    public var homeName: @Sendable () -> String? = { nil }
    /// Whether a client may see details of the node and its cluster. Other clients see only the site and the health,
    /// leader and backup endpoints.
    public var isTrustedClient: @Sendable (ClientInfo) -> Bool
    /// Whether the wall clock is set; otherwise responses have no `Date`. Each event loop calls it once a second at
    /// most, and for each new upstream connection.
    public var isClockSet: @Sendable () -> Bool
    /// Whether this node can serve, with a user-facing reason.
    public var health: @Sendable () -> (serving: Bool, reason: String)
    /// Whether this node holds a floating address (VRRP's Active state).
    public var isLeader: @Sendable () -> Bool
    /// Whether this node stands by to take over a floating address (VRRP's Backup state).
    public var isBackup: @Sendable () -> Bool
    /// Whether another node holds this floating address. A leader or backup query sent to such an address refers to the
    /// holder.
    public var isHeldByOtherNode: @Sendable (IPAddress) -> Bool = { _ in false }
    /// The node's metrics in Prometheus' text format 0.0.4. The server appends its own, named `bramble_http_…`.
    public var metrics: @Sendable () -> String
    /// What the page `/.bramble/` shows.
    public var overview: @Sendable () -> ClusterOverview
    /// The ports on which this node serves the dashboard; nil for one that is closed.
    public var dashboardPorts: @Sendable () -> (http: UInt16?, https: UInt16?) = { (nil, nil) }
    /// The status report as JSON.
    public var status: @Sendable () -> [UInt8]
    /// The certificate of the cluster's own CA, for browsers to trust; nil if there is none.
    public var caCertificate: @Sendable () -> [UInt8]? = { nil }
    /// The key authorization for an ACME HTTP-01 challenge token and a lowercase host; nil if the token is unknown.
    public var acmeKeyAuthorization: @Sendable (_ token: String, _ host: String) -> String? = { _, _ in nil }
    /// Whether a value of `X-Bramble-Check` is this cluster's for a path. Such a request isn't counted or logged.
    public var isCheckToken: @Sendable (_ token: String, _ path: String) -> Bool = { _, _ in false }
    /// Called for each connection from a public IPv4 address, which shows that the router forwards the port.
    public var recordPublicClient: @Sendable (_ isSecure: Bool) -> Void = { _ in }
    /// Decides whether the node accepts an upload.
    public var decideUpload: @Sendable (UploadRequest) -> UploadDecision
    /// Decides whether the node reads a webhook's request.
    public var decideWebhook: @Sendable (WebhookRequest) -> UploadDecision = { _ in
        .reject(UploadResponse(.unavailable, "This node can't take webhooks now."))
    }

    /// Creates endpoints backed by these closures.
    public init(
        nodeName: String,
        isTrustedClient: @escaping @Sendable (ClientInfo) -> Bool,
        isClockSet: @escaping @Sendable () -> Bool = { true },
        health: @escaping @Sendable () -> (serving: Bool, reason: String),
        isLeader: @escaping @Sendable () -> Bool,
        isBackup: @escaping @Sendable () -> Bool,
        metrics: @escaping @Sendable () -> String,
        overview: @escaping @Sendable () -> ClusterOverview = { ClusterOverview() },
        status: @escaping @Sendable () -> [UInt8],
        decideUpload: @escaping @Sendable (UploadRequest) -> UploadDecision = { _ in
            .reject(UploadResponse(.unavailable, "This node can't take uploads now."))
        }
    ) {
        self.nodeName = nodeName
        self.isTrustedClient = isTrustedClient
        self.isClockSet = isClockSet
        self.health = health
        self.isLeader = isLeader
        self.isBackup = isBackup
        self.metrics = metrics
        self.overview = overview
        self.status = status
        self.decideUpload = decideUpload
    }
}
