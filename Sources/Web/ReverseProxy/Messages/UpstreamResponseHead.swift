package import HTTPCore
public import NIOCore
internal import SiteRules

/// The head of an upstream's response, without its hop-by-hop headers.
@usableFromInline package struct UpstreamResponseHead {
    /// The status code: any three-digit number.
    package let status: UInt16
    /// The status line and the header lines to send downstream, each ending in CR LF.
    @usableFromInline package var lines = ByteBuffer()
    @usableFromInline let statusLineLength: Int
    package var body = BodyFraming.untilEndOfStream
    /// Whether the upstream connection can be reused.
    var keepAlive = true
    /// The idle timeout that the upstream announced in `Keep-Alive`, in seconds.
    var keepAliveTimeout: Int?
    /// The protocol named in the `Upgrade` header.
    package var upgrade: String?
    /// Whether the upstream has sent `X-Served-From`.
    fileprivate(set) var hasServedFrom = false

    /// `line` is the part of the status line after the version. `length` is the size of the whole head.
    fileprivate init(_ status: UInt16, _ line: Range<Int>, of bytes: Span<UInt8>, length: Int) {
        self.status = status
        lines.reserveCapacity(length + 64)
        lines.writeStaticString("HTTP/1.1")
        lines.write(line, of: bytes)
        // The space before the reason phrase is required even if the phrase is empty (RFC 9112 §4).
        lines.writeStaticString(line.count == 4 ? " \r\n" : "\r\n")
        statusLineLength = lines.readableBytes
    }

    /// The header lines without the status line.
    @inlinable package var headerLines: ByteBuffer {
        var fields = lines
        fields.moveReaderIndex(forwardBy: statusLineLength)
        return fields
    }

    /// This head with caching restricted to the client's own browser, for password-protected responses.
    var withPrivateCaching: UpstreamResponseHead {
        var head = self
        head.removeFields(where: HeaderField.controlsCaching)
        head.lines.writeStaticString("Cache-Control: private, no-cache\r\n")
        return head
    }

    /// This head without the upstream's `X-Served-From`, for a server that adds its own.
    var withoutServedFrom: UpstreamResponseHead {
        var head = self
        head.removeFields { $0.lowercased() == "x-served-from" }
        return head
    }

    /// Removes the hop-by-hop headers that `Connection` lists (RFC 9110 §7.6.1). `names` must be lowercase.
    fileprivate mutating func removeHopByHopFields(_ names: [String]) {
        removeFields { names.contains($0.lowercased()) }
    }

    private mutating func removeFields(where isUnwanted: (String) -> Bool) {
        let kept = Array(headerLines.readableBytesView).split(whereSeparator: { $0 == 0x0D || $0 == 0x0A }).filter {
            line in
            !isUnwanted(String(decoding: line.prefix { $0 != UInt8(ascii: ":") }, as: UTF8.self))
        }
        lines.moveWriterIndex(to: lines.readerIndex + statusLineLength)
        for line in kept { lines.writeBytes(line + "\r\n".utf8) }
    }

    /// Whether this is the final response to the request, rather than an interim 1xx response.
    var isFinal: Bool { status >= 200 || status == 101 }
}

/// Parses the heads of upstream responses. Ambiguous input is always rejected.
struct UpstreamResponseParser {
    enum Outcome {
        case incomplete
        /// The parsed head and its length in bytes.
        case head(UpstreamResponseHead, Int)
        case invalid
    }

    private static let maxHeadLength = 64 << 10

    /// The offset at which the search for the end of the head resumes.
    private var scanOffset = 0
    /// Whether the upstream's `Date` header is forwarded. It is while this node's clock isn't set.
    private let keepsDate: Bool
    /// A run of consecutive header lines that are forwarded unchanged and have not been copied yet.
    private var pendingLines = 0..<0

    init(keepsDate: Bool = false) { self.keepsDate = keepsDate }

