internal import Glibc
public import Wire

/// A request and what became of it, for a log.
public struct AccessLogEntry: Hashable, Sendable {
    /// Seconds since 1970.
    public var time: Int
    /// Who asked; nil if that isn't known.
    public var address: IPAddress?
    /// The request line as it came.
    public var request: String
    /// The host that was asked for.
    public var host: String
    /// The name that the visitor has given with a password; empty for none.
    public var user = ""
    /// The status of the answer.
    public var status: UInt16
    /// How many bytes of content it has.
    public var bytes: Int
    /// The page that led here, as the browser says.
    public var referrer: String
    /// What the browser calls itself.
    public var userAgent: String
    /// Whether it came over HTTPS.
    public var isSecure: Bool

    /// An entry of which this is known.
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
    /// What is known of a request before it is answered; nil if nobody wants to know. `isHTTP2`: its line has been written here.
    func makeAccessLogEntry(
        for head: RequestHead, in bytes: Span<UInt8>, of client: ClientInfo, isHTTP2: Bool = false
    ) -> AccessLogEntry? {
        guard settings.accessLog != nil, !client.isThisNode else { return nil }
        let fields = HeaderLookup(head)
        let line = bytes.text(0..<(bytes.firstIndex(of: UInt8(ascii: "\r"), in: 0..<head.length) ?? 0))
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

    /// Has a request logged with its answer.
    func log(_ entry: AccessLogEntry?, _ response: Response) {
        log(entry, status: response.head.status.rawValue, bytes: response.bodySize)
    }

    /// Has a request logged with what became of it.
    func log(_ entry: AccessLogEntry?, status: UInt16, bytes: Int) {
        guard var entry, let log = settings.accessLog else { return }
        (entry.status, entry.bytes) = (status, bytes)
        log(entry)
    }

    /// Has something logged that was no valid request.
    func log(rejectionOf client: ClientInfo, _ response: Response) {
        guard settings.accessLog != nil, !client.isThisNode else { return }
        log(
            AccessLogEntry(
                time: time(nil), address: client.address, request: "", status: 0, bytes: 0, isSecure: client.isSecure),
            response)
    }
}
