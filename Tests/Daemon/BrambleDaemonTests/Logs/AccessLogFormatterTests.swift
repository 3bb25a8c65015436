import Glibc
import Settings
import Testing
import WebServer
import Wire

@testable import BrambleDaemon

@Suite("Lines of the access log")
struct AccessLogFormatterTests {
    private let entry = AccessLogEntry(
        time: 1_797_000_000, address: IPAddress("203.0.113.7"), request: "GET /a\" HTTP/1.1", host: "a", status: 200,
        bytes: 12,
        userAgent: "x\\\n\u{1B}[31m\u{E9}")

    @Test("what a stranger sends stays in its quotes")
    func combined() {
        setenv("TZ", "UTC", 1)
        tzset()
        let line = AccessLogFormatter(format: .combined, anonymizesAddresses: false).line(entry)
        #expect(
            line
                == #"203.0.113.7 - - [11/Dec/2026:14:40:00 +0000] "GET /a\" HTTP/1.1" 200 12 "-" "x\\\x0a\x1b[31m\xc3\xa9""#
        )
    }

    @Test("an object a line, and short addresses if they are wanted")
    func json() {
        let line = AccessLogFormatter(format: .json, anonymizesAddresses: true).line(entry)
        #expect(
            line.contains(#""address":"203.0.113.0""#) && line.contains(#""request":"GET /a\" HTTP/1.1""#)
                && !line.contains("\n"))
        var other = entry
        other.address = IPAddress("2001:db8:1:2:3:4:5:6")
        #expect(AccessLogFormatter(format: .json, anonymizesAddresses: true).line(other).contains(#""2001:db8:1::""#))
        other.address = nil
        #expect(AccessLogFormatter(format: .combined, anonymizesAddresses: true).line(other).hasPrefix("- - - ["))
    }
}
