import Balancing
import NIOCore
import Wire

@testable import HTTPCore
@testable import ReverseProxy
@testable import WebServer

/// Targets for the reverse proxy, and for the messages that nodes exchange about apps.
extension FuzzTarget {
    /// A client's request head. The forwarded head must be equivalent, and `X-Forwarded-For` must name the real client.
    static let appRequest = FuzzTarget("app-request", maxLength: 1200) {
        [
            "GET /app/a%2Fb?c HTTP/1.1\r\nHost: a\r\nConnection: Upgrade, X-Mine\r\nUpgrade: websocket\r\nX-Mine: 1\r\n\r\n",
            "POST /app HTTP/1.1\r\nHost: a:80\r\nTransfer-Encoding: chunked\r\nTE: trailers\r\nX_Forwarded_For: 1\r\n\r\n",
            "PUT http://b/app/ HTTP/1.0\r\nContent-Length: 5\r\nKeep-Alive: 5\r\nForwarded: for=1.2.3.4\r\n\r\n",
        ].map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        var parser = RequestParser(RequestLimits())
        guard case .request(let head) = parser.parse(bytes.span), head.targetForm == .path else { return }
        var route = AppRoute(name: "a", path: "/app", port: 1)
        for stripsPrefix in [false, true] {
            route.stripsPrefix = stripsPrefix
            let resolver = ForwardedClientResolver(
                trusted: stripsPrefix ? [IPNetwork(.v4(0x0102_0304), prefix: 32)] : [])
            let client = resolver.resolve(head, in: bytes.span, over: ClientInfo(address: .v4(0x0102_0304)))
            var headerCache = ForwardedHeaderCache()
            let forwardedHeaders = headerCache.headerLines(for: head, in: bytes.span, of: client, at: 80)
            let app = ProxiedApp(
                route, LoadBalancer(localNode: NodeID(high: 1, low: 0), policy: .nearest), [], backups: [],
                SharedAppState())
            var target = ProxyTarget(app: app)
            if stripsPrefix { target.strippedPrefix = PathPrefix("/app") }
            let request = UpstreamRequest(
                head, in: bytes.span, of: client, forwardedHeaders: forwardedHeaders, for: target)
            var upstreamParser = RequestParser(
                RequestLimits(maxRequestLineLength: 1 << 20, maxHeadSize: 1 << 20, maxHeaderCount: 1000))
            let text = Array(request.head.readableBytesView)
            guard case .request(let forwarded) = upstreamParser.parse(text.span) else {
                throw Violation(description: "can't be read: \(String(decoding: text, as: UTF8.self))")
            }
            try require(forwarded.length == text.count, "something follows the head")
            try require(forwarded.method == head.method && forwarded.body == head.body, "another request: \(forwarded)")
            guard !stripsPrefix else { continue }
            let path = text.span.text(forwarded.path)
            try require(path == (head.path.isEmpty ? "/" : bytes.span.text(head.path)), "another path: \(path)")
            let forwardedFor = HeaderLookup(forwarded).joined("x-forwarded-for", in: text.span)
            try require(forwardedFor == "1.2.3.4", "a forged visitor: \(forwardedFor ?? "")")
        }
    }

    /// An upstream's response head. The first byte sets the fragment size, which must not affect the result.
    static let appAnswer = FuzzTarget("app-answer", maxLength: 800) {
        [
            "HTTP/1.1 200 OK\r\nContent-Length: 5\r\nX: y\r\n\r\nhello", "HTTP/1.0 404 No\nX:y\n\nbody",
            "HTTP/1.1 101 Yes\r\nUpgrade: a\r\n\r\n", "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
        ].enumerated().map { [UInt8($0.offset * 60)] + Array($0.element.utf8) }
    } check: { bytes throws(Violation) in
        let text = Array(bytes.dropFirst())
        let whole = parseResponse(text, fragmentSize: max(1, text.count))
        let fragmented = parseResponse(text, fragmentSize: 1 + Int(bytes.first ?? 0) % 9)
        try require(whole == fragmented, "whole: \(whole), in pieces: \(fragmented)")
        // Every header line that goes to the client must be well-formed.
        for line in whole.fields.split(separator: "\r\n", omittingEmptySubsequences: false).dropLast().dropFirst() {
            try require(line.contains(":") && !line.contains("\n") && !line.contains("\r"), "a broken line: \(line)")
        }
    }

    /// A peer's health reports on its upstreams must survive a round trip.
    static let upstreamReports = FuzzTarget("copy-reports", maxLength: 1200) {
        [
            UpstreamReport.encodeMessage(of: [
                UpstreamReport(app: "a"),
                UpstreamReport(app: "book", problem: .badStatus(500), isDraining: true, load: 9),
            ])
        ]
    } check: { bytes throws(Violation) in
        guard let reports = try? UpstreamReport.decode(bytes[...]) else { return }
        let decoded = (try? UpstreamReport.decode(UpstreamReport.encodeMessage(of: reports)[...])) ?? []
        try require(decoded == Array(reports.prefix(UpstreamReport.maxPerMessage)), "\(reports) became \(decoded)")
    }

    /// A peer's traffic statistics and load-sharing announcement must survive a round trip.
    static let appNotes = FuzzTarget("app-notes", maxLength: 1200) {
        var traffic = UpstreamTraffic(.queue(of: "book"))
        traffic.lastHour[.bytesSent] = 1 << 40
        let address = ShareAddress(ipv4: .v4(0x0A00_0001), ipv6: nil)
        return UpstreamTraffic.encodeMessages(of: [traffic]) + [
            ShareAnnouncement(isSharing: true, weight: 2, address: address, services: [5432]).encoded
        ]
    } check: { bytes throws(Violation) in
        if let announcement = try? ShareAnnouncement.decode(bytes[...]) {
            try require(
                (try? ShareAnnouncement.decode(announcement.encoded[...]))?.encoded == announcement.encoded,
                "\(announcement) changes")
        }
        guard let traffic = try? UpstreamTraffic.decode(bytes[...]) else { return }
        let decoded = try? UpstreamTraffic.encodeMessages(of: traffic).flatMap { try UpstreamTraffic.decode($0[...]) }
        try require(decoded == traffic, "\(traffic) changes")
        // Summing the counters must not overflow.
        var statistics = AppStatistics()
        for _ in 0..<2 {
            statistics.receive(traffic, from: NodeID(high: 1, low: 0), at: .zero)
            _ = statistics.update(with: traffic.map { .init($0.key, $0.lastHour) }, .zero)
        }
    }

    private struct ParsedResponse: Equatable {
        var head = ""
        var fields = ""
        var length: Int?
        var isInvalid = false
    }

    /// Parses a response head that arrives `fragmentSize` bytes at a time.
    private static func parseResponse(_ text: [UInt8], fragmentSize: Int) -> ParsedResponse {
        var (parser, response, end) = (UpstreamResponseParser(), ParsedResponse(), 0)
        while end < text.count {
            end = min(text.count, end + fragmentSize)
            let part = Array(text[..<end])
            switch parser.parse(part.span, isHeadRequest: false) {
            case .incomplete: continue
            case .invalid: response.isInvalid = true
            case .head(let head, let length):
                response.head = "\(head.status) \(head.body) \(head.keepAlive)"
                (response.fields, response.length) = (String(buffer: head.lines), length)
            }
            return response
        }
        return response
    }
}
