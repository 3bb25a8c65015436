/// A request method, as far as this server tells them apart (RFC 9110 §9).
enum RequestMethod: Equatable, Sendable {
    case get
    case head
    case options
    /// POST or PUT: taken at a few places, elsewhere 405.
    case postOrPut
    /// Another method of RFC 9110 or RFC 5789 that this server does not allow: 405.
    case notAllowed
    /// Any other token: 501.
    case unknown
}

/// What follows the head of a request (RFC 9112 §6).
enum BodyFraming: Equatable, Sendable {
    case none
    /// So many bytes.
    case length(UInt64)
    /// Chunks. Only uploads read them: else the connection ends after the response.
    case chunked
    /// All that comes until the client says that it has ended, as HTTP/2 can.
    case untilEndOfStream
}

/// What a request's target is (RFC 9112 §3.2).
enum TargetForm: Equatable, Sendable {
    /// `/path?query`, also when it came as `http://host/path?query`.
    case path
    /// `*`, of OPTIONS.
    case asterisk
    /// `host:port`, of CONNECT.
    case authority
}

/// The head of a request: what of it has a meaning here.
///
/// Ranges are offsets from the first byte of the head, so nothing is copied. They hold for the bytes that were parsed.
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
    /// The value of each such line.
    var ifMatch: [Range<Int>] = []
    /// The value of each such line.
    var ifNoneMatch: [Range<Int>] = []
    var ifRange: Range<Int>?
    /// The value of the last such line.
    var acceptEncoding: Range<Int>?
    /// Further lines of it, which nearly nobody sends.
    var extraAcceptEncodings: [Range<Int>] = []
    /// Nil only where none is needed, in HTTP/1.0.
    var host: Range<Int>?
    /// Whether the request line says it.
    var hasHostInTarget = false
    /// Nil also when it came more than once.
    var range: Range<Int>?
    /// The value of the field `Cookie`, of which browsers send one.
    var cookie: Range<Int>?
    /// The value of the last such line.
    var referrer: Range<Int>?
    /// Whether a field says that a proxy has passed the request on.
    var cameThroughProxy = false
    /// How many bytes the head is long, with the empty line that ends it.
    var length = 0
}

/// Why a request is refused. The connection ends after the response, for where the next request begins is unknown.
enum RequestRejection: Equatable, Sendable {
    case badRequest(BadRequestReason)
    case requestLineTooLong
    case headTooLong
    case tooManyHeaders
    case versionNotSupported
    case unsupportedTransferCoding
    case timeout

    /// What is wrong with a request that answers 400.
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

    /// A sentence for people.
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
