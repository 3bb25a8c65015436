internal import HTTPCore
internal import NIOCore
internal import Wire

/// Iterates over the header lines of a request head that has already been validated.
struct HeaderLineIterator {
    /// The ranges of one header line, without its CR LF, and of its name and trimmed value.
    struct Field {
        let line: Range<Int>
        let name: Range<Int>
        let value: Range<Int>
    }

    private var start: Int
    private let end: Int

    init(_ head: borrowing RequestHead, in bytes: Span<UInt8>) {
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

    /// The offset of the request line, which an empty line may precede (RFC 9112 §2.2).
    static func requestLineOffset(of bytes: Span<UInt8>) -> Int {
        !bytes.isEmpty && bytes[0] == UInt8(ascii: "\r") ? 2 : 0
    }
}

/// Decides which request headers are forwarded upstream and which are hop-by-hop (RFC 9110 §7.6.1).
struct RequestHeaderFilter {
    /// The lowercase header names that `Connection` lists, without `upgrade`, `keep-alive` and `close`.
    private var hopByHopNames: [String] = []
    /// The protocol that the client wants to upgrade to.
    private(set) var upgrade: String?

    init(_ head: borrowing RequestHead, in bytes: Span<UInt8>) {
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
        // An upgrade to HTTP/2 would tunnel further requests past this server's rules.
        if !name.lowercased().contains("h2") { upgrade = name }
    }

    /// The comma-joined values of all headers with this lowercase name; nil if there are none.
    static func joinedValues(_ name: StaticString, _ head: RequestHead, in bytes: Span<UInt8>) -> String? {
        var (found, lines) = ([String](), HeaderLineIterator(head, in: bytes))
        while let field = lines.next(in: bytes) {
            if bytes.matchesIgnoringCase(field.name, name), !field.value.isEmpty {
                found.append(bytes.text(field.value))
            }
        }
        return found.isEmpty ? nil : found.joined(separator: ", ")
    }

    /// Whether a header is forwarded unchanged: it is not hop-by-hop, rewritten by the proxy, or untrusted.
    func shouldForward(
        _ field: HeaderLineIterator.Field, in bytes: Span<UInt8>, from trust: ProxyTrust, client: ClientInfo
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
            case 15: bytes.matchesIgnoringCase(name, "x-bramble-check")
            case 16: bytes.matchesIgnoringCase(name, "proxy-connection")
            case 17: bytes.matchesIgnoringCase(name, "transfer-encoding")
            default: false
            }
        if isHandledByProxy
            || ProxyHeader(name, in: bytes)?.shouldForward(value: bytes.text(field.value), from: trust, client: client)
                == false
        {
            return false
        }
        return hopByHopNames.isEmpty || !hopByHopNames.contains(bytes.text(name).lowercased())
    }
}

extension ByteBuffer {
    /// Appends a `Content-Length` header line.
    mutating func writeContentLength(_ length: UInt64) {
        writeStaticString("Content-Length: ")
        writeDecimal(length)
        writeStaticString("\r\n")
    }

    /// Appends a decimal number without allocating a string, since this runs for every response.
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
