import Testing

@testable import HTTPCore
@testable import WebServer

/// What a request means, without the offsets.
struct Summary: Equatable, CustomTestStringConvertible {
    var method: RequestMethod
    var path: String
    var query = ""
    var keepAlive = true
    var body = BodyFraming.none
    var form = TargetForm.path

    init(
        _ method: RequestMethod, _ path: String, query: String = "", keepAlive: Bool = true, body: BodyFraming = .none,
        form: TargetForm = .path
    ) {
        (self.method, self.path, self.query) = (method, path, query)
        (self.keepAlive, self.body, self.form) = (keepAlive, body, form)
    }

    init(_ head: RequestHead, of bytes: [UInt8]) {
        self.init(
            head.method, String(decoding: bytes[head.path], as: UTF8.self),
            query: String(decoding: bytes[head.query], as: UTF8.self), keepAlive: head.keepAlive, body: head.body,
            form: head.targetForm)
    }

    var testDescription: String { "\(method) \(path)\(query)" }
}

@Suite("Request parser")
struct RequestParserTests {
    @Test(
        "the scan for control characters finds each at every offset, and nothing else",
        arguments: [0x20, 0x7E, 0x80, 0xFF])
    func controlScan(filler: UInt8) {
        for byte in UInt8.min...UInt8.max {
            for offset in 0..<20 {
                var text = [UInt8](repeating: filler, count: 20)
                text[offset] = byte
                let found = text.span.firstControlIndex(in: 1..<19)
                #expect(found == (byte.isControl && (1..<19).contains(offset) ? offset : nil))
            }
        }
    }

    static let valid: [(String, Summary)] = [
        ("GET / HTTP/1.1\r\nHost: a\r\n\r\n", Summary(.get, "/")),
        ("\r\nGET / HTTP/1.1\r\nHost: a\r\n\r\n", Summary(.get, "/")),
        ("HEAD /a/b?c=d?e HTTP/1.1\r\nhOsT:a:80\r\n\r\n", Summary(.head, "/a/b", query: "?c=d?e")),
        ("GET / HTTP/1.1\r\nHost:\r\n\r\n", Summary(.get, "/")),
        ("GET / HTTP/1.1\r\nHost: [::1]:8080\r\n\r\n", Summary(.get, "/")),
        ("GET / HTTP/1.0\r\n\r\n", Summary(.get, "/", keepAlive: false)),
        ("GET / HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n", Summary(.get, "/")),
        ("GET / HTTP/1.0\r\nConnection: keep-alive, close\r\n\r\n", Summary(.get, "/", keepAlive: false)),
        (
            "GET / HTTP/1.1\r\nHost: a\r\nConnection: x\r\nConnection: , Close\r\n\r\n",
            Summary(.get, "/", keepAlive: false)
        ),
        ("GET / HTTP/1.7\r\nHost: a\r\n\r\n", Summary(.get, "/")),
        ("GET http://a/x?y HTTP/1.1\r\nHost: a\r\n\r\n", Summary(.get, "/x", query: "?y")),
        ("GET HTTPS://a:1 HTTP/1.1\r\nHost: a\r\n\r\n", Summary(.get, "")),
        ("GET http://a?y HTTP/1.1\r\nHost: a\r\n\r\n", Summary(.get, "", query: "?y")),
        ("GET //evil/%2e%2E HTTP/1.1\r\nHost: a\r\n\r\n", Summary(.get, "//evil/%2e%2E")),
        ("OPTIONS * HTTP/1.1\r\nHost: a\r\n\r\n", Summary(.options, "", form: .asterisk)),
        ("CONNECT a:443 HTTP/1.1\r\nHost: a\r\n\r\n", Summary(.notAllowed, "", form: .authority)),
        ("BREW /pot HTTP/1.1\r\nHost: a\r\n\r\n", Summary(.unknown, "/pot")),
        ("get / HTTP/1.1\r\nHost: a\r\n\r\n", Summary(.unknown, "/")),
        ("POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\n", Summary(.postOrPut, "/", body: .length(5))),
        ("GET / HTTP/1.1\r\nHost: a\r\nContent-Length: 000\r\n\r\n", Summary(.get, "/")),
        ("GET / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: Chunked\r\n\r\n", Summary(.get, "/", body: .chunked)),
        ("GET / HTTP/1.1\r\nHost: a\r\nX-Any: \t \u{e9} \"x\" \t \r\nEmpty:\r\n\r\n", Summary(.get, "/")),
        (
            "GET /gr\u{c3}\u{bc}n?q=\u{c3}\u{bc} HTTP/1.1\r\nHost: a\r\n\r\n",
            Summary(.get, "/gr\u{fc}n", query: "?q=\u{fc}")
        ),
        ("GET http://a/\u{ff} HTTP/1.1\r\nHost: a\r\n\r\n", Summary(.get, "/\u{fffd}")),
        ("GET /{|}^`\\\"<> HTTP/1.1\r\nHost: a\r\n\r\n", Summary(.get, "/{|}^`\\\"<>")),
    ]

