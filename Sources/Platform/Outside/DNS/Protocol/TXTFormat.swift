/// Converts between a TXT value and the quoted strings of a zone file (RFC 1035 §5.1), which providers' APIs use.
enum TXTFormat {
    private static let quote = UInt8(ascii: "\"")
    private static let backslash = UInt8(ascii: "\\")

    /// `value` in pieces of at most 255 bytes; at least one.
    static func characterStrings(of value: String) -> [[UInt8]] {
        let bytes = Array(value.utf8)
        return stride(from: 0, to: max(bytes.count, 1), by: 255).map { Array(bytes[$0...].prefix(255)) }
    }

    /// `value` as quoted strings. `radix` is that of `\DDD`: 10 in the standard, 8 at Route 53.
    static func quoted(_ value: String, radix: Int = 10) -> String {
        characterStrings(of: value).map { string in
            let characters = string.map { byte -> String in
                guard (0x20..<0x7F).contains(byte) else { return escape(byte, radix: radix) }
                return (byte == quote || byte == backslash ? "\\" : "") + String(Unicode.Scalar(byte))
            }
            return "\"" + characters.joined() + "\""
        }.joined(separator: " ")
    }

    /// The value that quoted strings stand for. Text that doesn't begin with a quote is returned as it is.
    static func unquoted(_ text: String, radix: Int = 10) -> String {
        guard text.utf8.first == quote else { return text }
        var (rest, value, isInside) = (Array(text.utf8)[...], [UInt8](), false)
        while let byte = rest.popFirst() {
            if byte == quote {
                isInside.toggle()
            } else if byte == backslash {
                value += readEscape(from: &rest, radix: radix).map { [$0] } ?? []
            } else if isInside || byte != UInt8(ascii: " ") {
                value.append(byte)
            }
        }
        return String(decoding: value, as: UTF8.self)
    }

    /// The bytes of `text`, with its escapes resolved.
    static func unescaped(_ text: some StringProtocol, radix: Int = 10) -> [UInt8] {
        var (rest, bytes) = (Array(text.utf8)[...], [UInt8]())
        while let byte = rest.popFirst() {
            bytes.append(byte == backslash ? readEscape(from: &rest, radix: radix) ?? byte : byte)
        }
        return bytes
    }

    /// `byte` as `\DDD`.
    static func escape(_ byte: UInt8, radix: Int = 10) -> String {
        "\\" + ("00" + String(byte, radix: radix)).suffix(3)
    }

    /// Reads what follows a backslash.
    private static func readEscape(from rest: inout ArraySlice<UInt8>, radix: Int) -> UInt8? {
        let digits = rest.prefix(3)
        guard digits.count == 3, digits.allSatisfy({ (0x30...0x39).contains($0) }),
            let byte = UInt8(String(decoding: digits, as: UTF8.self), radix: radix)
        else { return rest.popFirst() }
        rest = rest.dropFirst(3)
        return byte
    }
}
