internal import Backups
internal import FeatureKit
internal import LinuxPlatform
internal import Releases
internal import Wire

/// Decrypts and verifies a backup, and puts its files into the store. Blocks.
struct BackupStager {
    private let stager: ObjectStager
    private let store: ObjectStore
    private var snapshot: ClusterSnapshot?
    private var state: BackupIndex.AppState?
    private var stateFolders: [SavedCluster.StateFolder] = []
    private var dumps: [SharedDataKind: [String: ObjectID]] = [:]
    /// Whether the store has the current object already.
    private var isKnown = false

    /// The space that stays free, so that the node can still save its own files.
    private static let reserve: UInt64 = 2 << 20

    init(_ stager: ObjectStager, store: ObjectStore) { (self.stager, self.store) = (stager, store) }

    /// Reads the whole file from `next`, which returns nil at its end.
    mutating func read(with key: RecoveryKey, from next: () async throws -> [UInt8]?) async throws -> SavedCluster {
        let decoder = try BackupDecoder(key: key)
        while let bytes = try await next() {
            for event in try decoder.read(bytes[...]) { try handle(event) }
        }
        let (events, summary) = try decoder.finish()
        for event in events { try handle(event) }
        guard let snapshot else { throw BackupError.notABackup }
        var cluster = try SavedCluster(
            snapshot, leaseIdentity: snapshot.leaseIdentity,
            main: summary.index.sites.first { $0.host == nil }?.current.flatMap { ReleaseID($0) },
            stateFolders: stateFolders, objects: try stager.commit())
        (cluster.index, cluster.dumps) = (summary.index, dumps)
        cluster.notes =
            summary.missing + summary.warnings
            + summary.index.optedOut.map { "The backup has no state of the app \($0), as its settings say." }
        return cluster
    }

    private mutating func handle(_ event: BackupReader.Event) throws {
        switch event {
        case .index, .releaseEnd: break
        case .cluster(let snapshot): self.snapshot = snapshot
        case .release(let manifest):
            try stager.write(manifest.encoded[...])
            try stager.finishObject()
        case .object(let id, let size):
            isKnown = try stager.keep(id, size: size)
            if !isKnown { try requireSpace(size) }
        case .objectEnd: if !isKnown { try stager.finishObject() }
        case .appState(let state):
            (self.state, isKnown) = (state, false)
            try requireSpace(state.bytes)
        case .appStateEnd(let end):
            let (object, size) = try stager.finishObject()
            guard end.problem == nil, let state, let node = NodeID(state.nodeID) else { return }
            if let kind = state.sharedKind { return dumps[kind, default: [:]][state.app] = object }
            stateFolders.append(.init(node: node, nodeName: state.node, app: state.app, object: object, size: size))
        case .data(let bytes): if !isKnown { try stager.write(bytes) }
        }
    }

    private func requireSpace(_ size: UInt64) throws(RestoreFailure) {
        if let free = Directory.freeBytes(in: store.path), free < size + Self.reserve { throw .noSpace(needed: nil) }
    }
}
