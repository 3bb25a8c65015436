internal import Releases

/// One line of `sha256sum` output: the hash, a space, a space or `*`, and the path. A leading backslash means that
/// backslashes, line feeds and carriage returns in the path are escaped.
struct FileListLine: Equatable {
    let object: ObjectID
    let path: [UInt8]
    /// The path as written in the line, possibly escaped. `tar -T` accepts this form too.
    let rawPath: [UInt8]

    private static let backslash = UInt8(ascii: "\\")
    private static let hashDigits = 64

    /// Parses a line without its newline; nil if it is malformed.
    init?(_ line: ArraySlice<UInt8>) {
        let isEscaped = line.first == Self.backslash
        let line = isEscaped ? line.dropFirst() : line
        let rest = line.dropFirst(Self.hashDigits)
        guard let object = ObjectID(String(decoding: line.prefix(Self.hashDigits), as: UTF8.self)), rest.count > 2,
            rest.first == UInt8(ascii: " "), let mode = rest.dropFirst().first,
            mode == UInt8(ascii: " ") || mode == UInt8(ascii: "*")
        else { return nil }
        let rawPath = Array(rest.dropFirst(2))
        guard let path = isEscaped ? Self.unescape(rawPath) : rawPath, !path.contains(0) else { return nil }
        (self.object, self.path, self.rawPath) = (object, path, rawPath)
    }

    private static func unescape(_ text: [UInt8]) -> [UInt8]? {
        var bytes: [UInt8] = []
        var rest = text[...]
        while let byte = rest.popFirst() {
            guard byte == backslash else {
                bytes.append(byte)
                continue
            }
            switch rest.popFirst() {
            case backslash: bytes.append(backslash)
            case UInt8(ascii: "n"): bytes.append(UInt8(ascii: "\n"))
            case UInt8(ascii: "r"): bytes.append(UInt8(ascii: "\r"))
            default: return nil
            }
        }
        return bytes
    }
}
