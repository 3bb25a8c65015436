public import Releases

/// Parses and verifies the tar of a backup, which may be hostile, as its bytes arrive.
///
/// Events come in the order of ``Event``'s cases. Nothing may take effect before ``finish()`` has returned, because
/// only the end marker proves that the backup is complete. After an error, discard the reader.
public struct BackupReader {
    /// A part of the backup.
    public enum Event: Sendable {
        /// The validated index, always first.
        case index(BackupIndex)
        /// The settings and records, always second.
        case cluster(ClusterSnapshot)
        /// A release of the index begins. Its objects follow, except those that came with an earlier release.
        case release(Manifest)
        /// An object begins, and `data` follows. Each comes once, and their sum stays within the index's `storeBytes`.
        case object(ObjectID, size: UInt64)
        /// The object's bytes match its hash.
        case objectEnd
        /// All objects of the release have come.
        case releaseEnd(ReleaseID)
        /// A state folder begins, and its tar follows as `data`.
        case appState(BackupIndex.AppState)
        /// The state folder has ended. If there is a `problem`, discard its data.
        case appStateEnd(AppStateEnd)
        /// The next bytes of the current object or state folder.
        case data(ArraySlice<UInt8>)
    }

    /// What the current entry is.
    private enum Entry {
        case index, cluster, stateEnd, end, statePart, ignored
        case manifest(ReleaseID)
        case object(ObjectID, isNew: Bool)
    }

    private var tar = TarParser()
    private var checksum = BackupChecksum()
    private var (name, entry) = ("", Entry.ignored)
    /// The content of an entry that is parsed as a whole.
    private var content: [UInt8] = []
    private var events: [Event] = []
    private var index: BackupIndex?
    private var hasCluster = false
    private var releases = ReleaseTracker()
    private var statesByFolder: [String: BackupIndex.AppState] = [:]
    private var openState: (state: BackupIndex.AppState, parts: Int)?
    private var stateEnds: [BackupIndex.AppState: AppStateEnd] = [:]
    private var summary: BackupSummary?

    /// Creates a reader at the start of a tar.
    public init() {}

    /// Takes the next bytes, and returns what they complete.
    public mutating func read(_ bytes: ArraySlice<UInt8>) throws(BackupError) -> [Event] {
        var rest = bytes
        do throws(BackupError) {
            while let piece = try tar.next(from: &rest) {
                switch piece {
                case .begin(let name, let size): try begin(name, size: size)
                case .data(let bytes): append(bytes)
                case .end: try endEntry()
                }
            }
        } catch {
            throw name.isEmpty ? .notABackup : error
        }
        defer { events = [] }
        return events
    }

    /// Ends the input. Throws unless the backup was complete.
    public func finish() throws(BackupError) -> BackupSummary {
        guard let summary, tar.isAtEnd else { throw .truncated }
        return summary
    }

    private mutating func begin(_ path: String, size: UInt64) throws(BackupError) {
        guard summary == nil else { throw .damaged("it goes on after its end") }
        guard index != nil || path == BackupFormat.root + BackupFormat.indexName else { throw .notABackup }
        name = path
        entry =
            try path.removingPrefix(BackupFormat.root).map { (name) throws(BackupError) in
                try classify(name, size: size)
            } ?? .ignored
        let limit: Int? =
            switch entry {
            case .index, .stateEnd, .end: BackupFormat.maxIndexBytes
            case .cluster: BackupFormat.maxClusterBytes
            case .manifest: Manifest.maximumEncodedBytes
            case .object, .statePart, .ignored: nil
            }
        guard let limit else { return }
        guard size <= limit else { throw .damaged("one of its lists is too long") }
        content.reserveCapacity(Int(size))
    }