    /// Parses a head from all bytes received so far, starting at the head's first byte. A response to HEAD has no body.
    mutating func parse(_ bytes: Span<UInt8>, isHeadRequest: Bool) -> Outcome {
        guard let end = findHeadEnd(of: bytes) else { return bytes.count > Self.maxHeadLength ? .invalid : .incomplete }
        (scanOffset, pendingLines) = (0, 0..<0)
        var start = 0
        guard let line = Self.nextLine(&start, in: bytes), var head = Self.parseStatusLine(line, in: bytes, length: end)
        else {
            return .invalid
        }
        var framing = Framing()
        let isHTTP10 = bytes[7] == UInt8(ascii: "0")
        while let line = Self.nextLine(&start, in: bytes), !line.isEmpty {
            guard parseField(line, before: start, in: bytes, into: &head, &framing) else { return .invalid }
        }
        head.lines.write(pendingLines, of: bytes)
        if !framing.hopByHopNames.isEmpty { head.removeHopByHopFields(framing.hopByHopNames) }
        head.keepAlive = !framing.wantsClose && (!isHTTP10 || framing.wantsKeepAlive)
        guard framing.apply(to: &head, isHeadRequest: isHeadRequest) else { return .invalid }
        return .head(head, end)
    }

    /// The offset after the empty line; nil if it hasn't arrived. A bare LF is accepted, because such lines are
    /// rewritten.
    private mutating func findHeadEnd(of bytes: Span<UInt8>) -> Int? {
        let newline = UInt8(ascii: "\n")
        while let index = bytes.firstIndex(of: newline, in: scanOffset..<bytes.count) {
            scanOffset = index
            if index + 1 < bytes.count, bytes[index + 1] == newline { return index + 2 }
            // The deciding bytes haven't arrived yet.
            guard index + 2 < bytes.count else { return nil }
            if bytes[index + 1] == UInt8(ascii: "\r"), bytes[index + 2] == newline { return index + 3 }
            scanOffset = index + 1
        }
        scanOffset = bytes.count
        return nil
    }

    /// Returns the next line without its line ending, and moves `start` past it.
    private static func nextLine(_ start: inout Int, in bytes: Span<UInt8>) -> Range<Int>? {
        guard let end = bytes.firstIndex(of: UInt8(ascii: "\n"), in: start..<bytes.count) else { return nil }
        defer { start = end + 1 }
        return start..<(end > start && bytes[end - 1] == UInt8(ascii: "\r") ? end - 1 : end)
    }

    private static func parseStatusLine(_ line: Range<Int>, in bytes: Span<UInt8>, length: Int) -> UpstreamResponseHead?
    {
        guard line.count >= 12, bytes.matches(0..<7, "HTTP/1."), bytes[7].isDigit, bytes[8] == UInt8(ascii: " "),
            let status = bytes.decimal(9..<12), (100...999).contains(status),
            line.count == 12 || bytes[12] == UInt8(ascii: " ")
        else { return nil }
        for index in line where bytes[index].isControl { return nil }
        return UpstreamResponseHead(UInt16(status), 8..<line.upperBound, of: bytes, length: length)
    }

