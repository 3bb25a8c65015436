public import Releases
internal import Settings
public import Wire

/// The user's options for publishing a site.
public struct PublishOptions: Codable, Hashable, Sendable {
    /// Whether to publish even if a safety check would reject the site.
    public var isForced: Bool
    /// Whether the source is the node's `[site] directory`, the default, which may be older than the live site.
    public var isSiteFolder: Bool
    /// The absolute path of the source folder, if the source is a folder.
    public var path: String?
    /// True for a draft, which only people with its URL can see; otherwise nil.
    public var isDraft: Bool?
    /// The source as shown in the release list: "folder public on oak".
    public var origin: String
    /// The host to publish the site for; nil for the main site.
    public var site: String?
    /// The path of the page to serve at `/`, whose folder is then all that is published; nil to publish everything.
    public var startPage: String?

    /// The maximum stored length of `origin`, in characters.
    public static let maxOriginLength = 200

    /// Creates options for a site that comes from `origin`.
    public init(
        isForced: Bool = false, isSiteFolder: Bool = false, path: String? = nil, isDraft: Bool = false, origin: String,
        site: HostName? = nil
    ) {
        self.site = site?.description
        self.isDraft = isDraft ? true : nil
        self.isForced = isForced
        self.isSiteFolder = isSiteFolder
        self.path = path
        self.origin = origin
    }

    enum CodingKeys: String, CodingKey {
        case isForced, path, isDraft, origin, site, startPage
        case isSiteFolder = "isFolder"
    }
}

/// The progress of publishing a site.
public struct PublishProgress: Codable, Hashable, Sendable {
    /// A phase of publishing.
    public enum Step: String, CaseIterable, Codable, Hashable, Sendable {
        /// The files are being imported into this node's object store.
        case reading
        /// The nodes are receiving the complete release.
        case staged
        /// The nodes are switching to the release.
        case live
    }

    /// The current phase.
    public var step: Step
    /// The number of files or nodes that have completed the phase.
    public var done: Int
    /// The total number of files or nodes; nil while unknown.
    public var total: Int?

    /// What else happens while the step is `reading`, such as the download of an image; nil for nothing.
    public var activity: String?

    /// Reports what else is needed before the nodes can receive the release.
    public static func preparing(_ activity: String) -> PublishProgress {
        PublishProgress(step: .reading, done: 1, activity: activity)
    }

    /// Reports the number of files imported so far.
    public static func reading(files: Int) -> PublishProgress { PublishProgress(step: .reading, done: files) }

    /// Reports the number of nodes that have the complete release.
    public static func staged(nodes: Int, of total: Int) -> PublishProgress {
        PublishProgress(step: .staged, done: nodes, total: total)
    }

    /// Reports the number of nodes that serve the release.
    public static func live(nodes: Int, of total: Int) -> PublishProgress {
        PublishProgress(step: .live, done: nodes, total: total)
    }

    /// A one-line progress message.
    public var text: String {
        let expected = total ?? done
        return switch step {
        case .reading: activity ?? "Reading: \(HumanFormat.count(done, "file"))"
        case .staged: "Copied to \(done) of \(HumanFormat.count(expected, "node"))"
        case .live: "Live on \(done) of \(HumanFormat.count(expected, "node"))"
        }
    }
}

/// The result of an attempt to publish a site.
public struct PublishOutcome: Codable, Hashable, Sendable {
    /// The release number shown to users.
    public var number: UInt64?
    /// The release's ID.
    public var release: String?
    /// The number of nodes that have the release.
    public var nodes: Int?
    /// The nodes that don't serve the release yet, each with the reason; nil if there are none.
    public var missing: [String]?
    /// True if the release was already live; otherwise nil.
    public var unchanged: Bool?
    /// The draft's URL; nil if the release isn't a draft.
    public var draft: String?
    /// The reason why the site wasn't published, and what to do; nil on success.
    public var rejectionReason: String?
    /// The host that the site belongs to; nil for the main site.
    public var site: String?
    /// The node's storage problem that caused the rejection; nil if there is none.
    public var fault: Fault?
    /// Which pages stay closed, what the site's name still needs, and what to do; nil if there is nothing to say.
    public var note: String?
    /// The findings of the link check. They are encoded only among the report's warnings.
    public var linkWarnings: [String] = []

    enum CodingKeys: String, CodingKey {
        case number, release, nodes, missing, unchanged, draft, site, fault, note
        case rejectionReason = "refusal"
    }

    /// Why a node couldn't store a site.
    public enum Fault: String, CaseIterable, Codable, Sendable {
        /// The disk is full.
        case noSpace = "no_space"
        /// The disk has failed.
        case storage
    }

