/// The request methods that this server distinguishes (RFC 9110 §9).
enum RequestMethod: Equatable, Sendable {
    case get
    case head
    case options
    /// POST or PUT: accepted by the upload endpoints, and 405 for the site.
    case postOrPut
    /// Another method of RFC 9110 or RFC 5789 that this server does not allow: 405.
    case notAllowed
    /// Any other token: 501.
    case unknown
}

/// How a request's body is framed (RFC 9112 §6).
enum BodyFraming: Equatable, Sendable {
    case none
    /// A body with this `Content-Length`.
    case length(UInt64)
    /// Chunked transfer coding. If the body isn't consumed, the connection closes after the response.
    case chunked
    /// The body lasts until the sender ends the stream, as in HTTP/2.
    case untilEndOfStream
}

/// The form of a request target (RFC 9112 §3.2).
enum TargetForm: Equatable, Sendable {
    /// Origin form (`/path?query`) or absolute form (`http://host/path?query`).
    case path
    /// `*`, for OPTIONS.
    case asterisk
    /// `host:port`, for CONNECT.
    case authority
}

/// The parsed request line and the headers that the server commonly needs.
///
/// Ranges are offsets from the first byte of the head, so nothing is copied. They are valid only for the parsed bytes.
struct RequestHead: Equatable, Sendable {
    var method = RequestMethod.unknown
    var targetForm = TargetForm.path
    /// The path of the target as it was sent, still percent-encoded; empty for `http://host`, which means `/`.
    var path = 0..<0
    /// The query of the target, with its question mark; empty if it has none.
    var query = 0..<0
    /// The digit after `HTTP/1.`.
    var minorVersion: UInt8 = 1
    /// Whether the connection may stay open after the response.
    var keepAlive = true
    var body = BodyFraming.none
    /// Whether the client waits for `100 Continue` before it sends the body.
    var expectsContinue = false
    /// The value of each `If-Match` line.
    var ifMatch: [Range<Int>] = []
    /// The value of each `If-None-Match` line.
    var ifNoneMatch: [Range<Int>] = []
    var ifRange: Range<Int>?
    /// The value of the first `Accept-Encoding` line.
    var acceptEncoding: Range<Int>?
    /// The values of further `Accept-Encoding` lines, which are rare.
    var extraAcceptEncodings: [Range<Int>] = []
    /// The requested host; nil only in HTTP/1.0, where it is optional.
    var host: Range<Int>?
    /// Whether `host` comes from an absolute-form target instead of the `Host` header.
    var hasHostInTarget = false
    /// The value of `Range`; nil if it is missing, or if it or `If-Range` is repeated.
    var range: Range<Int>?
    /// The value of the `Cookie` header, of which browsers send only one.
    var cookie: Range<Int>?
    /// The value of the last `Referer` line.
    var referrer: Range<Int>?
    /// Whether a header such as `Via` or `Forwarded` shows that a proxy forwarded the request.
    var cameThroughProxy = false
    /// The size of the head in bytes, including the empty line that ends it.
    var length = 0
}

/// Why a request is rejected. The connection closes after the response, because the next request's start is unknown.
enum RequestRejection: Equatable, Sendable {
    case badRequest(BadRequestReason)
    case requestLineTooLong
    case headTooLong
    case tooManyHeaders
    case versionNotSupported
    case unsupportedTransferCoding
    case timeout

    /// The reason for a 400 response. The raw value is shown to the client.
    enum BadRequestReason: String, Sendable {
        case requestLine = "The request line is malformed."
        case target = "The request target is malformed."
        case controlCharacter = "The request's headers contain a control character."
        case lineEnding = "A line doesn't end with CR LF."
        case headerName = "A header's name is malformed, or isn't directly followed by a colon."
        case foldedHeader = "A header continues on a second line."
        case host = "There must be exactly one Host header, with a valid value."
        case contentLength = "There can be only one Content-Length header, with one number."
        case transferEncoding = "Transfer-Encoding must end with chunked, only once, and isn't allowed in HTTP/1.0."
        case conflictingFraming = "Content-Length and Transfer-Encoding can't be used together."
        case body = "The request's body is malformed: its chunks aren't as they should be."
        case ambiguousPath =
            "The path has steps such as .., or isn't UTF-8, so it isn't clear where in the app it leads."
        case percentEncoding = "The path has a % without two hexadecimal digits after it, or a NUL."
    }

    var status: ResponseStatus {
        switch self {
        case .badRequest: .badRequest
        case .requestLineTooLong: .uriTooLong
        case .headTooLong, .tooManyHeaders: .requestHeaderFieldsTooLarge
        case .versionNotSupported: .versionNotSupported
        case .unsupportedTransferCoding: .notImplemented
        case .timeout: .requestTimeout
        }
    }

    /// The message for the error page.
    var explanation: String {
        switch self {
        case .badRequest(let reason): reason.rawValue
        case .requestLineTooLong: "The request line is too long."
        case .headTooLong: "The request's headers are too long."
        case .tooManyHeaders: "The request has too many headers."
        case .versionNotSupported: "This server supports HTTP/1.1 and HTTP/1.0."
        case .unsupportedTransferCoding: "The only transfer coding that this server supports is chunked."
        case .timeout: "The request didn't arrive in time."
        }
    }
}
