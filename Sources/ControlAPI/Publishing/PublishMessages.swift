public import Releases
internal import Settings
public import Wire

/// How a person wants a site published.
public struct PublishOptions: Codable, Hashable, Sendable {
    /// Whether it is to be published although a guard would refuse it.
    public var isForced: Bool
    /// Whether nobody has named a folder, so that it is the node's own site folder: that may be older than what is live.
    public var isFolder: Bool
    /// The whole path of the folder that it comes from, if it comes from one.
    public var path: String?
    /// Whether only those are to see it who have its address; nil if not.
    public var isDraft: Bool?
    /// Where it comes from, for the list of releases: "folder public on oak".
    public var origin: String
    /// The host whose site it is to be; nil for the main site.
    public var site: String?

    /// The longest origin that is kept, in characters.
    public static let maxOriginLength = 200

    /// A wish for a site that comes from `origin`.
    public init(
        isForced: Bool = false, isFolder: Bool = false, path: String? = nil, isDraft: Bool = false, origin: String,
        site: HostName? = nil
    ) {
        self.site = site?.description
        self.isDraft = isDraft ? true : nil
        self.isForced = isForced
        self.isFolder = isFolder
        self.path = path
        self.origin = origin
    }
}

/// How far a site is on its way to the visitors.
public struct PublishProgress: Codable, Hashable, Sendable {
    /// What is being done.
    public enum Step: String, Codable, Hashable, Sendable {
        /// Its files come into this node's store.
        case reading
        /// Nodes have all of it.
        case staged
        /// Nodes serve it.
        case live
    }

    /// What is being done.
    public var step: Step
    /// How many files or nodes have it behind them.
    public var done: Int
    /// Of how many; nil where that is not known yet.
    public var total: Int?

    /// So many files are in the store.
    public static func reading(files: Int) -> PublishProgress { PublishProgress(step: .reading, done: files) }

    /// So many nodes have all of it.
    public static func staged(nodes: Int, of total: Int) -> PublishProgress {
        PublishProgress(step: .staged, done: nodes, total: total)
    }

    /// So many nodes serve it.
    public static func live(nodes: Int, of total: Int) -> PublishProgress {
        PublishProgress(step: .live, done: nodes, total: total)
    }

    /// One line for people.
    public var text: String {
        let all = total ?? done
        return switch step {
        case .reading: "Reading: \(HumanFormat.count(done, "file"))"
        case .staged: "Copied to \(done) of \(HumanFormat.count(all, "node"))"
        case .live: "Live on \(done) of \(HumanFormat.count(all, "node"))"
        }
    }
}

/// What became of a site that was to be published.
public struct PublishOutcome: Codable, Hashable, Sendable {
    /// The release's number, by which people call it.
    public var number: UInt64?
    /// The release's ID.
    public var release: String?
    /// How many nodes have it.
    public var nodes: Int?
    /// The nodes that don't serve it yet, and why; nil if there are none.
    public var missing: [String]?
    /// Whether it was live before; nil if not.
    public var unchanged: Bool?
    /// The address at which a draft can be seen; nil if it is none.
    public var draft: String?
    /// Why it was not published, and what to do, for people; nil if it was.
    public var refusal: String?
    /// The host whose site it is; nil for the main site.
    public var site: String?
    /// What is wrong with the node, if the refusal isn't the site's fault.
    public var fault: Fault?

    /// Why a node couldn't store a site.
    public enum Fault: String, Codable, Sendable {
        /// Its disk is full.
        case noSpace = "no_space"
        /// Its disk has failed.
        case storage
    }

    /// It is live on so many nodes.
    public static func published(
        number: UInt64, release: ReleaseID, nodes: Int, missing: [String] = [], isUnchanged: Bool = false
    ) -> PublishOutcome {
        PublishOutcome(
            number: number, release: release.description, nodes: nodes, missing: missing.isEmpty ? nil : missing,
            unchanged: isUnchanged ? true : nil)
    }

    /// It is a draft on so many nodes, and can be seen at this address.
    public static func draft(_ release: ReleaseID, at address: String, nodes: Int, missing: [String]) -> PublishOutcome
    {
        PublishOutcome(
            release: release.description, nodes: nodes, missing: missing.isEmpty ? nil : missing, draft: address)
    }

    /// It was not published, because of this.
    public static func rejected(_ reason: String, fault: Fault? = nil) -> PublishOutcome {
        PublishOutcome(refusal: reason, fault: fault)
    }
}

/// The end of it, with what people should know of the site.
public struct PublishReport: Codable, Hashable, Sendable {
    /// What became of it.
    public var outcome: PublishOutcome
    /// How many files it has.
    public var files: Int?
    /// The sum of their sizes in bytes.
    public var bytes: UInt64?
    /// What it does without.
    public var leftOut: SkippedFilesStatus?
    /// What people should know although all went well.
    public var warnings: [String]?

    /// All of it.
    public init(
        outcome: PublishOutcome, files: Int? = nil, bytes: UInt64? = nil, leftOut: SkippedFilesStatus? = nil,
        warnings: [String]? = nil
    ) {
        self.outcome = outcome
        self.files = files
        self.bytes = bytes
        self.leftOut = leftOut
        self.warnings = warnings
    }

    enum CodingKeys: String, CodingKey {
        case outcome, files, bytes, warnings
        case leftOut = "left_out"
    }
}

/// What the daemon says: one JSON object on a line of its own.
public struct PublishReply: Codable, Hashable, Sendable {
    /// How far it is.
    public var progress: PublishProgress?
    /// The last line.
    public var report: PublishReport?

    /// All of it.
    public init(progress: PublishProgress? = nil, report: PublishReport? = nil) {
        (self.progress, self.report) = (progress, report)
    }
}

/// What a command says first: one JSON object on a line of its own. The folder or the archive comes with it, open.
public struct PublishRequest: Codable, Hashable, Sendable {
    /// How the site comes.
    public enum Source: String, Codable, Hashable, Sendable {
        /// ``FolderUploadLine``s follow.
        case folder
        /// The daemon reads it by itself.
        case archive
        /// The same for the site of a host. Earlier daemons, which know only one site, refuse it.
        case hostFolder = "host_folder"
        case hostArchive = "host_archive"

        fileprivate var hostVariant: Source { self == .folder ? .hostFolder : .hostArchive }
    }

    /// How the site comes.
    public var source: Source
    /// What people call it.
    public var name: String
    /// How it is to be published.
    public var wish: PublishOptions
    /// Whether it's a folder without a first page, which may be refused before all of it is read.
    public var lacksFirstPage: Bool?

    /// All of it.
    public init(source: Source, name: String, options: PublishOptions, lacksFirstPage: Bool? = nil) {
        self.source = options.site == nil ? source : source.hostVariant
        self.name = name
        self.wish = options
        self.lacksFirstPage = lacksFirstPage
    }
}
