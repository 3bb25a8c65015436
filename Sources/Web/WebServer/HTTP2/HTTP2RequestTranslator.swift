internal import HTTPCore
internal import NIOCore

/// Translates HTTP/2 request headers to an HTTP/1.1 head, so that one parser interprets both protocols.
struct HTTP2RequestTranslator {
    private var (method, path, authority, scheme): (Range<Int>?, Range<Int>?, Range<Int>?, Range<Int>?)
    private var head = ByteBuffer()
    /// Adjacent lines that belong at the end of `head`. They are copied together.
    private var pendingLines = 0..<0
    private var cookies: [Range<Int>] = []
    private var host: Range<Int>?
    /// Whether the request line is written. Pseudo-headers are not allowed after that.
    private var hasRequestLine = false

    /// Returns the HTTP/1.1 head; nil if the request is malformed (RFC 9113 §8.2, §8.3).
    static func translate(_ headers: borrowing HPACKFieldList) -> ByteBuffer? {
        var translator = HTTP2RequestTranslator()
        let bytes = headers.bytes
        translator.head.reserveCapacity(bytes.count)
        for field in headers.fields {
            guard translator.add(field, in: bytes.span) else { return nil }
        }
        return translator.finish(bytes.span)
    }

    /// Adds a field to the head. Returns false if it makes the request malformed.
    private mutating func add(_ field: HPACKFieldList.Field, in bytes: Span<UInt8>) -> Bool {
        let (name, value) = (field.name, field.value)
        if !name.isEmpty, bytes[name.lowerBound] == UInt8(ascii: ":") {
            guard !hasRequestLine, Self.isValidValue(value, in: bytes) else { return false }
            switch true {
            case method == nil && bytes.matches(name, ":method"): method = value
            case path == nil && bytes.matches(name, ":path"): path = value
            case authority == nil && bytes.matches(name, ":authority"): authority = value
            case scheme == nil && bytes.matches(name, ":scheme"): scheme = value
            default: return false
            }
            return true
        }
        guard hasRequestLine || writeRequestLine(bytes), Self.isValid(field, in: bytes),
            !Self.isConnectionSpecific(field, in: bytes)
        else { return false }
        // Clients may split the cookie header for better compression (§8.2.3).
        if bytes.matches(name, "cookie") {
            cookies.append(value)
            return true
        }
        if bytes.matches(name, "host") {
            // It must match `:authority` (§8.3.1).
            if let host {
                return host.count == value.count
                    && zip(host, value).allSatisfy { bytes[$0].lowercased == bytes[$1].lowercased }
            }
            host = value
        }
        if pendingLines.upperBound != field.line.lowerBound {
            writePendingLines(bytes)
            pendingLines = field.line
        }
        pendingLines = pendingLines.lowerBound..<field.line.upperBound
        return true
    }

    private mutating func writePendingLines(_ bytes: Span<UInt8>) {
        if !pendingLines.isEmpty { head.write(pendingLines, of: bytes) }
    }

    /// Writes the request line and `Host`. Returns false if a pseudo-header is missing or invalid.
    private mutating func writeRequestLine(_ bytes: Span<UInt8>) -> Bool {
        hasRequestLine = true
        guard let method, let path, scheme != nil, !path.isEmpty, !method.isEmpty,
            method.allSatisfy({ bytes[$0].isTokenCharacter }), bytes.firstIndex(of: UInt8(ascii: " "), in: path) == nil
        else { return false }
        head.write(method, of: bytes)
        // With the space before it.
        head.write(path.lowerBound - 1..<path.upperBound, of: bytes)
        head.writeStaticString(authority == nil ? " HTTP/1.1\r\n" : " HTTP/1.1\r\nhost: ")
        if let authority { pendingLines = authority.lowerBound..<authority.upperBound + 2 }
        host = authority
        return true
    }

    private mutating func finish(_ bytes: Span<UInt8>) -> ByteBuffer? {
        guard hasRequestLine || writeRequestLine(bytes) else { return nil }
        writePendingLines(bytes)
        if host == nil { head.writeStaticString("host: \r\n") }
        for (index, cookie) in cookies.enumerated() {
            head.writeStaticString(index == 0 ? "cookie: " : "; ")
            head.write(cookie, of: bytes)
        }
        head.writeStaticString(cookies.isEmpty ? "\r\n" : "\r\n\r\n")
        return head
    }

    /// Whether a field is one of HTTP/1's that HTTP/2 forbids (§8.2.2).
    private static func isConnectionSpecific(_ field: HPACKFieldList.Field, in bytes: Span<UInt8>) -> Bool {
        let name = field.name
        return bytes.matches(name, "connection") || bytes.matches(name, "keep-alive")
            || bytes.matches(name, "proxy-connection") || bytes.matches(name, "transfer-encoding")
            || bytes.matches(name, "upgrade")
            || bytes.matches(name, "te") && !bytes.matchesIgnoringCase(field.value, "trailers")
    }

    /// Whether a field is valid in HTTP/2, which forbids uppercase names (§8.2.1).
    static func isValid(_ field: HPACKFieldList.Field, in bytes: Span<UInt8>) -> Bool {
        !field.name.isEmpty && field.name.allSatisfy { bytes[$0].isTokenCharacter && bytes[$0].lowercased == bytes[$0] }
            && isValidValue(field.value, in: bytes)
    }

    /// A value must have no control characters and no leading or trailing whitespace.
    private static func isValidValue(_ value: Range<Int>, in bytes: Span<UInt8>) -> Bool {
        bytes.trimmed(value) == value && bytes.firstControlIndex(in: value) == nil
    }
}
