package import Settings
internal import Wire

/// The public SSH keys that may log in, in the format of `authorized_keys` (sshd(8)).
package struct AuthorizedKeys: Hashable, Sendable {
    /// One line per key, without duplicates.
    package private(set) var lines: [String] = []

    package init() {}

    /// The content of `authorized_keys`.
    package var text: String { lines.map { $0 + "\n" }.joined() }

    /// Adds the keys from the text of a `.pub` or `authorized_keys` file.
    package mutating func add(_ text: String, file: String) throws(FileEditError) {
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
            guard SSHPublicKey(line: line) != nil else {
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
    package func droppedKeyCount(replacing text: String) -> Int {
        let keptKeys = lines.map(Self.keyIdentity)
        let lines = text.split(whereSeparator: \.isNewline).map(\.trimmed).filter { !$0.isEmpty && !$0.hasPrefix("#") }
        return Set(lines.map(Self.keyIdentity)).subtracting(keptKeys).count
    }

    /// The fingerprint of a line's key, or the whole line if it has no key.
    private static func keyIdentity(_ line: String) -> String { SSHPublicKey(line: line)?.fingerprint ?? line }
}
