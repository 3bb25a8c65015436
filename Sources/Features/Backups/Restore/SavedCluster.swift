internal import Backups
internal import ClusterState
internal import FeatureKit
internal import Homes
internal import Publishing
internal import Releases
internal import Wire

/// What a verified backup or data folder has. Its files are in the store, but nothing refers to them yet.
struct SavedCluster: Sendable {
    /// The tar of one app's state folder on one node.
    struct StateFolder: Sendable {
        let node: NodeID
        let nodeName: String
        let app: String
        let object: ObjectID
        let size: UInt64
    }

    let objects: StagedObjects
    /// The settings, with those that were waiting for a confirmation when the backup was made.
    let values: SettingValues
    let records: SharedRecords
    let links: SavedLinks?
    private(set) var leaseIdentity: LANIdentity?
    /// The sites that have a complete release, the main site first.
    private(set) var sites: [SavedSite] = []
    /// The sites whose current release is incomplete, as messages call them.
    private(set) var damagedSites: [String] = []
    private(set) var stateFolders: [StateFolder]
    /// The dump of each app's database, and of each folder that follows.
    var dumps: [SharedDataKind: [String: ObjectID]] = [:]
    /// Nil for a data folder.
    var index: BackupIndex?
    /// What the file lacks, in full sentences.
    var notes: [String] = []

    /// - Parameters:
    ///   - main: The main site's current release.
    ///   - earlier: Releases of the main site that are on no list, newest first.
    init(
        _ snapshot: ClusterSnapshot, leaseIdentity: [UInt8]?, main: ReleaseID?, earlier: [ReleaseID] = [],
        stateFolders: [StateFolder], objects: StagedObjects
    ) throws(StoreError) {
        let held = HeldSettings(value: snapshot.values[HeldSettings.key])
        (self.objects, self.stateFolders, records) = (objects, stateFolders, snapshot.records)
        values = snapshot.values.applying(held?.edits ?? [])
        self.leaseIdentity = (held?.leaseIdentity ?? leaseIdentity).flatMap(LANIdentity.init(seed:))

        let listed = ReleaseList(snapshot.records).releases.first { $0.edition.release == main && !$0.isDraft }
        var current = listed
        if listed == nil, let main { current = try Self.unlisted(main, in: objects) }
        let saved = SiteReplication(saved: snapshot.records, main: current)
        let store = SettingsStore(.newKey, values: values, baseline: FileBaseline())
        links = SavedLinks(store, sites: saved) { $0.shares($1) }

        for var site in SavedSite.all(in: saved) where site.host != AppSite.restoredState {
            for id in earlier where site.host == nil {
                if let release = try Self.unlisted(id, in: objects) { site.others.append(release) }
            }
            try add(site)
        }
        try addWaitingState()
    }

    /// Returns the entry for a release that is on no list; nil for the page that comes with Bramble.
    private static func unlisted(_ id: ReleaseID, in objects: StagedObjects) throws(StoreError) -> PublishedRelease? {
        guard let manifest = try objects.completeManifest(of: id) else {
            return PublishedRelease(Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: id))
        }
        return PlaceholderSite.isEntireContent(of: manifest)
            ? nil : PublishedRelease(manifest, origin: "restored from a backup")
    }

    /// Adds a site without its incomplete releases. A node doesn't keep all older ones if its card is small.
    private mutating func add(_ listed: SavedSite) throws(StoreError) {
        var site = SavedSite(host: listed.host, current: nil, others: [])
        for release in listed.others where try objects.completeManifest(of: release.edition.release) != nil {
            site.others.append(release)
        }
        if let current = listed.current {
            guard try objects.completeManifest(of: current.edition.release) != nil else {
                return damagedSites.append(site.displayName)
            }
            site.current = current
        }
        if site.current != nil || !site.others.isEmpty { sites.append(site) }
    }

    /// Adds the state that was still waiting for a node after an earlier restore.
    private mutating func addWaitingState() throws(StoreError) {
        for state in records.restoredStates where !state.isInstalled {
            guard !stateFolders.contains(where: { $0.node == state.source }), let release = state.release,
                let manifest = try objects.completeManifest(of: release)
            else { continue }
            stateFolders += state.apps.compactMap { app in
                manifest.files[state.path(of: app)].map {
                    StateFolder(node: state.source, nodeName: state.name, app: app, object: $0.object, size: $0.size)
                }
            }
        }
    }

    /// The state of each node, sorted by name.
    var states: [RestoredState] {
        Dictionary(grouping: stateFolders, by: \.node).map { node, folders in
            RestoredState(
                source: node, name: folders[0].nodeName, apps: folders.map(\.app).sorted(),
                bytes: folders.reduce(0) { $0 + $1.size })
        }.sorted { ($0.name, $0.source) < ($1.name, $1.source) }
    }

    /// Returns the release that carries these states to the nodes.
    func manifest(of states: [RestoredState]) throws(ManifestError) -> Manifest {
        try Manifest(
            entries: states.flatMap { state in
                stateFolders.filter { $0.node == state.source && state.apps.contains($0.app) }.map {
                    Manifest.Entry(path: state.path(of: $0.app), object: $0.object, size: $0.size)
                }
            })
    }
}

extension SavedSite {
    /// What messages call the site.
    var displayName: String { host.map(AppSite.displayName) ?? "the main site" }

    /// Whether it is the program of an app or a tunnel.
    var isProgram: Bool { host.flatMap(AppSite.app) != nil }
    var isEngines: Bool { host.flatMap(AppSite.engines) != nil }
}
