internal import FoundationEssentials
internal import Settings

/// The public SSH keys that may log in, in the format of `authorized_keys` (sshd(8)).
struct AuthorizedKeys: Hashable, Sendable {
    /// One line per key, without duplicates.
    private(set) var lines: [String] = []

    /// The key types that current sshd accepts, which excludes DSA.
    private static let keyTypes = [
        "ssh-ed25519", "ssh-rsa", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521",
        "sk-ssh-ed25519@openssh.com", "sk-ecdsa-sha2-nistp256@openssh.com",
    ]

    /// The content of `authorized_keys`.
    var text: String { lines.map { $0 + "\n" }.joined() }

    /// Adds the keys from the text of a `.pub` or `authorized_keys` file.
    mutating func add(_ text: String, file: String) throws(FileEditError) {
        if text.contains("PRIVATE KEY-----") || text.hasPrefix("PuTTY-User-Key-File") {
            throw FileEditError(
                "\(file) is a private key, which should never leave your computer. Use the public key instead, "
                    + "which is usually in \(file).pub.")
        }
        var hasKey = false
        for (lineIndex, line) in text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated()
        {
            let line = line.trimmed
            guard !line.isEmpty, !line.hasPrefix("#") else { continue }
            guard Self.isValidKey(line) else {
                throw FileEditError(
                    "\(file):\(lineIndex + 1): this isn't a complete public SSH key. A public key is one line that "
                        + "starts like ssh-ed25519 AAAA…; `ssh-keygen -t ed25519` makes a new key pair.")
            }
            hasKey = true
            if !lines.contains(line) { lines.append(line) }
        }
        guard hasKey else { throw FileEditError("\(file) has no public SSH key in it.") }
    }

    /// The number of keys that are lost if these replace the `authorized_keys` in `text`. Ignores options and comments.
    func droppedKeyCount(replacing text: String) -> Int {
        let keptKeys = lines.map(Self.keyIdentity)
        let lines = text.split(whereSeparator: \.isNewline).map(\.trimmed).filter { !$0.isEmpty && !$0.hasPrefix("#") }
        return Set(lines.map(Self.keyIdentity)).subtracting(keptKeys).count
    }

    /// The base64 blob that identifies a line's key, or the whole line if it has no key.
    private static func keyIdentity(_ line: String) -> String { encodedKey(line)?.base64 ?? line }

    /// Whether a line has a key type followed by a complete key of that type (RFC 4253 §6.6).
    private static func isValidKey(_ line: String) -> Bool {
        guard let key = encodedKey(line), let blob = Data(base64Encoded: key.base64) else { return false }
        return fields(of: Array(blob)).map { $0.count > 1 && $0[0] == Array(key.type.utf8) } ?? false
    }

    /// A line's key type and base64 blob, which may be preceded by options; nil if the line has no key.
    private static func encodedKey(_ line: String) -> (type: String, base64: String)? {
        let words = words(of: line)
        guard let typeIndex = words.firstIndex(where: { keyTypes.contains($0) }), typeIndex <= 1,
            typeIndex + 1 < words.count
        else {
            return nil
        }
        return (words[typeIndex], words[typeIndex + 1])
    }

    /// Splits a line at unquoted blanks. As in sshd's options, a backslash escapes a quote.
    private static func words(of line: String) -> [String] {
        var words = [""]
        var isQuoted = false
        var isEscaped = false
        for character in line {
            if character == "\"", !isEscaped { isQuoted.toggle() }
            isEscaped = character == "\\"
            if !isQuoted, character == " " || character == "\t" {
                if words.last != "" { words.append("") }
            } else {
                words[words.count - 1].append(character)
            }
        }
        return words
    }

    /// The length-prefixed fields of a key blob; nil if the last one is truncated.
    private static func fields(of bytes: [UInt8]) -> [[UInt8]]? {
        var fields: [[UInt8]] = []
        var rest = bytes[...]
        while !rest.isEmpty {
            guard rest.count >= 4 else { return nil }
            let length = rest.prefix(4).reduce(0) { $0 << 8 | Int($1) }
            rest = rest.dropFirst(4)
            guard length <= rest.count else { return nil }
            fields.append(Array(rest.prefix(length)))
            rest = rest.dropFirst(length)
        }
        return fields
    }
}
