internal import NIOCore
internal import SiteRules

/// The head of an app's answer, without what is only for this server's connection to it.
struct UpstreamResponseHead {
    /// Any of three digits.
    let status: UInt16
    /// The status line and the fields for the visitor, each with its CR LF.
    var lines = ByteBuffer()
    /// How long the status line is.
    private let statusLineLength: Int
    var body = BodyFraming.untilEndOfStream
    /// Whether the connection can be used again.
    var keepAlive = true
    /// How long the app keeps it open without a request, in seconds, if it says so.
    var keepAliveTimeout: Int?
    /// The protocol to which it has changed.
    var upgrade: String?

    /// `line` is the status line's part after the version. `length`: of the whole head.
    fileprivate init(_ status: UInt16, _ line: Range<Int>, of bytes: Span<UInt8>, length: Int) {
        self.status = status
        lines.reserveCapacity(length + 64)
        lines.writeStaticString("HTTP/1.1")
        lines.write(line, of: bytes)
        // The blank before the reason must be there even if that is not (RFC 9112 §4).
        lines.writeStaticString(line.count == 4 ? " \r\n" : "\r\n")
        statusLineLength = lines.readableBytes
    }

    /// The fields alone.
    var headerLines: ByteBuffer {
        var fields = lines
        fields.moveReaderIndex(forwardBy: statusLineLength)
        return fields
    }

    /// The same for an answer that nobody but the visitor's own browser may keep: it needed a password.
    var withPrivateCaching: UpstreamResponseHead {
        var head = self
        head.removeFields(where: HeaderField.controlsCaching)
        head.lines.writeStaticString("Cache-Control: private, no-cache\r\n")
        return head
    }

    /// Leaves out what `Connection` says is only for this server (RFC 9110 §7.6.1). The names are in small letters.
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

    /// Whether it is the last one to a request.
    var isFinal: Bool { status >= 200 || status == 101 }
}

/// Reads the heads of answers. What leads to two readings of the same bytes is refused, whatever apps may send.
struct UpstreamResponseParser {
    enum Outcome {
        case incomplete
        /// The head, and how many bytes it is long.
        case head(UpstreamResponseHead, Int)
        case invalid
    }

    /// No app needs more.
    private static let maxHeadLength = 64 << 10

    private var scanOffset = 0
    /// Whether visitors learn what the app takes the time to be: from a server that doesn't know it.
    private let keepsDate: Bool
    /// The lines that were read and go to the visitor as they are, one after the other.
    private var pendingLines = 0..<0

    init(keepsDate: Bool = false) { self.keepsDate = keepsDate }

    /// `bytes` begin at the head's first byte: those of the call before, and what has come since. `isHeadRequest`: no body follows.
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
        guard framing.apply(&head, isHeadRequest: isHeadRequest) else { return .invalid }
        return .head(head, end)
    }

    /// The place after the empty line. Lines may end without CR: they are written anew.
    private mutating func findHeadEnd(of bytes: Span<UInt8>) -> Int? {
        let newline = UInt8(ascii: "\n")
        while let index = bytes.firstIndex(of: newline, in: scanOffset..<bytes.count) {
            scanOffset = index
            if index + 1 < bytes.count, bytes[index + 1] == newline { return index + 2 }
            // What is missing may decide it.
            guard index + 2 < bytes.count else { return nil }
            if bytes[index + 1] == UInt8(ascii: "\r"), bytes[index + 2] == newline { return index + 3 }
            scanOffset = index + 1
        }
        scanOffset = bytes.count
        return nil
    }

    /// The next line without its end.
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

    /// `next`: where the next line begins.
    private mutating func parseField(
        _ line: Range<Int>, before next: Int, in bytes: Span<UInt8>, into head: inout UpstreamResponseHead,
        _ framing: inout Framing
    ) -> Bool {
        var colon = line.lowerBound
        while colon < line.upperBound, bytes[colon].isTokenCharacter { colon += 1 }
        guard colon > line.lowerBound, colon < line.upperBound, bytes[colon] == UInt8(ascii: ":") else { return false }
        let (name, value) = (line.lowerBound..<colon, bytes.trimmed(colon + 1..<line.upperBound))
        for index in value where bytes[index].isControl { return false }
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
        case 14 where bytes.matchesIgnoringCase(name, "content-length"):
            return framing.parseContentLength(value, in: bytes)
        case 16 where bytes.matchesIgnoringCase(name, "proxy-connection"): return true
        case 17 where bytes.matchesIgnoringCase(name, "transfer-encoding"):
            // Nothing else was offered to it.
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

    /// `timeout=5, max=100`
    private static func parseKeepAliveTimeout(_ value: String) -> Int? {
        value.split(separator: ",").lazy.map { $0.filter { $0 != " " }.lowercased() }
            .first { $0.hasPrefix("timeout=") }.flatMap { Int($0.dropFirst(8)) }
    }
}

/// Where an answer's body ends (RFC 9112 §6.3).
private struct Framing {
    var length: UInt64?
    var isChunked = false
    var wantsClose = false
    var wantsKeepAlive = false
    /// What else `Connection` lists: names of fields, in small letters.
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

    /// False for what is no number, or another one than before.
    mutating func parseContentLength(_ value: Range<Int>, in bytes: Span<UInt8>) -> Bool {
        guard let number = bytes.decimal(value), length == nil || length == number else { return false }
        length = number
        return true
    }

    func apply(_ head: inout UpstreamResponseHead, isHeadRequest: Bool) -> Bool {
        // One of them is wrong, and who knows which.
        guard !isChunked || length == nil else { return false }
        if isHeadRequest || head.status < 200 || head.status == 204 || head.status == 304 {
            head.body = .none
            // What HEAD and 304 say of the length is for the visitor.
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
