public import HTTPCore

/// The metadata of an upload, from its request head. The node decides on it before any of the body is read.
public struct UploadRequest: Hashable, Sendable {
    /// The decoded path, which starts with ``basePath``.
    public var path: String
    /// The virtual host to publish to, as the client wrote it; nil for the main site.
    public var site: String?
    /// The app whose program to publish, as the client wrote it; nil for a site.
    public var app: String?
    /// Whether the query has the parameter `force`, which overrides the node's safety checks for a publish.
    public var isForced = false
    /// The decoded query parameter `start_page`.
    public var startPage: String?
    /// The token from `Authorization: Bearer …`; nil if the header is missing or repeated.
    public var token: String?
    /// The client that sends the upload.
    public var client: ClientInfo
    /// Whether the client asks for JSON.
    public var wantsJSON = false
    /// Whether the body is a multipart form, as sent by a browser or `curl -F`.
    public var isMultipart = false
    /// The size of the body in bytes; nil if it isn't declared.
    public var contentLength: UInt64?
    /// Which part of the upload the body is; nil if it is all of it.
    public var part: UploadPart?

    /// The path of the upload endpoint for the main site.
    public static let basePath = "/.bramble/api/site"
    /// The path prefix for uploads to a virtual host, whose name follows. Older versions of Bramble reject these paths.
    static let virtualHostPrefix = "/.bramble/api/sites/"
    /// The path prefix for uploads of an app's program, whose name follows.
    public static let appPrefix = "/.bramble/api/apps/"

    /// Creates a request with default options.
    public init(path: String, client: ClientInfo) { (self.path, self.client) = (path, client) }

    /// Whether a decoded path belongs to an upload endpoint.
    static func isUploadPath(_ path: String) -> Bool {
        path.utf8.count > virtualHostPrefix.utf8.count && path.utf8.starts(with: virtualHostPrefix.utf8)
            || path.utf8.starts(with: appPrefix.utf8)
            || path.utf8.starts(with: basePath.utf8)
                && (path.utf8.count == basePath.utf8.count || path.utf8.starts(with: (basePath + "/").utf8))
    }
}

/// The node's decision on an ``UploadRequest``.
public enum UploadDecision: Sendable {
    /// Send this response without reading the body.
    case reject(UploadResponse)
    /// Accept the upload. The closure receives the body on an event loop and must not block. The body must get exactly
    /// one response.
    case accept(@Sendable (UploadBody) -> Void)
}

/// The response to an upload.
public struct UploadResponse: Hashable, Sendable {
    /// The outcome of an upload, as an HTTP status code.
    public enum Outcome: UInt16, Sendable {
        /// The upload succeeded.
        case ok = 200
        /// There is no valid token.
        case unauthorized = 401
        /// The client isn't allowed to upload.
        case forbidden = 403
        /// The upload's target doesn't exist.
        case notFound = 404
        /// The upload conflicts with the cluster's current state.
        case conflict = 409
        /// The upload exceeds the size limit.
        case tooLarge = 413
        /// The uploaded content is invalid.
        case unprocessable = 422
        /// There were too many wrong tokens.
        case tooManyRequests = 429
        /// An internal error occurred on this node.
        case failed = 500
        /// This node can't accept uploads now.
        case unavailable = 503
        /// There isn't enough disk space.
        case insufficientStorage = 507
    }

    /// The outcome, which becomes the status code.
    public var outcome: Outcome
    /// The body of the response.
    public var body: [UInt8]
    /// Whether the body is JSON rather than plain text.
    public var isJSON: Bool
    /// The value for `Retry-After` in seconds; nil omits the header.
    public var retryAfter: Int?

    /// Creates a response with a raw body.
    public init(_ outcome: Outcome, _ body: [UInt8], isJSON: Bool = false, retryAfter: Int? = nil) {
        (self.outcome, self.body, self.isJSON, self.retryAfter) = (outcome, body, isJSON, retryAfter)
    }

    /// Creates a plain-text response, appending a newline.
    public init(_ outcome: Outcome, _ text: String, retryAfter: Int? = nil) {
        self.init(outcome, Array((text + "\n").utf8), retryAfter: retryAfter)
    }
}
