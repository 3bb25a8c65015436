/// An entry in the release list.
public struct ReleaseStatus: Codable, Hashable, Sendable {
    /// The release number; nil for a release that a node already had when it joined.
    public var number: UInt64?
    /// The release ID: 64 hexadecimal digits.
    public var release: String
    /// True for an unpublished draft; otherwise nil.
    public var isDraft: Bool?
    /// Whether the release is live.
    public var isCurrent: Bool
    /// The publishing time as Unix time in seconds; nil if the node's clock wasn't set.
    public var time: UInt64?
    /// A user-facing description of the release's source.
    public var origin: String
    /// The first digits of the commit that a source has built; nil for other releases.
    public var commit: String?
    /// The start of that commit's subject. Other people wrote it.
    public var subject: String?
    /// The number of files.
    public var files: UInt32
    /// The total size of the files, in bytes.
    public var bytes: UInt64
    /// The names of the nodes that have the release.
    public var nodes: [String]
    /// The names of the nodes that lack the disk space for the release; nil if there are none.
    public var nodesWithoutSpace: [String]?
    /// The paths that were private in this release, and that nobody can open; nil if there are none.
    public var closedPaths: [String]?

    /// Creates a release entry.
    public init(
        number: UInt64? = nil, release: String, isDraft: Bool? = nil, isCurrent: Bool, time: UInt64? = nil,
        origin: String, files: UInt32, bytes: UInt64, nodes: [String], nodesWithoutSpace: [String]? = nil
    ) {
        self.number = number
        self.release = release
        self.isDraft = isDraft
        self.isCurrent = isCurrent
        self.time = time
        self.origin = origin
        self.files = files
        self.bytes = bytes
        self.nodes = nodes
        self.nodesWithoutSpace = nodesWithoutSpace
    }

    enum CodingKeys: String, CodingKey {
        case number, release, time, origin, commit, subject, files, bytes, nodes
        case nodesWithoutSpace = "full"
        case closedPaths = "closed_paths"
        case isCurrent = "current"
        case isDraft = "draft"
    }
}
