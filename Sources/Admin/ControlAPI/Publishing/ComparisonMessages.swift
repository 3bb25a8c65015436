public import Releases
public import Wire

/// The first message of a command that compares or checks out releases, as one line of JSON.
public struct ComparisonRequest: Codable, Hashable, Sendable {
    /// The older release's number or ID prefix; nil for the one before the current release.
    public var before: String?
    /// The newer release's number or ID prefix; nil for the current release.
    public var new: String?
    /// The absolute path of a folder to check the current release out into. If set, the daemon also passes a file
    /// descriptor for each file.
    public var folder: String?
    /// The host whose site to use; nil for the main site.
    public var site: String?
    /// A marker, true if present, that distinguishes this message from a `PublishRequest` on the same socket.
    private var compares: Bool?
    /// Replaces `compares` for a host's site, so that older single-site daemons reject the request.
    private var comparesHost: Bool?

    /// Whether the decoded line really is a comparison request rather than another message.
    public var isComparison: Bool { compares == true || comparesHost == true }

    /// Creates a request.
    public init(
        before: String? = nil, new: String? = nil, folder: String? = nil, site: HostName? = nil
    ) {
        self.site = site?.description
        self.before = before
        self.new = new
        self.folder = folder
        (compares, comparesHost) = site == nil ? (true, nil) : (nil, true)
    }
}

/// The daemon's first reply to a `ComparisonRequest`.
public struct ComparisonHeader: Codable, Hashable, Sendable {
    /// The display name of the older release, if there is one.
    public var before: String?
    /// The display name of the newer release.
    public var new: String?
    /// The reason why the request was rejected, and what to do; nil on success.
    public var rejectionReason: String?

    /// Creates a header.
    public init(before: String? = nil, new: String? = nil, rejectionReason: String? = nil) {
        (self.before, self.new, self.rejectionReason) = (before, new, rejectionReason)
    }

    enum CodingKeys: String, CodingKey {
        case before, new
        case rejectionReason = "refusal"
    }
}

/// A line that follows the `ComparisonHeader`: one per file, then a terminator.
public enum ComparisonLine: Equatable {
    /// A path and its object in each of the two releases; nil where a release lacks the path.
    case file(path: String, before: ObjectID?, new: ObjectID?)
    /// The remaining files can't be sent, for the given reason.
    case failed(String)
    /// The end of the list. A command sends the same line back once it has written the files to the folder.
    case end

    private static let noObject = "-"

    /// The encoded line, without the newline.
    public var text: String {
        switch self {
        case .file(let path, let before, let new):
            "\(before?.description ?? Self.noObject) \(new?.description ?? Self.noObject) \(LineEscaping.escape(path))"
        case .failed(let reason): "failed " + LineEscaping.escape(reason)
        case .end: "end"
        }
    }

    /// Parses a line; nil if it is malformed.
    public init?(_ text: String) {
        if text == "end" {
            self = .end
            return
        }
        let parts = text.split(separator: " ", maxSplits: 2, omittingEmptySubsequences: false)
        if parts.first == "failed" {
            self = .failed(LineEscaping.unescape(text.dropFirst("failed ".count)))
            return
        }
        guard parts.count == 3 else { return nil }
        let objects = parts.prefix(2).map { ObjectID($0) }
        guard zip(parts, objects).allSatisfy({ $0 == Self.noObject || $1 != nil }) else { return nil }
        self = .file(path: LineEscaping.unescape(parts[2]), before: objects[0], new: objects[1])
    }
}