    static let head = "GET / HTTP/1.1\r\nHost: a\r\n"
    static let invalid: [(String, RequestRejection)] = [
        ("\n", .badRequest(.lineEnding)),
        ("\r\n\r\n", .badRequest(.requestLine)),
        ("\rG", .badRequest(.lineEnding)),
        ("GET / HTTP/1.1\n", .badRequest(.lineEnding)),
        ("GET / HTTP/1.1\rHost: a\r\n\r\n", .badRequest(.lineEnding)),
        ("GET /\r\n", .badRequest(.requestLine)),
        ("GET  / HTTP/1.1\r\n", .badRequest(.target)),
        ("GET /  HTTP/1.1\r\n", .badRequest(.requestLine)),
        (" GET / HTTP/1.1\r\n", .badRequest(.requestLine)),
        ("GET\t/\tHTTP/1.1\r\n", .badRequest(.requestLine)),
        ("GET / HTTP/1.1 \r\n", .badRequest(.requestLine)),
        ("GET / http/1.1\r\n", .badRequest(.requestLine)),
        ("GET / HTTP/11\r\n", .badRequest(.requestLine)),
        ("GET / HTTP/1.10\r\n", .badRequest(.requestLine)),
        ("G(T / HTTP/1.1\r\n", .badRequest(.requestLine)),
        ("GET x HTTP/1.1\r\n", .badRequest(.target)),
        ("GET * HTTP/1.1\r\n", .badRequest(.target)),
        ("GET /#x HTTP/1.1\r\n", .badRequest(.target)),
        ("GET /\u{c3}\u{bc}#x HTTP/1.1\r\n", .badRequest(.target)),
        ("GET \u{c3}\u{bc} HTTP/1.1\r\n", .badRequest(.target)),
        ("GET http://\u{c3}\u{bc}/ HTTP/1.1\r\n", .badRequest(.target)),
        ("CONNECT \u{c3}\u{bc}:443 HTTP/1.1\r\n", .badRequest(.target)),
        ("GET / HTTP/1.1\r\nHost: \u{c3}\u{bc}\r\n\r\n", .badRequest(.host)),
        ("GET http:// HTTP/1.1\r\n", .badRequest(.target)),
        ("GET http://u@a/ HTTP/1.1\r\n", .badRequest(.target)),
        ("GET ftp://a/ HTTP/1.1\r\n", .badRequest(.target)),
        ("CONNECT /x HTTP/1.1\r\n", .badRequest(.target)),
        ("GET / HTTP/2.0\r\n", .versionNotSupported),
        ("PRI * HTTP/2.0\r\n", .versionNotSupported),
        ("\u{16}\u{3}\u{1}", .badRequest(.controlCharacter)),
        ("GET /\0 HTTP/1.1\r\n", .badRequest(.controlCharacter)),
        ("GET / HTTP/1.1\r\n\r\n", .badRequest(.host)),
        (head + "Host: a\r\n\r\n", .badRequest(.host)),
        ("GET / HTTP/1.0\r\nHost: a\r\nHost: a\r\n\r\n", .badRequest(.host)),
        ("GET / HTTP/1.1\r\nHost: a b\r\n\r\n", .badRequest(.host)),
        ("GET / HTTP/1.1\r\nHost: a/b\r\n\r\n", .badRequest(.host)),
        ("GET / HTTP/1.1\r\nHost: a:b\r\n\r\n", .badRequest(.host)),
        ("GET / HTTP/1.1\r\nHost: [::1\r\n\r\n", .badRequest(.host)),
        ("GET / HTTP/1.1\r\nHost : a\r\n\r\n", .badRequest(.headerName)),
        ("GET / HTTP/1.1\r\n Host: a\r\n\r\n", .badRequest(.foldedHeader)),
        (head + "X: a\r\n b\r\n\r\n", .badRequest(.foldedHeader)),
        (head + "X: a\r\n\tb\r\n\r\n", .badRequest(.foldedHeader)),
        (head + ": a\r\n\r\n", .badRequest(.headerName)),
        (head + "X\r\n\r\n", .badRequest(.headerName)),
        (head + "X y: a\r\n\r\n", .badRequest(.headerName)),
        (head + "X: a\0b\r\n\r\n", .badRequest(.controlCharacter)),
        (head + "X: a\u{7f}b\r\n\r\n", .badRequest(.controlCharacter)),
        (head + "X: a\rb\r\n\r\n", .badRequest(.lineEnding)),
        (head + "X: a\nb\r\n\r\n", .badRequest(.lineEnding)),
        (head + "Content-Length: \r\n\r\n", .badRequest(.contentLength)),
        (head + "Content-Length: +5\r\n\r\n", .badRequest(.contentLength)),
        (head + "Content-Length: -5\r\n\r\n", .badRequest(.contentLength)),
        (head + "Content-Length: 0x5\r\n\r\n", .badRequest(.contentLength)),
        (head + "Content-Length: 5, 5\r\n\r\n", .badRequest(.contentLength)),
        (head + "Content-Length: 18446744073709551616\r\n\r\n", .badRequest(.contentLength)),
        (head + "Content-Length: 5\r\nContent-Length: 5\r\n\r\n", .badRequest(.contentLength)),
        (head + "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n", .badRequest(.conflictingFraming)),
        (head + "Transfer-Encoding: chunked\r\nContent-Length: 0\r\n\r\n", .badRequest(.conflictingFraming)),
        (head + "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n\r\n", .badRequest(.transferEncoding)),
        (head + "Transfer-Encoding: chunked, chunked\r\n\r\n", .badRequest(.transferEncoding)),
        (head + "Transfer-Encoding: chunked, identity\r\n\r\n", .badRequest(.transferEncoding)),
        (head + "Transfer-Encoding: xchunked\r\n\r\n", .badRequest(.transferEncoding)),
        (head + "Transfer-Encoding:\r\n\r\n", .badRequest(.transferEncoding)),
        (head + "Transfer-Encoding: gzip, chunked\r\n\r\n", .unsupportedTransferCoding),
        ("GET / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n", .badRequest(.transferEncoding)),
    ]

