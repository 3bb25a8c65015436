internal import Glibc
internal import NIOCore

/// The pre-encoded headers that are added to every response: `X-Served-By`, `X-Served-From`, `Date` and HSTS. Rebuilt
/// once a second.
///
/// RFC 9110 §6.6.1 forbids `Date` while the clock isn't set, as on a Pi after a power cut: caches would calculate with
/// a date that is months old.
struct CommonHeaders {
    private let servedBy: String
    private let homeName: @Sendable () -> String?
    private let isClockSet: @Sendable () -> Bool
    private var cachedSecond: Int = .min
    private(set) var http1Lines = ByteBuffer()
    /// The HTTP/1 header lines for HTTPS, with HSTS if it is enabled.
    private(set) var http1SecureLines = ByteBuffer()
    /// The HPACK-encoded headers for HTTP/2, with HSTS if it is enabled.
    private(set) var http2Fields = ByteBuffer()
    /// The HPACK-encoded headers without HSTS.
    private(set) var http2FieldsWithoutHSTS = ByteBuffer()
    private let sendsHSTS: Bool

    /// `sendsHSTS` adds `Strict-Transport-Security` for one year to HTTPS responses (RFC 6797).
    init(_ node: NodeEndpoints, sendsHSTS: Bool = false) {
        self.sendsHSTS = sendsHSTS
        (isClockSet, homeName) = (node.isClockSet, node.homeName)
        servedBy = Self.headerValue(node.nodeName)
    }

    /// Replaces the bytes of a name that aren't visible ASCII with hyphens.
    private static func headerValue(_ name: String) -> String {
        String(decoding: name.utf8.map { $0 > 0x20 && $0 < 0x7F ? $0 : UInt8(ascii: "-") }, as: UTF8.self)
    }

    /// Rebuilds the headers if the current second has changed.
    mutating func refresh() {
        var now = timespec()
        clock_gettime(CLOCK_REALTIME_COARSE, &now)
        guard now.tv_sec != cachedSecond else { return }
        cachedSecond = now.tv_sec
        var fields = [(name: "x-served-by", value: servedBy)]
        var lines = "X-Served-By: \(servedBy)\r\n"
        if let home = homeName().map(Self.headerValue) {
            fields.append(("x-served-from", home))
            lines += "X-Served-From: \(home)\r\n"
        }
        if isClockSet() {
            let date = Self.httpDate(cachedSecond)
            fields.append(("date", date))
            lines += "Date: \(date)\r\n"
        }
        http1Lines = ByteBuffer(string: lines)
        http2FieldsWithoutHSTS = HPACKResponseEncoder.encode(fields)
        if sendsHSTS {
            let year = "max-age=31536000"
            fields.append(("strict-transport-security", year))
            lines += "Strict-Transport-Security: \(year)\r\n"
        }
        http1SecureLines = ByteBuffer(string: lines)
        self.http2Fields = HPACKResponseEncoder.encode(fields)
    }

    /// Formats seconds since 1970 as an HTTP date, such as `Sun, 06 Nov 1994 08:49:37 GMT` (RFC 9110 §5.6.7).
    static func httpDate(_ second: Int) -> String {
        var time = time_t(second)
        var parts = tm()
        guard gmtime_r(&time, &parts) != nil else { return "Thu, 01 Jan 1970 00:00:00 GMT" }
        let days = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"]
        let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        let day = "\(days[Int(parts.tm_wday)]), \(padded(parts.tm_mday)) \(months[Int(parts.tm_mon)])"
        let clock = "\(padded(parts.tm_hour)):\(padded(parts.tm_min)):\(padded(parts.tm_sec))"
        return "\(day) \(parts.tm_year + 1900) \(clock) GMT"
    }

    private static func padded(_ number: Int32) -> String { number < 10 ? "0\(number)" : "\(number)" }
}
