internal import Glibc
internal import HTTPCore
public import Wire

/// One request and its outcome, for the access log.
public struct AccessLogEntry: Hashable, Sendable {
    /// Seconds since 1970.
    public var time: Int
    /// The client's IP address; nil if unknown.
    public var address: IPAddress?
    /// The request line as received.
    public var request: String
    /// The requested host.
    public var host: String
    /// The user name from Basic authentication; empty if there is none.
    public var user = ""
    /// The response's status code.
    public var status: UInt16
    /// The size of the response body in bytes.
    public var bytes: Int
    /// The value of the `Referer` header.
    public var referrer: String
    /// The value of the `User-Agent` header.
    public var userAgent: String
    /// Whether the request arrived over HTTPS.
    public var isSecure: Bool

    /// Creates an entry.
    public init(
        time: Int, address: IPAddress?, request: String, host: String = "", status: UInt16, bytes: Int,
        referrer: String = "", userAgent: String = "", isSecure: Bool = false
    ) {
        (self.time, self.address, self.request, self.host) = (time, address, request, host)
        (self.status, self.bytes, self.referrer) = (status, bytes, referrer)
        (self.userAgent, self.isSecure) = (userAgent, isSecure)
    }
}

extension EventLoopState {
    /// Starts a log entry for a request; nil if logging is off or the request is the node's own.
    ///
    /// With `isHTTP2`, the request line was synthesized, so its version is corrected to 2.0.
    func makeAccessLogEntry(
        for head: RequestHead, in bytes: Span<UInt8>, of client: ClientInfo, isHTTP2: Bool = false
    ) -> AccessLogEntry? {
        guard settings.accessLog != nil, !client.isThisNode else { return nil }
        let fields = HeaderLookup(head)
        // The parser allows one empty line before the request line.
        let start = head.length > 2 && bytes[0] == UInt8(ascii: "\r") ? 2 : 0
        let line = bytes.text(start..<(bytes.firstIndex(of: UInt8(ascii: "\r"), in: start..<head.length) ?? start))
        var entry = AccessLogEntry(
            time: time(nil), address: client.forwardedAddress ?? client.address,
            request: isHTTP2 ? line.dropLast(3) + "2.0" : line, host: head.host.map { bytes.text($0) } ?? "", status: 0,
            bytes: 0,
            referrer: fields.value(of: "referer", in: bytes).map { bytes.text($0) } ?? "",
            userAgent: fields.value(of: "user-agent", in: bytes).map { bytes.text($0) } ?? "",
            isSecure: client.isSecure)
        if let credentials = BasicAuthentication.credentials(head, in: bytes) {
            entry.user = String(decoding: credentials.prefix { $0 != UInt8(ascii: ":") }, as: UTF8.self)
        }
        return entry
    }

    /// Logs a request with the status and body size of its response.
    func log(_ entry: AccessLogEntry?, _ response: Response) {
        log(entry, status: response.head.status.rawValue, bytes: response.bodySize)
    }

    /// Logs a request with the given status and body size.
    func log(_ entry: AccessLogEntry?, status: UInt16, bytes: Int) {
        guard var entry, let log = settings.accessLog else { return }
        (entry.status, entry.bytes) = (status, bytes)
        log(entry)
    }

    /// Logs the error response to an invalid request.
    func log(rejectionOf client: ClientInfo, _ response: Response) {
        guard settings.accessLog != nil, !client.isThisNode else { return }
        log(
            AccessLogEntry(
                time: time(nil), address: client.address, request: "", status: 0, bytes: 0, isSecure: client.isSecure),
            response)
    }
}
