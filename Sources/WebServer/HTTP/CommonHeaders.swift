internal import Glibc
internal import NIOCore

/// The lines that end each response's head but for `Connection`: `X-Served-By`, and `Date`, which is made once a second.
///
/// RFC 9110 §6.6.1 wants no `Date` from a server that doesn't know the time, and a Pi doesn't after a power cut: caches
/// would reckon with a date of months ago.
struct CommonHeaders {
    private let servedBy: String
    private let isClockSet: @Sendable () -> Bool
    private var cachedSecond: Int = .min
    private(set) var http1Lines = ByteBuffer()
    private(set) var hasDate = false
    /// The same for connections over HTTPS.
    private(set) var http1SecureLines = ByteBuffer()
    /// The same for HTTP/2.
    private(set) var http2Fields = ByteBuffer()
    /// The same without what is for HTTPS alone.
    private(set) var http2FieldsWithoutHSTS = ByteBuffer()
    private let sendsHSTS: Bool

    /// What of the node's name may not stand in a field becomes a hyphen.
    ///
    /// `sendsHSTS`: browsers that use HTTPS are told to stay with it for a year (RFC 6797).
    init(_ node: NodeEndpoints, sendsHSTS: Bool = false) {
        self.sendsHSTS = sendsHSTS
        isClockSet = node.isClockSet
        let name = node.nodeName.utf8.map { $0 > 0x20 && $0 < 0x7F ? $0 : UInt8(ascii: "-") }
        servedBy = String(decoding: name, as: UTF8.self)
    }

    /// Brings the date up to date.
    mutating func refresh() {
        var now = timespec()
        clock_gettime(CLOCK_REALTIME_COARSE, &now)
        guard now.tv_sec != cachedSecond else { return }
        cachedSecond = now.tv_sec
        var fields = [(name: "x-served-by", value: servedBy)]
        var lines = "X-Served-By: \(servedBy)\r\n"
        hasDate = isClockSet()
        if hasDate {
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

    /// `Sun, 06 Nov 1994 08:49:37 GMT` (RFC 9110 §5.6.7) for a number of seconds since 1970.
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
