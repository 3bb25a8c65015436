internal import Archives
internal import Backups
internal import ClusterState
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Reads the plain tar of a data folder, of any version since commit 6b67471, into the store. Blocks.
struct DataFolderStager {
    private let stager: ObjectStager
    /// The small files by their paths.
    private var files: [[String]: [UInt8]] = [:]
    private var fileBytes: UInt64 = 0
    /// The tar of each folder that may be an app's state, in the order of the input.
    private var folders: [(path: [String], object: ObjectID, size: UInt64)] = []

    /// The max size of all small files, and the max number of them and of the apps' folders.
    private static let maxFileBytes: UInt64 = 16 << 20
    private static let maxCount = 1000
    /// The node's name if `bramble.toml` has none. The host name isn't in the tar.
    private static let defaultNodeName = "old-pi"

    init(_ stager: ObjectStager) { self.stager = stager }

    /// Reads the whole tar.
    mutating func read(_ tar: TarSplitter) throws -> SavedCluster {
        while let entry = try tar.next() {
            guard entry.path != [BackupFormat.name, "index.json"] else {
                throw RestoreFailure(
                    .notABackup, "This is a backup that was decrypted. Use the encrypted file, which ends in .age.")
            }
            switch (DataFolderEntry(entry.path), entry.fileSize) {
            case (.object(let id)?, let size?):
                // A damaged file gets another ID, so its releases count as incomplete.
                if try stager.keep(id, size: size) { continue }
                try tar.copyContent { try stager.write($0) }
                try stager.finishObject()
            case (.file?, let size?):
                // A site may have large files with these names.
                guard size <= Self.maxFileBytes / 4 else { continue }
                fileBytes += size
                var bytes: [UInt8] = []
                try tar.copyContent { bytes += $0 }
                files[entry.path] = bytes
            case (.app(_, let depth)?, _) where entry.isFolder || entry.path.count > depth:
                let path = Array(entry.path.prefix(depth))
                guard !folders.contains(where: { $0.path == path }) else {
                    throw RestoreFailure.damagedTar("the files of the app \(path[depth - 1]) aren't in one piece")
                }
                try tar.copyFolder(depth: depth) { try stager.write($0) }
                let (object, size) = try stager.finishObject()
                folders.append((path, object, size))
            default: continue
            }
            guard fileBytes <= Self.maxFileBytes, files.count + folders.count <= Self.maxCount else {
                throw RestoreFailure(.notABackup, "This tar has too much besides Bramble's data folder.")
            }
        }
        return try cluster(try stager.commit())
    }

    private mutating func cluster(_ objects: StagedObjects) throws -> SavedCluster {
        let roots = files.keys.filter { [["store", "format"], ["store", "format.copy"]].contains($0.suffix(2)) }.map {
            Array($0.dropLast(2))
        }
        guard let root = roots.min(by: Self.isBefore) else {
            throw RestoreFailure(.notABackup, "This tar has no data folder of Bramble, such as var/lib/bramble.")
        }
        let archive = Dictionary(files.map { ((["."] + $0.key).joined(separator: "/"), $0.value) }) { $1 }
        for kind in [StateFileKind.settings, .shared, .identity, .lease, .configuration, .storeFormat] {
            let path = root + kind.rawValue.split(separator: "/").map(String.init)
            do { files[path] = try kind.read(from: archive, in: (["."] + root).joined(separator: "/")) } catch {
                // An empty file is refused below. A missing one would look like that of an earlier version.
                files[path] = kind == .configuration ? nil : []
            }
        }
        guard files[root + ["store", "format"]] == Array("bramble-store 1\n".utf8) else {
            throw RestoreFailure(.refused, "A newer version of Bramble made this data folder. Update Bramble.")
        }
        let shared = files[root + ["shared"]]
        guard shared.map(SiteReplication.isIntact) != false, files[root + ["recovering"]] == nil else {
            throw RestoreFailure.damagedTar("the file `shared`, with the list of releases, can't be read")
        }
        let file = configurationFile(in: root)
        let snapshot = ClusterSnapshot(
            settings: try settings(in: root, file: file), records: SiteReplication.records(in: shared))
        let history = lines(of: root + ["store", "active"]).compactMap { ReleaseID($0) }
        var cluster = try SavedCluster(
            snapshot, leaseIdentity: text(of: root + ["lease"]).flatMap(LeaseRecord.init(text:))?.identity.seed,
            main: SiteReplication.servedRelease(from: shared, active: history.first) ?? history.first,
            earlier: shared == nil ? Array(history.dropFirst().prefix(ReleaseList.maxUnnumbered)) : [],
            stateFolders: stateFolders(besides: root, name: file?.configuration?.node.name), objects: objects)
        if let site = cluster.damagedSites.first { throw RestoreFailure.damagedTar("it lacks a file of \(site)") }
        let local = file.map(SettingsRestore.nodeSettings) ?? []
        if !local.isEmpty {
            cluster.notes.append(
                "These lines of the old bramble.toml describe one machine, and aren't restored: "
                    + "\(local.joined(separator: ", ")). Copy those that you need, with the files that they name.")
        }
        if file == nil { cluster.notes.append("The tar has no bramble.toml.") }
        return cluster
    }

