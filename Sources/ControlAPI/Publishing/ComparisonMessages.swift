public import Releases
public import Wire

/// What a command says first that wants to see what is in releases: one JSON object on a line of its own.
public struct ComparisonRequest: Codable, Hashable, Sendable {
    /// The older release: its number, or the first digits of its ID; nil for the one before the current.
    public var before: String?
    /// The newer one; nil for the current one.
    public var new: String?
    /// The whole path of the folder that is to get the current release. All files of it come along then, open.
    public var folder: String?
    /// The host whose site is meant; nil for the main site.
    public var site: String?
    /// Tells it from a site that is to be published.
    private var compares: Bool?
    /// The same for the site of a host: earlier daemons, which know only one site, don't understand it.
    private var comparesHost: Bool?

    /// Whether it is such a wish, and no other message.
    public var isComparison: Bool { compares == true || comparesHost == true }

    /// All of it.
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

/// The daemon's first word.
public struct ComparisonHeader: Codable, Hashable, Sendable {
    /// What people call the older release, if there is one.
    public var before: String?
    /// What they call the newer one.
    public var new: String?
    /// Why there is nothing to see, and what to do.
    public var refusal: String?

    /// All of it.
    public init(before: String? = nil, new: String? = nil, refusal: String? = nil) {
        (self.before, self.new, self.refusal) = (before, new, refusal)
    }
}

/// What the daemon says of each file, a line each.
public enum ComparisonLine: Equatable {
    /// What each of the two releases has at this path.
    case file(path: String, before: ObjectID?, new: ObjectID?)
    /// The rest can't be had, for this reason.
    case failed(String)
    /// That was all of it. When a command has put it into the folder, it says so in the same way.
    case end

    private static let noObject = "-"

    /// The line without its end.
    public var text: String {
        switch self {
        case .file(let path, let before, let new):
            "\(before?.description ?? Self.noObject) \(new?.description ?? Self.noObject) \(LineEscaping.escape(path))"
        case .failed(let reason): "failed " + LineEscaping.escape(reason)
        case .end: "end"
        }
    }

    /// Nil for a line that is none of these.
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
