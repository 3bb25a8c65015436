import ClusterState
import Publishing
import Releases
import Wire

@testable import Backups

/// A small cluster in memory, and the tar of its backup.
struct SampleBackup: BackupSource {
    static let node = NodeID(high: 0xABCD_EF01_0000_0000, low: 1)
    static let longPath = String(repeating: "grüße/", count: 30) + "a b\n=.txt"

    var index = BackupIndex(time: 1_800_000_000, program: "1.0", node: "oak")
    var manifests: [ReleaseID: Manifest] = [:]
    var objects: [ObjectID: [UInt8]] = [:]
    var stateBytes = (0..<3000).map { UInt8(truncatingIfNeeded: $0) }
    var stateEnd = AppStateEnd()
    var cluster: ClusterSnapshot

    /// Has a main site with two releases, a host with the same current release, and an app with a state folder.
    init() throws {
        var records = SharedRecords()
        for name in ["token 1", "drained 1", "from-the-future 1"] { _ = records.set(name, to: [1, 2], by: Self.node) }
        _ = records.set("token 1", to: nil, by: Self.node)
        let values = [
            SettingKey(["dns", "secret"]): "\"hush\"", SettingKey(["files", "provisional", "oak"]): "\"9\"",
        ]
        cluster = ClusterSnapshot(
            settings: SettingsStore(.firstFile, values: values, baseline: FileBaseline()), records: records,
            leaseIdentity: Array(1...16))
        let old = try add(["index.html": "one", "same": "same"])
        let new = try add(["index.html": "two", "same": "same", "twin": "same", "empty": "", Self.longPath: "long"])
        let program = try add([AppSite.archiveName: "program"])
        index.sites = [
            .init(host: nil, current: new.releaseID, releases: [new, old]),
            .init(host: HostName("blog.test"), current: new.releaseID, releases: [new]),
            .init(host: AppSite.host(of: "shop"), current: program.releaseID, releases: [program]),
        ]
        index.states = [.init(app: "shop", node: "oak", nodeID: Self.node, bytes: 3000)]
        var measured = index
        try BackupWriter.measure(&measured, in: self)
        index = measured
    }

    private mutating func add(_ files: [String: String]) throws -> BackupIndex.Release {
        for text in files.values { objects[ObjectID(hashing: Array(text.utf8))] = Array(text.utf8) }
        let manifest = try Manifest(
            entries: files.map {
                .init(path: $0, object: ObjectID(hashing: Array($1.utf8)), size: UInt64($1.utf8.count))
            })
        manifests[manifest.id] = manifest
        let edition = Edition(number: UInt64(manifests.count), publisher: Self.node, release: manifest.id)
        return BackupIndex.Release(PublishedRelease(edition))
    }

    func manifest(of release: ReleaseID) throws -> Manifest {
        guard let manifest = manifests[release] else { throw StoreError.releaseMissing(release) }
        return manifest
    }

    func read(_ object: ObjectID, to sink: Sink) async throws { try await sink((objects[object] ?? [])[...]) }

    func read(_ state: BackupIndex.AppState, to sink: Sink) async throws -> AppStateEnd {
        for start in stride(from: 0, to: stateBytes.count, by: 50_000) {
            try await sink(stateBytes[start...].prefix(50_000))
        }
        return stateEnd
    }

    func write() async throws -> (tar: [UInt8], summary: BackupSummary) {
        var (writer, tar) = (BackupWriter(index: index, source: self), [UInt8]())
        let summary = try await writer.write(cluster, settingsText: "") { tar += $0 }
        return (tar, summary)
    }
}

/// All that a reader hands out for a tar.
struct ReadBackup {
    var cluster: ClusterSnapshot?
    var manifests: [ReleaseID: Manifest] = [:]
    var completed: [ReleaseID] = []
    var objects: [ObjectID: [UInt8]] = [:]
    var objectCount = 0
    var states: [BackupIndex.AppState: [UInt8]] = [:]
    let summary: BackupSummary

    init(_ tar: [UInt8], chunkSize: Int = 4096) throws(BackupError) {
        var (reader, events) = (BackupReader(), [BackupReader.Event]())
        for start in stride(from: 0, to: tar.count, by: chunkSize) {
            events += try reader.read(tar[start...].prefix(chunkSize))
        }
        summary = try reader.finish()
        var data: [UInt8] = []
        var object: ObjectID?
        var state: BackupIndex.AppState?
        for event in events {
            switch event {
            case .index: break
            case .cluster(let snapshot): cluster = snapshot
            case .release(let manifest): manifests[manifest.id] = manifest
            case .releaseEnd(let id): completed.append(id)
            case .object(let id, _): (object, data, objectCount) = (id, [], objectCount + 1)
            case .appState(let next): (state, data) = (next, [])
            case .data(let bytes): data += bytes
            case .objectEnd: if let object { objects[object] = data }
            case .appStateEnd: if let state { states[state] = data }
            }
        }
    }
}

/// The files of a tar, to change them as a newer version or an attacker would.
struct TarEntries {
    var files: [(name: String, content: [UInt8])] = []

    init(_ tar: [UInt8]) throws {
        var (parser, rest) = (TarParser(), tar[...])
        while let piece = try parser.next(from: &rest) {
            switch piece {
            case .begin(let name, _): files.append((String(name.dropFirst(BackupFormat.root.count)), []))
            case .data(let bytes): files[files.count - 1].content += bytes
            case .end: break
            }
        }
    }

    /// Replaces text in the first file with this name.
    mutating func replace(_ text: String, with new: String, in name: String) {
        guard let index = files.firstIndex(where: { $0.name == name }) else { return }
        files[index].content = Array(
            String(decoding: files[index].content, as: UTF8.self).replacing(text, with: new).utf8)
    }

    /// Returns the tar. With `isSealed`, its last file is replaced by an end marker that matches.
    func tar(isSealed: Bool = true) throws -> [UInt8] {
        var (checksum, tar) = (BackupChecksum(), [UInt8]())
        for (number, file) in files.enumerated() {
            let content = isSealed && number == files.count - 1 ? try BackupFormat.encode(checksum.end) : file.content
            let (name, size) = (BackupFormat.root + file.name, UInt64(content.count))
            tar += TarHeader.encode(name: name, size: size, mode: 0o600, time: 0) + content
            tar += repeatElement(0, count: TarHeader.padding(after: size))
            checksum.update(content[...])
            _ = checksum.endEntry(name)
        }
        return tar + TarHeader.endOfArchive
    }
}