    /// Returns the file that the old node would start with: its `bramble.toml`, or else the last valid one.
    private func configurationFile(in root: [String]) -> Configuration.LoadResult? {
        let stated = files.keys.filter { path in
            path.last == "bramble.toml" && !["site", "apps"].contains { path.starts(with: root + [$0]) }
        }
        let parsed = (stated.sorted(by: Self.isBefore) + [root + ["bramble.toml.last"]]).compactMap(text).map {
            Configuration.parse($0, file: "bramble.toml", hostName: Self.defaultNodeName)
        }
        // Of the card's file and the package's, the one that the node has read.
        let last = text(of: root + ["bramble.toml.last"])
        let valid = parsed.filter { !$0.isRejected }
        return (stated.count > 1 ? valid.first { $0.text == last } : nil) ?? valid.first ?? parsed.first
    }

    /// Without its settings, a site would be restored without its private pages.
    private func settings(in root: [String], file: Configuration.LoadResult?) throws(RestoreFailure) -> SettingsStore {
        if let bytes = files[root + ["settings"]] {
            guard let store = try? SettingsStore(decoding: bytes), !store.isDamaged else {
                throw .damagedTar("the file `settings`, with the private pages, can't be read")
            }
            return store
        }
        if let problem = file?.problems.first(where: { $0.severity != .warning }) {
            throw RestoreFailure(.damaged, "The settings in the tar have a mistake. \(problem)")
        }
        guard file != nil || files[root + ["shared"]] == nil else {
            throw RestoreFailure(.damaged, "The tar lacks bramble.toml, which says what is private. Make it again.")
        }
        return SettingsStore(.firstFile, values: file?.nonDefaultClusterValues ?? [:], baseline: FileBaseline())
    }

    private func stateFolders(besides root: [String], name: String?) -> [SavedCluster.StateFolder] {
        let identity = lines(of: root + ["identity"]).lazy.compactMap { NodeID($0.trimmingPrefix("node ")) }
        var seen: Set<String> = []
        return folders.compactMap { path, object, size in
            guard let app = path.last, path != root + ["apps", app], seen.insert(app).inserted else { return nil }
            return SavedCluster.StateFolder(
                node: identity.first ?? NodeID(high: 0, low: 0), nodeName: name ?? Self.defaultNodeName, app: app,
                object: object, size: size)
        }
    }

    private func text(of path: [String]) -> String? { files[path].map { String(decoding: $0, as: UTF8.self) } }

    private func lines(of path: [String]) -> [Substring] { text(of: path)?.split(separator: "\n") ?? [] }

    private static func isBefore(_ left: [String], _ right: [String]) -> Bool {
        left.count == right.count ? left.lexicographicallyPrecedes(right) : left.count < right.count
    }
}