    /// Parses one header line, and returns false if it is invalid. `next` is the offset of the following line.
    private mutating func parseField(
        _ line: Range<Int>, before next: Int, in bytes: Span<UInt8>, into head: inout UpstreamResponseHead,
        _ framing: inout Framing
    ) -> Bool {
        var colon = line.lowerBound
        while colon < line.upperBound, bytes[colon].isTokenCharacter { colon += 1 }
        guard colon > line.lowerBound, colon < line.upperBound, bytes[colon] == UInt8(ascii: ":") else { return false }
        let (name, value) = (line.lowerBound..<colon, bytes.trimmed(colon + 1..<line.upperBound))
        guard bytes.firstControlIndex(in: value) == nil else { return false }
        switch name.count {
        case 4 where !keepsDate && bytes.matchesIgnoringCase(name, "date"): return true
        case 7 where bytes.matchesIgnoringCase(name, "upgrade"):
            head.upgrade = bytes.text(value)
            return true
        case 7 where bytes.matchesIgnoringCase(name, "trailer"): return true
        case 10 where bytes.matchesIgnoringCase(name, "connection"):
            framing.parseConnection(value, in: bytes)
            return true
        case 10 where bytes.matchesIgnoringCase(name, "keep-alive"):
            head.keepAliveTimeout = Self.parseKeepAliveTimeout(bytes.text(value))
            return true
        case 11 where bytes.matchesIgnoringCase(name, "x-served-by"): return true
        case 13 where bytes.matchesIgnoringCase(name, "x-served-from"): head.hasServedFrom = true
        case 14 where bytes.matchesIgnoringCase(name, "content-length"):
            return framing.parseContentLength(value, in: bytes)
        case 16 where bytes.matchesIgnoringCase(name, "proxy-connection"): return true
        case 17 where bytes.matchesIgnoringCase(name, "transfer-encoding"):
            // No other transfer coding was offered to the upstream.
            guard !framing.isChunked, bytes.matchesIgnoringCase(value, "chunked") else { return false }
            framing.isChunked = true
            return true
        default: break
        }
        let isCanonical =
            value.lowerBound == colon + 2 && bytes[colon + 1] == UInt8(ascii: " ") && value.upperBound + 2 == next
            && bytes[value.upperBound] == UInt8(ascii: "\r")
        if isCanonical, pendingLines.upperBound == line.lowerBound {
            pendingLines = pendingLines.lowerBound..<next
            return true
        }
        head.lines.write(pendingLines, of: bytes)
        pendingLines = isCanonical ? line.lowerBound..<next : 0..<0
        guard !isCanonical else { return true }
        head.lines.write(name, of: bytes)
        head.lines.writeStaticString(": ")
        head.lines.write(value, of: bytes)
        head.lines.writeStaticString("\r\n")
        return true
    }

    /// Extracts the timeout from a value such as `timeout=5, max=100`.
    private static func parseKeepAliveTimeout(_ value: String) -> Int? {
        value.split(separator: ",").lazy.map { $0.filter { $0 != " " }.lowercased() }
            .first { $0.hasPrefix("timeout=") }.flatMap { Int($0.dropFirst(8)) }
    }
}

/// The headers that determine where a response body ends (RFC 9112 §6.3).
private struct Framing {
    var length: UInt64?
    var isChunked = false
    var wantsClose = false
    var wantsKeepAlive = false
    /// The lowercase header names that `Connection` lists as hop-by-hop.
    var hopByHopNames: [String] = []

    mutating func parseConnection(_ value: Range<Int>, in bytes: Span<UInt8>) {
        var options = HeaderListIterator(value)
        while let option = options.next(in: bytes) {
            if bytes.matchesIgnoringCase(option, "close") {
                wantsClose = true
            } else if bytes.matchesIgnoringCase(option, "keep-alive") {
                wantsKeepAlive = true
            } else if !bytes.matchesIgnoringCase(option, "upgrade") {
                hopByHopNames.append(bytes.text(option).lowercased())
            }
        }
    }

    /// Returns false if the value is not a number or contradicts an earlier `Content-Length`.
    mutating func parseContentLength(_ value: Range<Int>, in bytes: Span<UInt8>) -> Bool {
        guard let number = bytes.decimal(value), length == nil || length == number else { return false }
        length = number
        return true
    }

    /// Sets the body framing of `head`. Returns false if the framing headers conflict.
    func apply(to head: inout UpstreamResponseHead, isHeadRequest: Bool) -> Bool {
        // Chunked encoding together with `Content-Length` is ambiguous.
        guard !isChunked || length == nil else { return false }
        if isHeadRequest || head.status < 200 || head.status == 204 || head.status == 304 {
            head.body = .none
            // Responses to HEAD and 304 responses have no body, but their `Content-Length` is forwarded.
            if let length, isHeadRequest || head.status == 304 { head.lines.writeContentLength(length) }
        } else if isChunked {
            head.body = .chunked
        } else if let length {
            head.body = length == 0 ? .none : .length(length)
            head.lines.writeContentLength(length)
        } else {
            (head.body, head.keepAlive) = (.untilEndOfStream, false)
        }
        return true
    }
}
