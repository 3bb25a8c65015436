public import ClusterState

/// The hash of an admin password from the card's boot partition, which the cluster doesn't have yet.
///
/// `take-password` writes it at boot, as one line: `replace` or `fill`, a space, and the hash. The daemon adds
/// ``reset`` as a third word until the records are stored. Earlier versions ignore the file meanwhile.
public struct CardPassword: Hashable, Sendable {
    /// The bcrypt hash.
    public let hash: String
    /// Whether it replaces the cluster's password. On a card's first start it doesn't, because the image may be old.
    public var replacesPassword: Bool
    /// The replacement, once it has its place in the order of changes.
    public var reset: PasswordReset?

    /// Parses the file's contents; nil if they are malformed.
    init?(text: String) {
        let words = text.split(whereSeparator: \.isWhitespace)
        guard (2...3).contains(words.count), words[0] == "replace" || words[0] == "fill" else { return nil }
        (hash, replacesPassword) = (String(words[1]), words[0] == "replace")
        guard words.count == 3 else { return }
        guard let reset = PasswordReset(text: String(words[2])) else { return nil }
        self.reset = reset
    }

    /// The file's contents.
    var text: String { "\(replacesPassword ? "replace" : "fill") \(hash)\(reset.map { " " + $0.text } ?? "")\n" }
}
