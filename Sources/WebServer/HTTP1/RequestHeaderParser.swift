/// Reads the fields of a head one by one, and judges at the end whether they go together (RFC 9112 §5, §6).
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

    /// Reads `name: value`.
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

    /// Tells by the length of a name which it may be: most fields cost no comparison.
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

    /// `chunked` alone is understood. After it, nothing may come (RFC 9112 §6.1); before it, what is not known here.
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

    /// The head, if its fields go together.
    func finish() -> Result<RequestHead, RequestRejection> {
        if hostCount == 0, head.minorVersion > 0 { return .failure(.badRequest(.host)) }
        if isChunked, contentLength != nil { return .failure(.badRequest(.conflictingFraming)) }
        if isChunked, head.minorVersion == 0 { return .failure(.badRequest(.transferEncoding)) }
        var head = head
        if isChunked { head.body = .chunked }
        if let contentLength, contentLength > 0 { head.body = .length(contentLength) }
        head.keepAlive = !wantsClose && (head.minorVersion > 0 || wantsKeepAlive)
        // Each may come once. Without a clear range the whole is sent, which is always right.
        if rangeCount > 1 || ifRangeCount > 1 { head.range = nil }
        return .success(head)
    }
}

extension RequestRejection: Error {}

/// The elements of a comma-separated list without blanks and without empty ones (RFC 9110 §5.6.1).
struct HeaderListIterator {
    private var remaining: Range<Int>

    init(_ value: Range<Int>) { remaining = value }

    mutating func next(in bytes: Span<UInt8>) -> Range<Int>? {
        while !remaining.isEmpty {
            let end = bytes.firstIndex(of: UInt8(ascii: ","), in: remaining) ?? remaining.upperBound
            let element = bytes.trimmed(remaining.lowerBound..<end)
            remaining = min(end + 1, remaining.upperBound)..<remaining.upperBound
            if !element.isEmpty { return element }
        }
        return nil
    }
}
