internal import NIOCore
internal import Wire

/// The lines of a head, one by one. They are known to be valid.
struct HeaderLineIterator {
    struct Field {
        let line: Range<Int>
        let name: Range<Int>
        let value: Range<Int>
    }

    private var start: Int
    private let end: Int

    init(_ head: RequestHead, in bytes: Span<UInt8>) {
        let line = Self.requestLineOffset(of: bytes)..<head.length
        start = (bytes.firstIndex(of: UInt8(ascii: "\n"), in: line) ?? head.length - 1) + 1
        end = head.length - 2
    }

    mutating func next(in bytes: Span<UInt8>) -> Field? {
        guard start < end else { return nil }
        var index = start
        while index < end, bytes[index] != UInt8(ascii: ":") { index += 1 }
        let colon = index
        while index < end, bytes[index] != UInt8(ascii: "\r") { index += 1 }
        defer { start = index + 2 }
        return Field(line: start..<index, name: start..<colon, value: bytes.trimmed(min(colon + 1, index)..<index))
    }

    /// Where the request line begins: an empty line may stand before it (RFC 9112 §2.2).
    static func requestLineOffset(of bytes: Span<UInt8>) -> Int {
        !bytes.isEmpty && bytes[0] == UInt8(ascii: "\r") ? 2 : 0
    }
}

/// What a request's fields are for: the app, or only this end of the connection (RFC 9110 §7.6.1).
struct RequestHeaderFilter {
    /// The names that `Connection` lists, in small letters, but for those that never reach an app.
    private var hopByHopNames: [String] = []
    /// The protocol to which the visitor wants to change.
    private(set) var upgrade: String?

    init(_ head: RequestHead, in bytes: Span<UInt8>) {
        var (upgradeValue, wantsUpgrade) = (Range<Int>?.none, false)
        var lines = HeaderLineIterator(head, in: bytes)
        while let field = lines.next(in: bytes) {
            if field.name.count == 7, bytes.matchesIgnoringCase(field.name, "upgrade") { upgradeValue = field.value }
            guard field.name.count == 10, bytes.matchesIgnoringCase(field.name, "connection") else { continue }
            var options = HeaderListIterator(field.value)
            while let option = options.next(in: bytes) {
                if bytes.matchesIgnoringCase(option, "upgrade") {
                    wantsUpgrade = true
                } else if !bytes.matchesIgnoringCase(option, "keep-alive"), !bytes.matchesIgnoringCase(option, "close")
                {
                    hopByHopNames.append(bytes.text(option).lowercased())
                }
            }
        }
        guard wantsUpgrade, let upgradeValue else { return }
        let name = bytes.text(upgradeValue)
        // HTTP/2 would go past this server's rules, in a connection of its own.
        if !name.lowercased().contains("h2") { upgrade = name }
    }

    /// All values of the field with this name, which is in small letters; nil if there is none.
    static func joinedValues(_ name: StaticString, _ head: RequestHead, in bytes: Span<UInt8>) -> String? {
        var (found, lines) = ([String](), HeaderLineIterator(head, in: bytes))
        while let field = lines.next(in: bytes) {
            if bytes.matchesIgnoringCase(field.name, name), !field.value.isEmpty {
                found.append(bytes.text(field.value))
            }
        }
        return found.isEmpty ? nil : found.joined(separator: ", ")
    }

    /// Whether a field is for the app as it came: neither between the visitor and this server alone, nor written anew.
    func shouldForward(
        _ field: HeaderLineIterator.Field, in bytes: Span<UInt8>, from trust: ProxyTrust, origin: IPAddress?
    ) -> Bool {
        let name = field.name
        let isHandledByProxy =
            switch name.count {
            case 2: bytes.matchesIgnoringCase(name, "te")
            case 4: bytes.matchesIgnoringCase(name, "host")
            case 6: bytes.matchesIgnoringCase(name, "expect")
            case 7: bytes.matchesIgnoringCase(name, "trailer") || bytes.matchesIgnoringCase(name, "upgrade")
            case 10: bytes.matchesIgnoringCase(name, "connection") || bytes.matchesIgnoringCase(name, "keep-alive")
            case 14:
                bytes.matchesIgnoringCase(name, "content-length") || bytes.matchesIgnoringCase(name, "http2-settings")
            case 16: bytes.matchesIgnoringCase(name, "proxy-connection")
            case 17: bytes.matchesIgnoringCase(name, "transfer-encoding")
            default: false
            }
        if isHandledByProxy
            || ProxyHeader(name, in: bytes)?.shouldForward(value: bytes.text(field.value), from: trust, origin: origin)
                == false
        {
            return false
        }
        return hopByHopNames.isEmpty || !hopByHopNames.contains(bytes.text(name).lowercased())
    }
}

extension ByteBuffer {
    /// Appends a part of these bytes.
    mutating func write(_ range: Range<Int>, of bytes: Span<UInt8>) {
        _ = bytes.withUnsafeBufferPointer {
            writeBytes(UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer($0)[range]))
        }
    }

    /// Appends the line that says how long a body is.
    mutating func writeContentLength(_ length: UInt64) {
        writeStaticString("Content-Length: ")
        writeDecimal(length)
        writeStaticString("\r\n")
    }

    /// Appends a number, for which no text is made: there is one in each answer.
    private mutating func writeDecimal(_ number: UInt64) {
        writeWithUnsafeMutableBytes(minimumWritableBytes: 20) { bytes in
            var (count, power) = (1, number)
            while power >= 10 { (count, power) = (count + 1, power / 10) }
            var remaining = number
            for position in (0..<count).reversed() {
                bytes[position] = UInt8(ascii: "0") + UInt8(remaining % 10)
                remaining /= 10
            }
            return count
        }
    }
}