    /// Makes the outcome for a release that is live on `nodes` nodes.
    public static func published(
        number: UInt64, release: ReleaseID, nodes: Int, missing: [String] = [], isUnchanged: Bool = false
    ) -> PublishOutcome {
        PublishOutcome(
            number: number, release: release.description, nodes: nodes, missing: missing.isEmpty ? nil : missing,
            unchanged: isUnchanged ? true : nil)
    }

    /// Makes the outcome for a draft that is on `nodes` nodes and visible at `address`.
    public static func draft(_ release: ReleaseID, at address: String, nodes: Int, missing: [String]) -> PublishOutcome
    {
        PublishOutcome(
            release: release.description, nodes: nodes, missing: missing.isEmpty ? nil : missing, draft: address)
    }

    /// Makes the outcome for a site that was rejected.
    public static func rejected(_ reason: String, fault: Fault? = nil) -> PublishOutcome {
        PublishOutcome(rejectionReason: reason, fault: fault)
    }
}

/// The final report of publishing: the outcome plus the site's size, skipped files and warnings.
public struct PublishReport: Codable, Hashable, Sendable {
    /// The result of publishing.
    public var outcome: PublishOutcome
    /// The number of files in the site.
    public var files: Int?
    /// The total size of the files, in bytes.
    public var bytes: UInt64?
    /// The files that were left out of the site.
    public var skippedFiles: SkippedFilesStatus?
    /// Warnings that didn't prevent publishing.
    public var warnings: [String]?
    /// The pages that may have been meant as the start page, the most likely first; nil if there are none.
    public var startPages: [String]?

    /// Creates a report.
    public init(
        outcome: PublishOutcome, files: Int? = nil, bytes: UInt64? = nil, skippedFiles: SkippedFilesStatus? = nil,
        warnings: [String]? = nil
    ) {
        self.outcome = outcome
        self.files = files
        self.bytes = bytes
        self.skippedFiles = skippedFiles
        self.warnings = warnings
    }

    enum CodingKeys: String, CodingKey {
        case outcome, files, bytes, warnings
        case skippedFiles = "left_out"
        case startPages = "start_pages"
    }
}

/// A message from the daemon during publishing, as one line of JSON.
public struct PublishReply: Codable, Hashable, Sendable {
    /// A progress update.
    public var progress: PublishProgress?
    /// The final report, set only in the last message.
    public var report: PublishReport?

    /// Creates a reply.
    public init(progress: PublishProgress? = nil, report: PublishReport? = nil) {
        (self.progress, self.report) = (progress, report)
    }
}

/// The first message of a command that publishes, as one line of JSON. The file descriptor of the folder or archive is
/// passed with it.
public struct PublishRequest: Codable, Hashable, Sendable {
    /// The form in which the site is transferred.
    public enum Source: String, CaseIterable, Codable, Hashable, Sendable {
        /// A folder; ``FolderUploadLine`` messages follow.
        case folder
        /// An archive, which the daemon reads itself.
        case archive
        /// `folder` for a virtual host. It is a separate value so that older single-site daemons reject the request.
        case hostFolder = "host_folder"
        /// `archive` for a virtual host.
        case hostArchive = "host_archive"
        /// `folder` with a start page. Older daemons reject it, instead of publishing all files.
        case folderPart = "folder_part"
        /// `archive` with a start page.
        case archivePart = "archive_part"
        /// The live release, with its offered rules from `netlify.toml`. The descriptor isn't read.
        case netlifyRules = "netlify_rules"

        fileprivate var hostVariant: Source { self == .folder ? .hostFolder : self == .archive ? .hostArchive : self }
    }

    /// The form in which the site is transferred.
    public var source: Source
    /// The display name of the folder or archive.
    public var name: String
    /// The publishing options.
    public var options: PublishOptions
    /// Whether the folder has no index page, so that the daemon can reject it before reading all files.
    public var lacksIndexPage: Bool?

    /// Creates a request; the source becomes its variant if the options name a site or a start page.
    public init(source: Source, name: String, options: PublishOptions, lacksIndexPage: Bool? = nil) {
        self.source = options.site == nil ? source : source.hostVariant
        if options.startPage != nil { self.source = [.folder: .folderPart, .archive: .archivePart][source] ?? source }
        self.name = name
        self.options = options
        self.lacksIndexPage = lacksIndexPage
    }

    enum CodingKeys: String, CodingKey {
        case source, name
        case options = "wish"
        case lacksIndexPage = "lacksFirstPage"
    }
}
