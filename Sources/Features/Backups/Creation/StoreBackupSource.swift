internal import Backups
internal import FeatureKit
internal import Glibc
internal import Releases

/// Gives a backup its releases from this node's store, and the state folders from all nodes. Blocks on the disk.
struct StoreBackupSource: BackupSource {
    /// An object is gone, or the disk can't read it.
    struct UnreadableObject: Error { let id: ObjectID }

    let store: ObjectStore
    let states: AppStateCollector
    let jobs: [any Job]

    private static let chunkSize: UInt64 = 64 << 10

    func manifest(of release: ReleaseID) throws -> Manifest {
        try Task.checkCancellation()
        return try store.manifest(release)
    }

    func read(_ id: ObjectID, to sink: Sink) async throws {
        guard let (file, size) = open(id) else { throw UnreadableObject(id: id) }
        defer { close(file) }
        var buffer = [UInt8](repeating: 0, count: Int(min(size + 1, Self.chunkSize)))
        while true {
            let count = Glibc.read(file, &buffer, buffer.count)
            if count == 0 { return }
            guard count > 0 else { throw UnreadableObject(id: id) }
            try await sink(buffer[..<count])
        }
    }

    func read(_ state: BackupIndex.AppState, to sink: Sink) async throws -> AppStateEnd {
        guard let data = state.sharedKind.flatMap(jobs.sharedData) else {
            return try await states.read(state, to: sink)
        }
        return AppStateEnd(problem: try await data.dump(of: state.app, to: sink))
    }

    private func open(_ id: ObjectID) -> (descriptor: Int32, size: UInt64)? {
        do {
            let object = try store.open(id)
            let size = object.size
            return (object.takeDescriptor(), size)
        } catch {
            return nil
        }
    }
}

extension BackupIndex.AppState {
    /// Nil for the state folder of one node.
    var sharedKind: SharedDataKind? { isDatabase ? .database : isFolder ? .folder : nil }
}