    @Test("a valid request means the same however it is cut", arguments: valid)
    func validRequest(text: String, expected: Summary) {
        let bytes = Self.latin(text)
        for cut in 0...bytes.count {
            var parser = RequestParser(RequestLimits())
            if cut < bytes.count { #expect(parser.parse(Array(bytes[..<cut]).span) == .incomplete) }
            guard case .request(let head) = parser.parse(bytes.span) else {
                Issue.record("refused when cut at \(cut)")
                continue
            }
            #expect(Summary(head, of: bytes) == expected)
            #expect(head.length == bytes.count)
            #expect(!parser.hasPartialHead)
        }
    }

    @Test("an invalid request is refused for the same reason however it is cut", arguments: invalid)
    func invalidRequest(text: String, expected: RequestRejection) {
        let bytes = Self.latin(text)
        for cut in 0...bytes.count {
            var parser = RequestParser(RequestLimits())
            var outcome = parser.parse(Array(bytes[..<cut]).span)
            if outcome == .incomplete { outcome = parser.parse(bytes.span) }
            #expect(outcome == .rejected(expected), "cut at \(cut)")
        }
        var parser = RequestParser(RequestLimits())
        var outcome = RequestParser.Outcome.incomplete
        for count in 1...bytes.count where outcome == .incomplete {
            outcome = parser.parse(Array(bytes[..<count]).span)
        }
        #expect(outcome == .rejected(expected), "byte by byte")
    }

    @Test("what is too long is refused as soon as that is certain")
    func limits() {
        let limits = RequestLimits(maxRequestLineLength: 40, maxHeadSize: 80, maxHeaderCount: 3)
        let host = "GET / HTTP/1.1\r\nHost: a\r\n"
        let cases: [(String, RequestParser.Outcome)] = [
            ("GET /" + String(repeating: "a", count: 35), .rejected(.requestLineTooLong)),
            ("GET /" + String(repeating: "a", count: 34), .incomplete),
            (host + "X: " + String(repeating: "a", count: 52), .rejected(.headTooLong)),
            (host + "X: " + String(repeating: "a", count: 51), .incomplete),
            (host + "A: 1\r\nB: 2\r\n", .incomplete),
            (host + "A: 1\r\nB: 2\r\nC: 3\r\n", .rejected(.tooManyHeaders)),
        ]
        for (text, expected) in cases {
            var parser = RequestParser(limits)
            #expect(parser.parse(Array(text.utf8).span) == expected, "\(text.utf8.count) bytes")
        }
    }

    @Test("fields with preconditions and ranges are found")
    func preconditions() throws {
        let text =
            Self.head
            + "If-None-Match: \"a\"\r\nif-none-match: \"b\"\r\nIf-Match: *\r\nIf-Range: \"c\"\r\nRange: bytes=0-1\r\n"
            + "Expect: 100-Continue\r\n\r\n"
        let bytes = Array(text.utf8)
        var parser = RequestParser(RequestLimits())
        guard case .request(let head) = parser.parse(bytes.span) else { throw Unexpected() }
        let texts = { (range: Range<Int>) in String(decoding: bytes[range], as: UTF8.self) }
        #expect(head.ifNoneMatch.map(texts) == ["\"a\"", "\"b\""])
        #expect(head.ifMatch.map(texts) == ["*"])
        #expect(head.ifRange.map(texts) == "\"c\"")
        #expect(head.range.map(texts) == "bytes=0-1")
        #expect(head.expectsContinue)
    }

    @Test(
        "a field that a proxy has added is noticed, and no other",
        arguments: [
            ("Via: 1.1 a", true), ("forwarded: for=a", true), ("X-Forwarded-For: a", true),
            ("x-forwarded-proto:", true),
            ("CF-Connecting-IP: a", true), ("CDN-Loop: cloudflare", true), ("X-Real-IP: a", true),
            ("X-Forwarded: a", false),
            ("Vib: a", false), ("Cookie: Via=1", false), ("Referer: http://a/", false), ("V: a", false),
        ])
    func proxies(field: String, expected: Bool) throws {
        let bytes = Array((Self.head + field + "\r\n\r\n").utf8)
        var parser = RequestParser(RequestLimits())
        guard case .request(let head) = parser.parse(bytes.span) else { throw Unexpected() }
        #expect(head.cameThroughProxy == expected)
    }

    @Test("a range that comes twice is no range")
    func twoRanges() throws {
        let bytes = Array((Self.head + "Range: bytes=0-1\r\nRange: bytes=0-1\r\n\r\n").utf8)
        var parser = RequestParser(RequestLimits())
        guard case .request(let head) = parser.parse(bytes.span) else { throw Unexpected() }
        #expect(head.range == nil)
    }

    /// One byte for each character up to U+00FF.
    static func latin(_ text: String) -> [UInt8] { text.unicodeScalars.map { UInt8(truncatingIfNeeded: $0.value) } }
}

struct Unexpected: Error {}
