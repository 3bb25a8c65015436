public import Publishing
public import Releases
public import Wire

/// The first entry of a backup, which says what follows. It has no secrets.
///
/// Later versions may add fields. In an index from ``BackupReader``, IDs, hosts and apps' names are valid. All other
/// text is untrusted, so escape it for a terminal.
public struct BackupIndex: Codable, Hashable, Sendable {
    /// One entry of a site's release list.
    public struct Release: Codable, Hashable, Sendable {
        /// The release's ID, 64 hexadecimal digits.
        public var id: String
        /// Its number in the cluster; 0 if it has none.
        public var number: UInt64
        /// When it was published, in seconds since 1970; 0 if unknown.
        public var time: UInt64
        /// The number of its files.
        public var files: UInt32
        /// The total size of its files.
        public var bytes: UInt64
        /// Where it came from, for display.
        public var origin: String
        /// Whether it is a draft.
        public var isDraft: Bool

        /// Describes an entry of a release list.
        public init(_ release: PublishedRelease) {
            (id, number) = (release.edition.release.description, release.edition.number)
            (time, files, bytes) = (release.isTimeKnown ? release.time : 0, release.files, release.bytes)
            (origin, isDraft) = (release.origin, release.isDraft)
        }

        /// The parsed ID.
        public var releaseID: ReleaseID? { ReleaseID(id) }

        enum CodingKeys: String, CodingKey {
            case id, number, time, files, bytes, origin
            case isDraft = "draft"
        }
    }

    /// The main site, a host's site, or the program of an app or a tunnel (see `AppSite`).
    public struct Site: Codable, Hashable, Sendable {
        /// The host; nil for the main site.
        public var host: String?
        /// The ID of the release that is served; nil if there are only drafts.
        public var current: String?
        /// The releases that the backup has, newest first. A rollback lists a release under a second number.
        public var releases: [Release]

        /// Creates an entry.
        public init(host: HostName?, current: ReleaseID?, releases: [Release]) {
            (self.host, self.current, self.releases) = (host?.description, current?.description, releases)
        }

        /// The parsed host; nil for the main site.
        public var hostName: HostName? { host.flatMap { HostName($0) } }
    }

    /// One app's state folder on one node, its folder that follows it, or its database.
    public struct AppState: Codable, Hashable, Sendable {
        /// The app's name.
        public var app: String
        /// The node's name.
        public var node: String
        /// The node's ID, 32 hexadecimal digits.
        public var nodeID: String
        /// The size of the files shortly before they were copied.
        public var bytes: UInt64

        /// Creates an entry.
        public init(app: String, node: String, nodeID: NodeID, bytes: UInt64) {
            (self.app, self.node, self.nodeID, self.bytes) = (app, node, nodeID.description, bytes)
        }

        /// Creates the entry of an app's database, which belongs to no node.
        public init(databaseOf app: String, bytes: UInt64) {
            self.init(app: app, node: "", nodeID: Self.databaseID, bytes: bytes)
        }

        /// Creates the entry of a folder that follows its app.
        public init(folderOf app: String, bytes: UInt64) {
            self.init(app: app, node: "", nodeID: Self.folderID, bytes: bytes)
        }

        /// Whether this is a database, whose content is a dump and not a tar.
        public var isDatabase: Bool { nodeID == Self.databaseID.description }
        /// Whether this is a folder that follows its app.
        public var isFolder: Bool { nodeID == Self.folderID.description }

        private static let databaseID = NodeID(high: 0, low: 0)
        private static let folderID = NodeID(high: 0, low: 1)

        enum CodingKeys: String, CodingKey {
            case app, node, bytes
            case nodeID = "node_id"
        }
    }

    /// Always ``BackupFormat/name``.
    public var format = BackupFormat.name
    /// The version of the format. It only changes if older readers would misread a backup.
    public var version = BackupFormat.version
    /// When the backup was made, in seconds since 1970; 0 if the node's clock wasn't set.
    public var time: UInt64
    /// The version of Bramble that made it.
    public var program: String
    /// The name of the node that made it.
    public var node: String
    /// The names of all nodes of the cluster.
    public var nodes: [String] = []
    /// The sites and programs, the main site first.
    public var sites: [Site] = []
    /// The room that all releases take in an empty store: their manifests and distinct objects.
    public var storeBytes: UInt64 = 0
    /// The number of distinct objects.
    public var objects = 0
    /// The state folders.
    public var states: [AppState] = []
    /// The databases; nil for none. They have a field of their own, so that older versions skip them.
    public var databases: [AppState]?
    /// The same for the folders that follow their apps.
    public var folders: [AppState]?
    /// The apps whose settings leave their state out.
    public var optedOut: [String] = []
    /// What was known to be missing at the start, a sentence for each. ``BackupSummary/missing`` has later failures too.
    public var missing: [String] = []

    /// Creates the index of an empty backup.
    public init(time: UInt64, program: String, node: String) {
        (self.time, self.program, self.node) = (time, program, node)
    }

    enum CodingKeys: String, CodingKey {
        case format, version, time, program, node, nodes, sites, objects, states, databases, folders, missing
        case storeBytes = "store_bytes"
        case optedOut = "opted_out"
    }

    /// The IDs of all releases.
    public var releaseIDs: Set<ReleaseID> { Set(sites.flatMap(\.releases).compactMap(\.releaseID)) }

    /// The state folders, the databases, and then the folders that follow.
    var allStates: [AppState] { states + (databases ?? []) + (folders ?? []) }

    /// Throws if a name is invalid or a limit is exceeded.
    func validate() throws(BackupError) {
        let states = allStates
        guard (0...BackupFormat.maxObjects).contains(objects), storeBytes <= BackupFormat.maxBytes,
            states.count <= BackupFormat.maxStates, states.allSatisfy({ $0.bytes <= BackupFormat.maxBytes })
        else { throw .damaged("its index exceeds a limit") }
        let hasValidSites = sites.allSatisfy { site in
            site.hostName?.description == site.host
                && site.releases.allSatisfy { $0.releaseID != nil && $0.bytes <= BackupFormat.maxBytes }
                && (site.current == nil || site.releases.contains { $0.id == site.current })
        }
        let hasValidStates = states.allSatisfy { BackupFormat.isPlainName($0.app) && NodeID($0.nodeID) != nil }
        guard hasValidSites, hasValidStates, Set(sites.map(\.host)).count == sites.count,
            Set(states.map(BackupFormat.folder(of:))).count == states.count
        else { throw .damaged("its index is invalid") }
    }
}
