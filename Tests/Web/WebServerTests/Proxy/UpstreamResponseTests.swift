import NIOCore
import Testing

@testable import HTTPCore
@testable import ReverseProxy

@Suite("What apps answer")
struct UpstreamResponseTests {
    private static func parse(_ text: String, isHead: Bool = false) -> UpstreamResponseHead? {
        var parser = UpstreamResponseParser()
        guard case .head(let head, _) = parser.parse(Array(text.utf8).span, isHeadRequest: isHead) else { return nil }
        return head
    }

    @Test(
        "where the body ends is read as RFC 9112 §6.3 says",
        arguments: [
            ("200 OK\r\nContent-Length: 5", false, BodyFraming.length(5), true),
            ("200 OK\r\nContent-Length: 5", true, .none, true), ("200 OK\r\nContent-Length: 0", false, .none, true),
            ("200 OK\r\nTransfer-Encoding: Chunked", false, .chunked, true),
            ("200 OK", false, .untilEndOfStream, false),
            ("204 No Content", false, .none, true), ("304 Not Modified\r\nContent-Length: 9", false, .none, true),
            ("200 OK\r\nConnection: close\r\nContent-Length: 1", false, .length(1), false),
            ("200\r\nContent-Length: 5\r\nContent-Length: 5", false, .length(5), true),
        ])
    func bodies(lines: String, isHead: Bool, body: BodyFraming, keepAlive: Bool) throws {
        let head = try #require(Self.parse("HTTP/1.1 \(lines)\r\n\r\n", isHead: isHead))
        #expect(head.body == body && head.keepAlive == keepAlive)
    }

    @Test(
        "what could be read in two ways is refused",
        arguments: [
            "HTTP/1.1 200 OK\r\nContent-Length: 5\r\nTransfer-Encoding: chunked", "HTTP/2 200 OK", "200 OK",
            "HTTP/1.1 200 OK\r\nContent-Length: 5\r\nContent-Length: 6", "HTTP/1.1 200 OK\r\nContent-Length: +5",
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip, chunked", "HTTP/1.1 200 OK\r\n X: folded",
            "HTTP/1.1 200 OK\r\nX : y", "HTTP/1.1 200 OK\r\nX: a\u{0}b", "HTTP/1.1 20 OK", "HTTP/1.1 2000 OK",
            "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nTransfer-Encoding: chunked",
            "HTTP/1.1 200 OK\r\nno colon",
        ])
    func refusals(text: String) {
        var parser = UpstreamResponseParser()
        guard case .invalid = parser.parse(Array((text + "\r\n\r\n").utf8).span, isHeadRequest: false) else {
            Issue.record("it was read")
            return
        }
    }

    @Test("visitors get the fields that are for them, and lines may end without CR")
    func fields() throws {
        let head = try #require(
            Self.parse(
                "HTTP/1.1 418 I'm a teapot\nServer: tea\nDate: now\nKeep-Alive: timeout=7, max=9\nConnection: keep-alive\n"
                    + "Set-Cookie: a=b\nset-cookie: c=d\nX-Served-By: me\nContent-Length: 2\n\n"))
        #expect(head.status == 418 && head.keepAliveTimeout == 7)
        let fields = "Server: tea\r\nSet-Cookie: a=b\r\nset-cookie: c=d\r\nContent-Length: 2\r\n"
        #expect(String(buffer: head.headerLines) == fields)
        #expect(String(buffer: head.lines) == "HTTP/1.1 418 I'm a teapot\r\n" + fields)
    }

    @Test("an app's X-Served-From is kept, and can be removed")
    func servedFrom() throws {
        let head = try #require(Self.parse("HTTP/1.1 204 None\r\nA: 1\r\nx-served-FROM: here\r\nB: 2\r\n\r\n"))
        #expect(head.hasServedFrom && String(buffer: head.headerLines) == "A: 1\r\nx-served-FROM: here\r\nB: 2\r\n")
        #expect(String(buffer: head.withoutServedFrom.headerLines) == "A: 1\r\nB: 2\r\n")
    }

    @Test("lines are the same however they were written, without those that Connection lists")
    func listed() throws {
        let head = try #require(
            Self.parse(
                "HTTP/1.0 200\r\nA: 1\r\nX-Own: 2\r\nB:3\r\nC: \t4 \r\nD:\r\nE: 5\nF: 6 \nConnection: x-own, close\r\n"
                    + "Content-Length: 0\r\n\r\n"))
        #expect(
            String(buffer: head.lines)
                == "HTTP/1.1 200 \r\nA: 1\r\nB: 3\r\nC: 4\r\nD: \r\nE: 5\r\nF: 6\r\nContent-Length: 0\r\n")
    }
}
