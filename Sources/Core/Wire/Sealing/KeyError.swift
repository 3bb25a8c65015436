/// Why a cluster key could not be parsed, or a key list is empty. Each description says how to fix the problem.
public enum KeyError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The text is in neither key format: it has no `bramble-key-` prefix, and it is not 64 hexadecimal digits.
    case missingPrefix
    /// The number of characters after the prefix is wrong: the key is truncated or has extra text attached.
    case wrongLength(found: Int, expected: Int)
    /// The character at this 1-based position is not in the base32 alphabet.
    case badCharacter(Character, position: Int)
    /// All characters are valid but the checksum is wrong, so at least one was mistyped.
    case checksumMismatch
    /// The list of keys is empty.
    case noKeys

    /// A human-readable explanation and remedy.
    public var description: String {
        switch self {
        case .missingPrefix:
            "this isn't a cluster key: a key begins with \"\(ClusterKey.textPrefix)\" (or is 64 hexadecimal digits). "
                + "Make one with `bramble key new`, or copy it from another node's bramble.toml"
        case .wrongLength(let found, let expected):
            "the cluster key is \(found < expected ? "cut short" : "too long"): after \"\(ClusterKey.textPrefix)\" "
                + "there should be \(expected) characters, not \(found). Copy the whole key"
        case .badCharacter(let character, let position):
            "character \(position) of the cluster key is \"\(character)\", but keys only have the letters a to z and "
                + "the digits 2 to 7. Copy the key instead of typing it"
        case .checksumMismatch:
            "the cluster key has a typo: its checksum doesn't match. Copy it again"
        case .noKeys:
            "there is no cluster key, but at least one is needed. Make one with `bramble key new`"
        }
    }
}
