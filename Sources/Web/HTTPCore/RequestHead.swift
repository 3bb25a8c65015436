/// The request methods that this server distinguishes (RFC 9110 §9).
@usableFromInline package enum RequestMethod: Equatable, Sendable {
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
@usableFromInline package enum BodyFraming: Equatable, Sendable {
    case none
    /// A body with this `Content-Length`.
    case length(UInt64)
    /// Chunked transfer coding. If the body isn't consumed, the connection closes after the response.
    case chunked
    /// The body lasts until the sender ends the stream, as in HTTP/2.
    case untilEndOfStream
}

/// The form of a request target (RFC 9112 §3.2).
@usableFromInline package enum TargetForm: Equatable, Sendable {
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
@frozen @usableFromInline package struct RequestHead: Equatable, Sendable {
    package var method = RequestMethod.unknown
    package var targetForm = TargetForm.path
    /// The path of the target as it was sent, still percent-encoded; empty for `http://host`, which means `/`.
    package var path = 0..<0
    /// The query of the target, with its question mark; empty if it has none.
    package var query = 0..<0
    /// The digit after `HTTP/1.`.
    package var minorVersion: UInt8 = 1
    /// Whether the connection may stay open after the response.
    package var keepAlive = true
    package var body = BodyFraming.none
    /// Whether the client waits for `100 Continue` before it sends the body.
    package var expectsContinue = false
    /// The value of each `If-Match` line.
    package var ifMatch: [Range<Int>] = []
    /// The value of each `If-None-Match` line.
    package var ifNoneMatch: [Range<Int>] = []
    package var ifRange: Range<Int>?
    /// The value of the first `Accept-Encoding` line.
    package var acceptEncoding: Range<Int>?
    /// The values of further `Accept-Encoding` lines, which are rare.
    package var extraAcceptEncodings: [Range<Int>] = []
    /// The requested host; nil only in HTTP/1.0, where it is optional.
    package var host: Range<Int>?
    /// Whether `host` comes from an absolute-form target instead of the `Host` header.
    package var hasHostInTarget = false
    /// The value of `Range`; nil if it is missing, or if it or `If-Range` is repeated.
    package var range: Range<Int>?
    /// The value of the `Cookie` header, of which browsers send only one.
    package var cookie: Range<Int>?
    /// The value of the last `Referer` line.
    package var referrer: Range<Int>?
    /// Whether a header such as `Via` or `Forwarded` shows that a proxy forwarded the request.
    package var cameThroughProxy = false
    /// The size of the head in bytes, including the empty line that ends it.
    package var length = 0

    @inlinable package init() {}
}
