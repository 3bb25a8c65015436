/// The origin of a release that a `[[source]]` has made, such as `commit 3fa9c1d: Fix the title`.
///
/// It is stored as the text of ``PublishedRelease/origin``, which older versions replicate and show as it is.
public struct SourceOrigin: Hashable, Sendable, CustomStringConvertible {
    /// What the release was made from.
    public enum Kind: String, Sendable {
        /// A commit of the source's branch.
        case commit
        /// One version of a bucket's contents.
        case bucket
        /// A commit of another branch.
        case preview
    }

    private static let idLength = 7
    private static let maxBranchLength = 24

    /// What the release was made from.
    public let kind: Kind
    /// The first hexadecimal digits of the commit's ID, or of the bucket's digest.
    public let id: String
    /// The start of a preview's branch; empty for other kinds.
    public let branch: String
    /// The commit's subject, or the bucket's name. It is untrusted.
    public let subject: String

    /// Creates an origin.
    public init(_ kind: Kind, id: String, branch: String = "", subject: String) {
        (self.kind, self.id, self.subject) = (kind, String(id.prefix(Self.idLength)), subject)
        self.branch = kind == .preview ? String(branch.prefix(Self.maxBranchLength)) : ""
    }

    /// Parses a release's origin; nil if no source has made the release.
    public init?(_ text: String) {
        let parts = text.utf8.split(separator: UInt8(ascii: ":"), maxSplits: 1, omittingEmptySubsequences: false)
        let words = parts[0].split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
        guard let kind = words.first.flatMap(Kind.init(rawValue:)), words.count == (kind == .preview ? 4 : 2),
            words[1].utf8.count == Self.idLength, words[1].allSatisfy(\.isHexDigit)
        else { return nil }
        let subject = parts.count == 2 ? String(decoding: parts[1].dropFirst(), as: UTF8.self) : ""
        self.init(kind, id: words[1], branch: words[words.count - 1], subject: subject)
    }

    /// The text for ``PublishedRelease/origin``.
    public var description: String {
        "\(kind.rawValue) \(id)" + (kind == .preview ? " of \(branch)" : "") + (subject.isEmpty ? "" : ": \(subject)")
    }
}

extension PublishedRelease {
    /// Whether it is a draft that a source has made of a branch.
    public var isPreview: Bool { isDraft && SourceOrigin(origin)?.kind == .preview }
}
