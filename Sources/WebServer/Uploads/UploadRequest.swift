/// What a client wants to send, as its request's head says: the node decides before any of it is read.
public struct UploadRequest: Hashable, Sendable {
    /// The decoded path, which begins with ``beginning``.
    public var path: String
    /// The host whose site it is to be, as the client has written it; nil for the main site.
    public var site: String?
    /// Whether the query has `force`.
    public var isForced = false
    /// What came as `Authorization: Bearer …`; nil if nothing did, or more than once.
    public var token: String?
    /// Who sends it.
    public var client: ClientInfo
    /// Whether the client asks for JSON.
    public var wantsJSON = false
    /// Whether a file comes packed in a form, as a browser or `curl -F` sends it.
    public var isMultipart = false
    /// How many bytes are to come; nil if that isn't said.
    public var contentLength: UInt64?

    /// Where clients may send something.
    public static let basePath = "/.bramble/api/site"
    /// The same for the site of a host, whose name follows. Earlier versions take nothing there.
    static let virtualHostPrefix = "/.bramble/api/sites/"

    /// An offer of which this is known.
    public init(path: String, client: ClientInfo) { (self.path, self.client) = (path, client) }

    /// Whether a decoded path is one of those.
    static func isUploadPath(_ path: String) -> Bool {
        path.utf8.count > virtualHostPrefix.utf8.count && path.utf8.starts(with: virtualHostPrefix.utf8)
            || path.utf8.starts(with: basePath.utf8)
                && (path.utf8.count == basePath.utf8.count || path.utf8.starts(with: (basePath + "/").utf8))
    }
}

/// What the node says to an offer.
public enum UploadDecision: Sendable {
    /// Nothing of it is read.
    case reject(UploadResponse)
    /// It comes. This is called on an event loop with the body, and must not block; the body must be answered once.
    case accept(@Sendable (UploadBody) -> Void)
}

/// What a client is told.
public struct UploadResponse: Hashable, Sendable {
    /// What became of it, as a status code.
    public enum Outcome: UInt16, Sendable {
        /// It is done.
        case ok = 200
        /// There is no valid token.
        case unauthorized = 401
        /// Who sends it may not.
        case forbidden = 403
        /// There is no such place to send something to.
        case notFound = 404
        /// It does not go with what the cluster has.
        case conflict = 409
        /// It is larger than the node takes.
        case tooLarge = 413
        /// What came is of no use.
        case unprocessable = 422
        /// There were too many wrong tokens.
        case tooManyRequests = 429
        /// It failed on this node.
        case failed = 500
        /// This node can't take it now.
        case unavailable = 503
        /// There is no room for it.
        case insufficientStorage = 507
    }

    /// What became of it.
    public var outcome: Outcome
    /// The body of the response.
    public var body: [UInt8]
    /// Whether the body is JSON; else it is text for people.
    public var isJSON: Bool
    /// After how many seconds it is worth another try; nil if that isn't known.
    public var retryAfter: Int?

    /// An answer.
    public init(_ outcome: Outcome, _ body: [UInt8], isJSON: Bool = false, retryAfter: Int? = nil) {
        (self.outcome, self.body, self.isJSON, self.retryAfter) = (outcome, body, isJSON, retryAfter)
    }

    /// An answer in words, to which a line end is added.
    public init(_ outcome: Outcome, _ text: String, retryAfter: Int? = nil) {
        self.init(outcome, Array((text + "\n").utf8), retryAfter: retryAfter)
    }
}
