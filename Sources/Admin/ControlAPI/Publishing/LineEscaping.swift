/// Escapes text so that it fits on one line of a line-based protocol.
enum LineEscaping {
    private static let backslash = UInt8(ascii: "\\")
    private static let newline = UInt8(ascii: "\n")
    private static let carriageReturn = UInt8(ascii: "\r")

    /// Escapes backslashes, line feeds and carriage returns, all of which a path may contain.
    static func escape(_ text: String) -> String {
        guard text.utf8.contains(where: { [backslash, newline, carriageReturn].contains($0) }) else { return text }
        var escaped: [UInt8] = []
        for byte in text.utf8 {
            switch byte {
            case backslash: escaped += "\\\\".utf8
            case newline: escaped += "\\n".utf8
            case carriageReturn: escaped += "\\r".utf8
            default: escaped.append(byte)
            }
        }
        return String(decoding: escaped, as: UTF8.self)
    }

    /// Reverses `escape(_:)`.
    static func unescape(_ text: Substring) -> String {
        guard text.utf8.contains(backslash) else { return String(text) }
        var bytes: [UInt8] = []
        var remaining = text.utf8[...]
        while let byte = remaining.popFirst() {
            guard byte == backslash, let next = remaining.popFirst() else {
                bytes.append(byte)
                continue
            }
            bytes.append(next == UInt8(ascii: "n") ? newline : next == UInt8(ascii: "r") ? carriageReturn : next)
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
