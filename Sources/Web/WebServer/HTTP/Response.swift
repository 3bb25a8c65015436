internal import NIOCore
internal import ReverseProxy
internal import SiteRules

/// The status codes that this server sends (RFC 9110 §15).
enum ResponseStatus: UInt16, Sendable {
    case ok = 200
    case noContent = 204
    case partialContent = 206
    case movedPermanently = 301
    case found = 302
    case seeOther = 303
    case notModified = 304
    case temporaryRedirect = 307
    case permanentRedirect = 308
    case badRequest = 400
    case unauthorized = 401
    case forbidden = 403
    case notFound = 404
    case methodNotAllowed = 405
    case requestTimeout = 408
    case conflict = 409
    case gone = 410
    case preconditionFailed = 412
    case contentTooLarge = 413
    case uriTooLong = 414
    case rangeNotSatisfiable = 416
    case unprocessableContent = 422
    case tooManyRequests = 429
    case requestHeaderFieldsTooLarge = 431
    case unavailableForLegalReasons = 451
    case internalServerError = 500
    case notImplemented = 501
    case badGateway = 502
    case serviceUnavailable = 503
    case gatewayTimeout = 504
    case versionNotSupported = 505
    case insufficientStorage = 507
    case loopDetected = 508

    var reasonPhrase: StaticString {
        switch self {
        case .ok: "OK"
        case .noContent: "No Content"
        case .partialContent: "Partial Content"
        case .movedPermanently: "Moved Permanently"
        case .found: "Found"
        case .seeOther: "See Other"
        case .notModified: "Not Modified"
        case .temporaryRedirect: "Temporary Redirect"
        case .permanentRedirect: "Permanent Redirect"
        case .badRequest: "Bad Request"
        case .unauthorized: "Unauthorized"
        case .forbidden: "Forbidden"
        case .notFound: "Not Found"
        case .methodNotAllowed: "Method Not Allowed"
        case .requestTimeout: "Request Timeout"
        case .conflict: "Conflict"
        case .gone: "Gone"
        case .preconditionFailed: "Precondition Failed"
        case .contentTooLarge: "Content Too Large"
        case .uriTooLong: "URI Too Long"
        case .rangeNotSatisfiable: "Range Not Satisfiable"
        case .unprocessableContent: "Unprocessable Content"
        case .tooManyRequests: "Too Many Requests"
        case .requestHeaderFieldsTooLarge: "Request Header Fields Too Large"
        case .unavailableForLegalReasons: "Unavailable For Legal Reasons"
        case .internalServerError: "Internal Server Error"
        case .notImplemented: "Not Implemented"
        case .badGateway: "Bad Gateway"
        case .serviceUnavailable: "Service Unavailable"
        case .gatewayTimeout: "Gateway Timeout"
        case .versionNotSupported: "HTTP Version Not Supported"
        case .insufficientStorage: "Insufficient Storage"
        case .loopDetected: "Loop Detected"
        }
    }
}

/// A serialized response head: the status line and the headers, each ending in CR LF.
///
/// The connection appends whatever varies per response (`Date`, `X-Served-By`, `Connection`, and the empty line), so a
/// file's head is built once and reused.
struct ResponseHead: Sendable {
    let status: ResponseStatus
    private(set) var bytes: ByteBuffer
    /// Whether the response is an HTML page. Used for visit statistics.
    var isHTML = false
    /// Whether the site sets its own `Strict-Transport-Security`, so that the server must not add one (RFC 6797 §7.1).
    private(set) var hasHSTSHeader = false
    /// Caches the HPACK encoding of a head that is sent repeatedly.
    private(set) var http2Cache: HPACKBlockCache?

    /// A copy that caches its HPACK encoding, for a head that is sent repeatedly.
    var withHTTP2Cache: ResponseHead {
        var head = self
        head.http2Cache = HPACKBlockCache()
        return head
    }

    init(_ status: ResponseStatus) {
        self.status = status
        bytes = ByteBuffer()
        bytes.reserveCapacity(256)
        bytes.writeString("HTTP/1.1 \(status.rawValue) \(status.reasonPhrase)\r\n")
    }

