/// The hash of an admin password from the card's boot partition, which the cluster doesn't have yet.
///
/// `take-password` writes it at boot, as one line: `replace` or `fill`, a space, and the hash.
public struct CardPassword: Hashable, Sendable {
    /// The bcrypt hash.
    public let hash: String
    /// Whether it replaces the cluster's password. On a card's first start it doesn't, because the image may be old.
    public var replacesPassword: Bool

    /// Parses the file's contents; nil if they are malformed.
    init?(text: String) {
        let words = text.split(whereSeparator: \.isWhitespace)
        guard words.count == 2, words[0] == "replace" || words[0] == "fill" else { return nil }
        (hash, replacesPassword) = (String(words[1]), words[0] == "replace")
    }

    /// The file's contents.
    var text: String { "\(replacesPassword ? "replace" : "fill") \(hash)\n" }
}
