internal import HTTPCore

/// Parses request headers line by line, and finally checks that they are consistent (RFC 9112 §5, §6).
struct RequestHeaderParser {
    var head = RequestHead()
    private var headerCount = 0
    private var hostCount = 0
    private var rangeCount = 0
    private var ifRangeCount = 0
    private var contentLength: UInt64?
    private var isChunked = false
    private var wantsClose = false
    private var wantsKeepAlive = false

    /// Parses one `name: value` line, and returns nil if it is valid. `limit` is the maximum number of headers.
    mutating func parse(_ line: Range<Int>, of bytes: Span<UInt8>, limit: Int) -> RequestRejection? {
        guard headerCount < limit else { return .tooManyHeaders }
        headerCount += 1
        if bytes[line.lowerBound].isBlank { return .badRequest(.foldedHeader) }
        var colon = line.lowerBound
        while colon < line.upperBound, bytes[colon].isTokenCharacter { colon += 1 }
        guard colon > line.lowerBound, colon < line.upperBound, bytes[colon] == UInt8(ascii: ":") else {
            return .badRequest(.headerName)
        }
        return record(line.lowerBound..<colon, bytes.trimmed(colon + 1..<line.upperBound), of: bytes)
    }

    /// Records a header in `head`. Switching on the name's length first avoids most string comparisons.
    private mutating func record(_ name: Range<Int>, _ value: Range<Int>, of bytes: Span<UInt8>) -> RequestRejection? {
        switch name.count {
        case 4 where bytes.matchesIgnoringCase(name, "host"):
            hostCount += 1
            if !head.hasHostInTarget { head.host = value }
            return hostCount == 1 && Authority.isValid(value, of: bytes) ? nil : .badRequest(.host)
        case 5 where bytes.matchesIgnoringCase(name, "range"):
            rangeCount += 1
            head.range = value
        case 6 where bytes.matchesIgnoringCase(name, "expect"):
            if bytes.matchesIgnoringCase(value, "100-continue") { head.expectsContinue = true }
        case 6 where bytes.matchesIgnoringCase(name, "cookie"): head.cookie = value
        case 7 where bytes.matchesIgnoringCase(name, "referer"): head.referrer = value
        case 8 where bytes.matchesIgnoringCase(name, "if-match"): head.ifMatch.append(value)
        case 8 where bytes.matchesIgnoringCase(name, "if-range"):
            ifRangeCount += 1
            head.ifRange = value
        case 10 where bytes.matchesIgnoringCase(name, "connection"): parseConnection(value, of: bytes)
        case 13 where bytes.matchesIgnoringCase(name, "if-none-match"): head.ifNoneMatch.append(value)
        case 14 where bytes.matchesIgnoringCase(name, "content-length"):
            guard contentLength == nil, let length = bytes.decimal(value) else { return .badRequest(.contentLength) }
            contentLength = length
        case 15 where bytes.matchesIgnoringCase(name, "accept-encoding"):
            if head.acceptEncoding == nil {
                head.acceptEncoding = value
            } else {
                head.extraAcceptEncodings.append(value)
            }
        case 17 where bytes.matchesIgnoringCase(name, "transfer-encoding"):
            return parseTransferEncoding(value, of: bytes)
        default: if Self.isProxyHeader(name, of: bytes) { head.cameThroughProxy = true }
        }
        return nil
    }

    private mutating func parseConnection(_ value: Range<Int>, of bytes: Span<UInt8>) {
        var list = HeaderListIterator(value)
        while let option = list.next(in: bytes) {
            if bytes.matchesIgnoringCase(option, "close") { wantsClose = true }
            if bytes.matchesIgnoringCase(option, "keep-alive") { wantsKeepAlive = true }
        }
    }

    /// Only `chunked` is supported. It must come last (RFC 9112 §6.1); any coding before it results in 501.
    private mutating func parseTransferEncoding(_ value: Range<Int>, of bytes: Span<UInt8>) -> RequestRejection? {
        guard !isChunked else { return .badRequest(.transferEncoding) }
        var list = HeaderListIterator(value)
        var codings = 0
        var chunked = 0
        var endsInChunked = false
        while let coding = list.next(in: bytes) {
            codings += 1
            endsInChunked = bytes.matchesIgnoringCase(coding, "chunked")
            if endsInChunked { chunked += 1 }
        }
        guard endsInChunked, chunked == 1 else { return .badRequest(.transferEncoding) }
        isChunked = true
        return codings == 1 ? nil : .unsupportedTransferCoding
    }

    /// Returns the request head, or a rejection if its headers are inconsistent.
    func finish() -> Result<RequestHead, RequestRejection> {
        if hostCount == 0, head.minorVersion > 0 { return .failure(.badRequest(.host)) }
        if isChunked, contentLength != nil { return .failure(.badRequest(.conflictingFraming)) }
        if isChunked, head.minorVersion == 0 { return .failure(.badRequest(.transferEncoding)) }
        var head = head
        if isChunked { head.body = .chunked }
        if let contentLength, contentLength > 0 { head.body = .length(contentLength) }
        head.keepAlive = !wantsClose && (head.minorVersion > 0 || wantsKeepAlive)
        // Each of these may appear only once. Otherwise ignore the range: sending the whole file is always correct.
        if rangeCount > 1 || ifRangeCount > 1 { head.range = nil }
        return .success(head)
    }
}
