public import Wire

/// What the web server asks its node for, to answer below `/.bramble/`.
///
/// Each closure is called on an event loop: it must be cheap and must not block.
public struct NodeEndpoints: Sendable {
    /// The node's name, for `X-Served-By` and the built-in pages.
    public var nodeName: String
    /// Whether a visitor may see what the node tells of itself and its cluster. All others see the site, and whether the
    /// node serves and leads.
    public var isTrustedClient: @Sendable (ClientInfo) -> Bool
    /// Whether the wall clock has been set; each thread asks once a second at most. Without it responses have no `Date`.
    public var isClockSet: @Sendable () -> Bool
    /// Whether this node may serve, and why or why not, in a sentence for people.
    public var health: @Sendable () -> (serving: Bool, reason: String)
    /// Whether this node is Active: the holder of a floating address.
    public var isLeader: @Sendable () -> Bool
    /// Whether this node stands by as Backup.
    public var isBackup: @Sendable () -> Bool
    /// Whether another node holds this floating address: who asks there whether the node leads means that one.
    public var isHeldByOtherNode: @Sendable (IPAddress) -> Bool = { _ in false }
    /// The node's metrics in Prometheus' text format 0.0.4. The server appends its own, named `bramble_http_…`.
    public var metrics: @Sendable () -> String
    /// What people should know of this node, a sentence each; empty while all is well.
    public var warnings: @Sendable () -> [String]
    /// The status report as JSON.
    public var status: @Sendable () -> [UInt8]
    /// The certificate of the cluster's own authority, for browsers to trust; nil if there is none.
    public var caCertificate: @Sendable () -> [UInt8]? = { nil }
    /// What an issuer of certificates gets for this token; nil if none has asked for it.
    public var acmeKeyAuthorization: @Sendable (_ token: String) -> String? = { _ in nil }
    /// Whether the node takes what a client wants to send.
    public var decideUpload: @Sendable (UploadRequest) -> UploadDecision

    /// Endpoints that answer with what these closures say.
    public init(
        nodeName: String,
        isTrustedClient: @escaping @Sendable (ClientInfo) -> Bool,
        isClockSet: @escaping @Sendable () -> Bool = { true },
        health: @escaping @Sendable () -> (serving: Bool, reason: String),
        isLeader: @escaping @Sendable () -> Bool,
        isBackup: @escaping @Sendable () -> Bool,
        metrics: @escaping @Sendable () -> String,
        warnings: @escaping @Sendable () -> [String] = { [] },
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
        self.warnings = warnings
        self.status = status
        self.decideUpload = decideUpload
    }
}
