/// The latest revision of a branch, or of a bucket.
public struct SourceHead: Hashable, Sendable {
    /// The branch's short name; empty for a bucket.
    public let branch: String
    /// The commit's ID, or a digest of the bucket's listing or marker: 8 to 64 lowercase hexadecimal digits.
    public let id: String

    /// Creates a head.
    public init(branch: String = "", id: String) { (self.branch, self.id) = (branch, id) }
}

/// What a source has at one moment.
public enum SourceListing: Hashable, Sendable {
    /// All branches of a repository, or the one head of a bucket.
    case heads([SourceHead])
    /// Another program may still be writing to the bucket. The next poll comes after this delay.
    case unsettled(pollAfter: Duration)
}

/// A commit, or one version of a bucket's contents.
public struct SourceRevision: Hashable, Sendable {
    /// The max size of a subject, in bytes.
    public static let maxSubjectSize = 120

    /// The ID, as in ``SourceHead/id``.
    public let id: String
    /// The first line of the commit's message, or the bucket's name; empty while it isn't known. It is untrusted.
    public let subject: String

    /// Creates a revision, and truncates its subject.
    public init(id: String, subject: String = "") {
        (self.id, self.subject) = (id, subject.truncated(toBytes: Self.maxSubjectSize))
    }

    /// The first digits of the ID, as GitHub shows them.
    public var short: String { String(id.prefix(7)) }
}

/// Why a source couldn't be listed, fetched or published.
public struct SourceFailure: Error, Hashable, Sendable {
    /// What decides about the retries.
    public enum Kind: Hashable, Sendable {
        /// The network, the server or this node has failed. Retried for ever, with backoff.
        case transient
        /// The source refuses access or lacks the branch. Retried in the same way, but reported at once.
        case refused
        /// The revision can't be built or published. Retried a few times.
        case build
        /// The bucket or the settings have changed meanwhile. It is polled again, and nothing is reported.
        case changed
    }

    /// The max size of a message, in bytes.
    public static let maxMessageSize = 700

    /// What decides about the retries.
    public let kind: Kind
    /// What happened and what to do, in full sentences. It has no secret, and text from others is escaped.
    public let message: String
    /// The command that the message suggests.
    public let remedy: SourceRemedy?
    /// The revision that has failed; nil if it wasn't fetched.
    public private(set) var revision: SourceRevision?

    /// Creates a failure, and truncates its message.
    public init(_ kind: Kind, _ message: String, remedy: SourceRemedy? = nil) {
        self.remedy = remedy
        (self.kind, self.message) = (kind, message.truncated(toBytes: Self.maxMessageSize))
    }

    /// Returns the same failure, as one of `revision`.
    public func of(_ revision: SourceRevision?) -> Self {
        var failure = self
        failure.revision = revision
        return failure
    }
}

extension String {
    /// Returns the longest prefix of whole Unicode scalars that has at most `limit` bytes.
    func truncated(toBytes limit: Int) -> String {
        var size = 0
        let scalars = unicodeScalars.prefix { scalar in
            size += UTF8.width(scalar)
            return size <= limit
        }
        return String(scalars)
    }
}
