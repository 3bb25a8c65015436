public import Releases

/// Where a ``BackupWriter`` gets the large parts of a backup.
public protocol BackupSource {
    /// Takes the next bytes.
    typealias Sink = (ArraySlice<UInt8>) async throws -> Void

    /// Returns a release's manifest.
    func manifest(of release: ReleaseID) throws -> Manifest
    /// Passes an object's bytes to `sink`.
    func read(_ object: ObjectID, to sink: Sink) async throws
    /// Passes the tar of a state folder to `sink`. Only throws what `sink` throws, or on cancellation: any other failure
    /// is the result's `problem`, and the backup goes on.
    func read(_ state: BackupIndex.AppState, to sink: Sink) async throws -> AppStateEnd
}

/// Writes the tar of a backup. It holds one manifest, one part of a state folder, and 16 bytes for each object.
public struct BackupWriter {
    /// An object's bytes don't match its hash or size.
    public struct CorruptObject: Error {
        /// The manifest's entry for it.
        public let entry: Manifest.Entry
    }

    private let index: BackupIndex
    private let source: any BackupSource
    private var checksum = BackupChecksum()
    private var writtenObjects = ObjectSet()
    private var output: [UInt8] = []

    private static let chunkBytes = 64 << 10

    /// Creates a writer for what `index` lists. Call ``measure(_:in:)`` on the index first.
    public init(index: BackupIndex, source: any BackupSource) { (self.index, self.source) = (index, source) }

    /// Sets the index's `storeBytes` and `objects` from the manifests of its releases.
    public static func measure(_ index: inout BackupIndex, in source: any BackupSource) throws {
        var objects = ObjectSet()
        index.storeBytes = 0
        for release in index.releaseIDs.sorted() {
            let manifest = try source.manifest(of: release)
            index.storeBytes += UInt64(manifest.encoded.count)
            for entry in manifest.entries where objects.insert(entry.object, size: entry.size) {
                index.storeBytes += entry.size
            }
            guard objects.count <= BackupFormat.maxObjects else {
                throw BackupError.failed(
                    "A backup can have \(BackupFormat.maxObjects) different files. Remove some old releases.")
            }
        }
        index.objects = objects.count
    }

    /// Writes the whole backup to `sink`. `settingsText` is only for people.
    public mutating func write(_ cluster: ClusterSnapshot, settingsText: String, to sink: BackupSource.Sink)
        async throws -> BackupSummary
    {
        try index.validate()
        try await add(BackupFormat.indexName, BackupFormat.encode(index), to: sink)
        try await add(BackupFormat.readmeName, Array(BackupReadme.text.utf8), to: sink)
        try await add(BackupFormat.settingsName, Array(settingsText.utf8), to: sink)
        try await add(BackupFormat.clusterName, cluster.encoded, to: sink)
        var remaining = index.releaseIDs
        for site in index.sites {
            guard let release = site.current.flatMap({ ReleaseID($0) }) else { continue }
            remaining.remove(release)
            try await add(release, filesIn: BackupFormat.folder(of: site), to: sink)
        }
        for release in remaining.sorted() { try await add(release, filesIn: nil, to: sink) }
        var stateEnds: [BackupIndex.AppState: AppStateEnd] = [:]
        for state in index.allStates { stateEnds[state] = try await add(state, to: sink) }
        let end = checksum.end
        try await add(BackupFormat.endName, BackupFormat.encode(end), to: sink)
        try await sink((output + TarHeader.endOfArchive)[...])
        return BackupSummary(index: index, stateEnds: stateEnds, checksum: end.sha256)
    }

    /// Adds a manifest, the release's files under their own names if there is a `folder`, and the objects that the
    /// backup still lacks.
    private mutating func add(_ release: ReleaseID, filesIn folder: String?, to sink: BackupSource.Sink) async throws {
        let manifest = try source.manifest(of: release)
        try await add(BackupFormat.releasesFolder + release.description, manifest.encoded, to: sink)
        if let folder {
            for entry in manifest.files {
                _ = writtenObjects.insert(entry.object, size: entry.size)
                try await add(entry, as: folder + entry.path, mode: 0o644, to: sink)
            }
        }
        for entry in manifest.entries where writtenObjects.insert(entry.object, size: entry.size) {
            try await add(entry, as: BackupFormat.objectsFolder + entry.object.description, mode: 0o600, to: sink)
        }
    }

    private mutating func add(_ entry: Manifest.Entry, as name: String, mode: UInt64, to sink: BackupSource.Sink)
        async throws
    {
        begin(name, size: entry.size, mode: mode)
        var size: UInt64 = 0
        let source = source
        try await source.read(entry.object) { bytes in
            size += UInt64(bytes.count)
            try await self.append(bytes, to: sink)
        }
        guard end(name, size: size) == entry.object, size == entry.size else { throw CorruptObject(entry: entry) }
        // An empty file has no bytes that would flush its header.
        try await append([], to: sink)
    }

    private mutating func add(_ state: BackupIndex.AppState, to sink: BackupSource.Sink) async throws -> AppStateEnd {
        let (folder, source) = (BackupFormat.folder(of: state), source)
        var (part, number) = ([UInt8](), 0)
        let result = try await source.read(state) { bytes in
            part += bytes
            guard part.count >= BackupFormat.statePartBytes else { return }
            try await self.add(folder + BackupFormat.partName(number), part, to: sink)
            part.removeAll(keepingCapacity: true)
            number += 1
        }
        if !part.isEmpty { try await add(folder + BackupFormat.partName(number), part, to: sink) }
        try await add(folder + BackupFormat.endName, BackupFormat.encode(result), to: sink)
        return result
    }

    private mutating func add(_ name: String, _ content: [UInt8], to sink: BackupSource.Sink) async throws {
        begin(name, size: UInt64(content.count), mode: 0o600)
        for start in stride(from: 0, to: content.count, by: Self.chunkBytes) {
            try await append(content[start...].prefix(Self.chunkBytes), to: sink)
        }
        _ = end(name, size: UInt64(content.count))
    }

    private mutating func begin(_ name: String, size: UInt64, mode: UInt64) {
        output += TarHeader.encode(name: BackupFormat.root + name, size: size, mode: mode, time: index.time)
    }

    private mutating func append(_ bytes: ArraySlice<UInt8>, to sink: BackupSource.Sink) async throws {
        checksum.update(bytes)
        output += bytes
        guard output.count >= Self.chunkBytes else { return }
        try await sink(output[...])
        output.removeAll(keepingCapacity: true)
    }

    private mutating func end(_ name: String, size: UInt64) -> ObjectID? {
        output += repeatElement(0, count: TarHeader.padding(after: size))
        return checksum.endEntry(BackupFormat.root + name)
    }
}
