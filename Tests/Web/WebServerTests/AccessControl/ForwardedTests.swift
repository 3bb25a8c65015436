import Synchronization
import Testing
import Wire

@testable import HTTPCore
@testable import WebServer

/// For whom a proxy asks, and who is believed.
@Suite("Visitors behind proxies")
struct ForwardedTests {
    private func visitor(_ fields: [String], from peer: String = "10.0.0.1") throws -> ClientInfo {
        let text = Array(("GET / HTTP/1.1\r\nHost: a\r\n" + fields.map { $0 + "\r\n" }.joined() + "\r\n").utf8)
        var parser = RequestParser(RequestLimits())
        guard case .request(let head) = parser.parse(text.span) else { throw Unexpected() }
        let trusted = [try #require(IPNetwork("10.0.0.0/8"))]
        return ForwardedClientResolver(trusted: trusted).resolve(
            head, in: text.span, over: ClientInfo(address: IPAddress(peer)))
    }

    @Test(
        "the last address that no trusted proxy has is the visitor's",
        arguments: [
            ("X-Forwarded-For: 203.0.113.7", "203.0.113.7"),
            ("X-Forwarded-For: 1.2.3.4, 203.0.113.7, 10.0.0.9", "203.0.113.7"),
            ("X-Forwarded-For: 10.1.1.1, 10.0.0.9", "10.1.1.1"),
            ("Forwarded: for=1.2.3.4, for=\"[2001:db8::7]:4711\";proto=https", "2001:db8::7"),
            ("Forwarded: for=unknown", nil), ("CF-Connecting-IP: 2001:db8::9", "2001:db8::9"),
            ("X-Forwarded-For: 203.0.113.7:80", "203.0.113.7"),
            ("X-Real-IP: ::ffff:203.0.113.7", "203.0.113.7"), ("Via: 1.1 x", nil), ("X-Forwarded-For: <script>", nil),
        ] as [(String, String?)])
    func origin(field: String, expected: String?) throws {
        let asking = try visitor([field])
        #expect(
            asking.forwardedAddress == expected.flatMap { IPAddress($0) } && asking.cameThroughProxy
                && !asking.isThisNode)
        #expect(try visitor([field], from: "203.0.113.1").forwardedAddress == nil)
    }

    @Test("what a visitor has sent along doesn't count beside what the proxy adds")
    func forgery() throws {
        let forged = [
            "Forwarded: for=6.6.6.6", "X-Real-IP: 6.6.6.6", "X-Forwarded-For: 6.6.6.6", "X-Forwarded-For: 203.0.113.7",
        ]
        #expect(try visitor(forged).forwardedAddress == IPAddress("203.0.113.7"))
    }

    @Test("a trusted proxy also tells the scheme; of others HTTPS is assumed, so that nobody is sent in circles")
    func scheme() throws {
        #expect(try !visitor(["X-Forwarded-For: 1.2.3.4", "X-Forwarded-Proto: http"]).usesHTTPS)
        #expect(try visitor(["X-Forwarded-For: 1.2.3.4", "X-Forwarded-Proto: https"]).usesHTTPS)
        #expect(try visitor(["X-Forwarded-Proto: http"], from: "203.0.113.1").usesHTTPS)
        #expect(try !visitor([]).usesHTTPS)
    }

    @Test(
        "beside X-Forwarded-For, Forwarded tells the visitor's scheme if nothing else does, but never the host",
        arguments: [
            (["Forwarded: proto=https"], "https"), (["Forwarded: proto=http"], "http"),
            (["Forwarded: for=203.0.113.7;proto=https;host=b, for=10.0.0.9;proto=http"], "https"),
            (["Forwarded: for=203.0.113.7;proto=https, for=203.0.113.7;proto=http"], "http"),
            (["Forwarded: proto=https;host=b", "X-Forwarded-Proto: http"], "http"),
            (["Forwarded: for=6.6.6.6;proto=https"], nil), (["Forwarded: for=10.0.0.9;proto=http"], nil),
        ] as [([String], String?)])
    func schemeFromForwarded(fields: [String], expected: String?) throws {
        let fields = ["X-Forwarded-For: 203.0.113.7"] + fields
        let client = try visitor(fields)
        #expect(client.forwardedScheme == expected && client.forwardedHost == nil)
        #expect(try visitor(fields, from: "203.0.113.1").forwardedScheme == nil)
    }

    @Test("each request is told to the log, with what was asked and answered")
    func log() async throws {
        let entries = Mutex<[AccessLogEntry]>([])
        try await TestServer.with {
            $0.trustedProxies = [IPNetwork(.v4(0x7F00_0000), prefix: 8)]
            $0.accessLog = { entry in entries.withLock { $0.append(entry) } }
        } _: { server async throws in
            _ = try await server.get(
                "/none?a", ["X-Forwarded-For: 203.0.113.7", "Referer: http://b/", "User-Agent: \"x"])
            // The node's own questions are nobody's business.
            _ = try await server.get("/")
        }
        let seen = entries.withLock { $0 }
        #expect(seen.count == 1)
        let entry = try #require(seen.first)
        #expect(
            entry.address == IPAddress("203.0.113.7") && entry.request == "GET /none?a HTTP/1.1" && entry.status == 404)
        #expect(entry.referrer == "http://b/" && entry.userAgent == "\"x" && entry.host == "a" && entry.bytes > 0)
    }

    @Test("a request after an empty line is logged with its request line")
    func logAfterEmptyLine() async throws {
        let entries = Mutex<[AccessLogEntry]>([])
        try await TestServer.with {
            $0.accessLog = { entry in entries.withLock { $0.append(entry) } }
        } _: { server async throws in
            try await server.client(stranger: true) { client throws in
                client.send("\r\nGET /none HTTP/1.1\r\nHost: a\r\n\r\n")
                _ = try client.reply()
            }
        }
        let requests = entries.withLock { $0.map(\.request) }
        #expect(requests == ["GET /none HTTP/1.1"])
    }
}
