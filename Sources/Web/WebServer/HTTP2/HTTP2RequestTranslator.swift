internal import HTTPCore
internal import NIOCore

/// Translates HTTP/2 request headers to an HTTP/1.1 head, so that one parser interprets both protocols.
struct HTTP2RequestTranslator {
    private var (method, path, authority, scheme): ([UInt8]?, [UInt8]?, [UInt8]?, [UInt8]?)
    private var head = ByteBuffer()
    private var cookies: [[UInt8]] = []
    private var host: [UInt8]?
    /// Whether the request line is written. Pseudo-headers are not allowed after that.
    private var hasRequestLine = false

    /// Returns the HTTP/1.1 head; nil if the request is malformed (RFC 9113 §8.2, §8.3).
    static func translate(_ headers: [HPACKField]) -> ByteBuffer? {
        var translator = HTTP2RequestTranslator()
        translator.head.reserveCapacity(512)
        for field in headers {
            guard translator.add(field) else { return nil }
        }
        return translator.finish()
    }

    /// Adds a field to the head. Returns false if it makes the request malformed.
    private mutating func add(_ field: HPACKField) -> Bool {
        let (name, value) = (field.name, field.value)
        if name.first == UInt8(ascii: ":") {
            guard !hasRequestLine, Self.isValidValue(value) else { return false }
            switch name {
            case ":method" where method == nil: method = value
            case ":path" where path == nil: path = value
            case ":authority" where authority == nil: authority = value
            case ":scheme" where scheme == nil: scheme = value
            default: return false
            }
            return true
        }
        guard hasRequestLine || writeRequestLine(), Self.isValidField(field) else { return false }
        switch name {
        case "connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade": return false
        case "te" where !("trailers" ~= value.map(\.lowercased)): return false
        // Clients may split the cookie header for better compression (§8.2.3).
        case "cookie": cookies.append(value)
        // `Host` must match `:authority` (§8.3.1).
        case "host" where host != nil: return value.map(\.lowercased) == host?.map(\.lowercased)
        case "host":
            host = value
            writeHeader(name, value)
        default: writeHeader(name, value)
        }
        return true
    }

    private mutating func writeHeader(_ name: some Sequence<UInt8>, _ value: [UInt8]) {
        head.writeBytes(name)
        head.writeStaticString(": ")
        head.writeBytes(value)
        head.writeStaticString("\r\n")
    }

    /// Writes the request line and `Host`. Returns false if a pseudo-header is missing or invalid.
    private mutating func writeRequestLine() -> Bool {
        hasRequestLine = true
        guard let method, let path, scheme != nil, !path.isEmpty, !method.isEmpty,
            method.allSatisfy(\.isTokenCharacter), !path.contains(UInt8(ascii: " "))
        else { return false }
        head.writeBytes(method)
        head.writeStaticString(" ")
        head.writeBytes(path)
        head.writeStaticString(" HTTP/1.1\r\n")
        if let authority {
            writeHeader("host".utf8, authority)
            host = authority
        }
        return true
    }

    private mutating func finish() -> ByteBuffer? {
        guard hasRequestLine || writeRequestLine() else { return nil }
        if host == nil { writeHeader("host".utf8, []) }
        if !cookies.isEmpty { writeHeader("cookie".utf8, Array(cookies.joined(separator: "; ".utf8))) }
        head.writeStaticString("\r\n")
        return head
    }

    /// Whether a field is valid in HTTP/2, which forbids uppercase names (§8.2.1).
    static func isValidField(_ field: HPACKField) -> Bool {
        !field.name.isEmpty && field.name.allSatisfy { $0.isTokenCharacter && $0.lowercased == $0 }
            && isValidValue(field.value)
    }

    /// A value must have no control characters and no leading or trailing whitespace.
    private static func isValidValue(_ value: [UInt8]) -> Bool {
        guard let first = value.first, let last = value.last else { return true }
        return !first.isBlank && !last.isBlank && !value.contains(where: \.isControl)
    }
}

/// Lets a `switch` compare bytes with a literal.
private func ~= (text: StaticString, bytes: [UInt8]) -> Bool { bytes.span.matches(bytes.indices, text) }