    /// Adds a header. `value` must not contain control characters.
    mutating func add(_ name: StaticString, _ value: String) {
        http2Cache = nil
        bytes.writeStaticString(name)
        bytes.writeStaticString(": ")
        bytes.writeString(value)
        bytes.writeStaticString("\r\n")
    }

    /// Replaces the whole head with `lines`, starting with the status line.
    mutating func replaceLines(_ lines: [Substring]) {
        http2Cache = nil
        bytes.clear()
        for line in lines { bytes.writeString("\(line)\r\n") }
    }

    /// Adds a header from the site's rules. Name and value must already be validated.
    mutating func add(field name: String, _ value: String) {
        http2Cache = nil
        if name.lowercased() == "strict-transport-security" { hasHSTSHeader = true }
        bytes.writeString("\(name): \(value)\r\n")
    }

    /// Adds those of the site's headers that the head doesn't have yet.
    mutating func addMissing(_ fields: [HeaderChanges.Field]) {
        guard !fields.isEmpty else { return }
        let present = Set(String(buffer: bytes).split(separator: "\r\n").map { $0.prefix { $0 != ":" }.lowercased() })
        for field in fields where !present.contains(field.name.lowercased()) { add(field: field.name, field.value) }
    }
}

/// A response, ready to be sent.
struct Response {
    enum Body {
        case none
        case memory(ByteBuffer)
        /// A byte range of an open file.
        case file(OpenFile, Range<Int>)
    }

    /// Indirect, to keep the responses that don't have one cheap to copy.
    private indirect enum Placeholder {
        case passwordCheck(PasswordCheck)
        case proxy(ProxyTarget)
        case awaitingSite
    }

    var head: ResponseHead
    var body: Body
    /// If set, this response is a placeholder: the password must be verified first.
    var pendingPasswordCheck: PasswordCheck? {
        get { if case .passwordCheck(let check) = placeholder { check } else { nil } }
        set { placeholder = newValue.map(Placeholder.passwordCheck) }
    }
    /// If set, this response is a placeholder: the request must be proxied to this target.
    var proxyTarget: ProxyTarget? {
        get { if case .proxy(let target) = placeholder { target } else { nil } }
        set { placeholder = newValue.map(Placeholder.proxy) }
    }
    /// If true, this response is a placeholder: the request must wait for its site.
    var isAwaitingSite: Bool {
        get { if case .awaitingSite = placeholder { true } else { false } }
        set { placeholder = newValue ? .awaitingSite : nil }
    }
    private var placeholder: Placeholder?
    /// The file that owns the body's memory. Retaining it keeps the memory reserved until the body is sent.
    var bodyOwner: PreparedFile?

    init(_ head: ResponseHead, _ body: Body = .none) {
        self.head = head
        self.body = body
    }

    /// The size of the body in bytes.
    var bodySize: Int {
        switch body {
        case .none: 0
        case .memory(let buffer): buffer.readableBytes
        case .file(_, let range): range.count
        }
    }

    /// A copy without the body, for HEAD requests.
    var withoutBody: Response { Response(head) }
}

/// An open file that is being sent, closed on deinit.
final class OpenFile: Sendable {
    private let handle: NIOFileHandle

    /// Takes ownership of the descriptor.
    init(descriptor: Int32) { handle = NIOFileHandle(_deprecatedTakingOwnershipOfDescriptor: descriptor) }

    deinit { try? handle.close() }

    /// Calls `body` with the file descriptor, or with -1 if the file is closed.
    func withDescriptor<Value>(_ body: (CInt) -> Value) -> Value {
        do { return try handle.withUnsafeFileDescriptor(body) } catch { return body(-1) }
    }

    /// A region of the file for `sendfile`. The region must not outlive this object.
    func region(_ range: Range<Int>) -> FileRegion {
        FileRegion(fileHandle: handle, readerIndex: range.lowerBound, endIndex: range.upperBound)
    }
}
