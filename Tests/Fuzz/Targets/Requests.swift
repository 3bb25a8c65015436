@testable import HTTPCore
@testable import WebServer

extension FuzzTarget {
    /// An HTTP/1.1 request head. The first byte sets the fragment size, which must not affect the result.
    static let request = FuzzTarget("request", maxLength: 1000) {
        let requests = [
            "GET / HTTP/1.1\r\nHost: a\r\n\r\n",
            "\r\nHEAD /a%2eb?q HTTP/1.0\r\nConnection: keep-alive\r\n\r\n",
            "OPTIONS * HTTP/1.1\r\nHost: [::1]:80\r\n\r\n", "GET http://a:80/b HTTP/1.1\r\nHost: a:80\r\n\r\n",
            "GET /f HTTP/1.1\r\nHost: a\r\nRange: bytes=1-2\r\nIf-Range: \"x\"\r\nIf-None-Match: W/\"b\"\r\n\r\n",
            "POST / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nExpect: 100-continue\r\n\r\n",
            "PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\nGET / HTTP/1.1\r\nHost: b\r\n\r\n",
            "CONNECT a:80 HTTP/1.1\r\nHost: a\r\n\r\n",
            "GET //ü//%C3%BC?ü HTTP/1.1\r\nHost: a\r\nVia: 1.1 b\r\n\r\n",
        ]
        return requests.enumerated().map { [UInt8($0.offset * 30)] + Array($0.element.utf8) }
    } check: { bytes throws(Violation) in
        let limits = RequestLimits(maxRequestLineLength: 200, maxHeadSize: 400, maxHeaderCount: 6)
        let head = Array(bytes.dropFirst())
        var parser = RequestParser(limits)
        let outcome = parser.parse(head.span)
        let fragmentSize = 1 + Int(bytes.first ?? 0)
        var fragmentedParser = RequestParser(limits)
        var fragmentedOutcome = RequestParser.Outcome.incomplete
        var count = 0
        while fragmentedOutcome == .incomplete, count < head.count {
            count = min(head.count, count + fragmentSize)
            fragmentedOutcome = fragmentedParser.parse(Array(head[..<count]).span)
        }
        try require(fragmentedOutcome == outcome, "whole: \(outcome), in pieces: \(fragmentedOutcome)")
        switch outcome {
        case .incomplete: try require(head.count < limits.maxHeadSize, "\(head.count) bytes, and still no answer")
        case .rejected(let rejection): try require(!rejection.explanation.isEmpty, "refused without a word")
        case .request(let request): try check(request, of: head, limits)
        }
    }

    /// Checks that the parsed ranges lie within the head, and that the path, query and byte range decode safely.
    private static func check(_ request: RequestHead, of head: [UInt8], _ limits: RequestLimits) throws(Violation) {
        try require(request.length <= min(head.count, limits.maxHeadSize), "a head of \(request.length) bytes")
        try require(head[..<request.length].suffix(4) == [13, 10, 13, 10], "a head that does not end")
        let ranges =
            [request.path, request.query] + request.ifMatch + request.ifNoneMatch
            + [request.ifRange, request.range].compactMap { $0 }
        try require(ranges.allSatisfy { $0.upperBound <= request.length }, "a value behind the head")
        if case .path(let path) = DecodedPath(request.path, of: head.span) {
            try require(!path.utf8.contains(0), "a path with a zero byte")
            try require(path.utf8.first == UInt8(ascii: "/"), "a path that begins with no slash")
            try require(!path.contains("//"), "a path with two slashes in a row")
        }
        let query = head.span.percentEncodedText(request.query)
        try require(query.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }, "a query that no field may have: \(query)")
        for size in [0, 1, 1000] as [UInt64] {
            guard let range = request.range, case .part(let part) = ByteRange(range, of: head.span, size: size) else {
                continue
            }
            try require(!part.isEmpty && part.upperBound <= size, "bytes \(part) of \(size)")
        }
    }
}