    private mutating func classify(_ name: String, size: UInt64) throws(BackupError) -> Entry {
        let outOfOrder = BackupError.damaged("its entries are out of order")
        if name == BackupFormat.indexName || name == BackupFormat.clusterName {
            let isIndex = name == BackupFormat.indexName
            guard isIndex ? index == nil : !hasCluster else { throw outOfOrder }
            return isIndex ? .index : .cluster
        }
        if let id = name.removingPrefix(BackupFormat.releasesFolder).flatMap({ ReleaseID($0) }) {
            guard hasCluster, openState == nil, stateEnds.isEmpty else { throw outOfOrder }
            try endRelease()
            return .manifest(id)
        }
        if let id = try releases.object(named: name) {
            let isNew = try releases.add(id, size: size)
            if isNew { events.append(.object(id, size: size)) }
            return .object(id, isNew: isNew)
        }
        if name == BackupFormat.endName {
            try endRelease()
            return .end
        }
        let folder = String(
            decoding: name.utf8.dropLast(name.utf8.reversed().prefix { $0 != 0x2F }.count), as: UTF8.self)
        guard let state = statesByFolder[folder], name.hasSuffix(".part") || name == folder + BackupFormat.endName
        else { return .ignored }
        try endRelease()
        if openState == nil, stateEnds[state] == nil {
            openState = (state, 0)
            events.append(.appState(state))
        }
        guard hasCluster, let (open, parts) = openState, open == state else { throw outOfOrder }
        if name == folder + BackupFormat.endName { return .stateEnd }
        guard name == folder + BackupFormat.partName(parts) else { throw outOfOrder }
        openState = (state, parts + 1)
        return .statePart
    }

    private mutating func endRelease() throws(BackupError) {
        if let id = try releases.end() { events.append(.releaseEnd(id)) }
    }

    private mutating func append(_ bytes: ArraySlice<UInt8>) {
        checksum.update(bytes)
        switch entry {
        case .index, .cluster, .stateEnd, .end, .manifest: content += bytes
        case .statePart, .object(_, isNew: true): events.append(.data(bytes))
        case .object, .ignored: break
        }
    }

    private mutating func endEntry() throws(BackupError) {
        let (expectedEnd, bytes) = (isEndMarker ? checksum.end : nil, content)
        let hash = checksum.endEntry(name)
        content = []
        switch entry {
        case .index: try readIndex(bytes)
        case .cluster:
            events.append(.cluster(try ClusterSnapshot(decoding: bytes)))
            hasCluster = true
        case .manifest(let id):
            if let manifest = try releases.begin(id, text: bytes) { events.append(.release(manifest)) }
        case .object(let id, let isNew):
            guard hash == id else { throw .damaged("a file doesn't match its checksum") }
            if isNew { events.append(.objectEnd) }
        case .stateEnd:
            let end = try BackupFormat.decode(AppStateEnd.self, from: bytes, name: "note on an app's state")
            guard (end.problem?.utf8.count ?? 0) <= 2000 else { throw .damaged("a note on an app's state is too long") }
            if let openState { stateEnds[openState.state] = end }
            openState = nil
            events.append(.appStateEnd(end))
        case .end:
            let end = try BackupFormat.decode(BackupEnd.self, from: bytes, name: BackupFormat.endName)
            guard end == expectedEnd else { throw .damaged("it doesn't match its checksum") }
            guard let index, hasCluster, releases.isComplete, stateEnds.count == index.allStates.count else {
                throw .damaged("it lacks something that its index lists")
            }
            summary = BackupSummary(index: index, stateEnds: stateEnds, checksum: end.sha256)
        case .statePart, .ignored: break
        }
    }

    private var isEndMarker: Bool { if case .end = entry { true } else { false } }

    private mutating func readIndex(_ bytes: [UInt8]) throws(BackupError) {
        struct Header: Decodable {
            let format: String
            let version: Int
        }
        let header = try BackupFormat.decode(Header.self, from: bytes, name: BackupFormat.indexName)
        guard header.format == BackupFormat.name else { throw .notABackup }
        guard header.version <= BackupFormat.version else { throw .newerFormat }
        let index = try BackupFormat.decode(BackupIndex.self, from: bytes, name: BackupFormat.indexName)
        try index.validate()
        for state in index.allStates { statesByFolder[BackupFormat.folder(of: state)] = state }
        (self.index, releases) = (index, ReleaseTracker(index))
        events.append(.index(index))
    }
}

extension String {
    /// Returns the rest after a prefix; nil without it. Compares bytes, because a name may go on with a combining mark.
    func removingPrefix(_ prefix: String) -> String? {
        utf8.starts(with: prefix.utf8) ? String(decoding: utf8.dropFirst(prefix.utf8.count), as: UTF8.self) : nil
    }
}
