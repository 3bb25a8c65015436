internal import Homes
public import Releases
internal import Synchronization

/// Answers other homes' requests for the manifests and objects of shared releases. Drafts and all other releases in the
/// store stay unavailable.
public final class ObjectServer: Sendable {
    private struct State {
        var shared = Set<ReleaseID>()
        /// The manifests in use, the latest last.
        var manifests: [Manifest] = []
        var delta: (release: ReleaseID, base: ReleaseID, bytes: [UInt8])?
    }

    private let store: ObjectStore
    private let state = Mutex(State())

    private static let maxCachedManifests = 4

    /// Creates a server that shares nothing yet.
    public init(_ store: ObjectStore) { self.store = store }

    /// Sets the releases that other homes may fetch, and that a delta may start from.
    public func share(_ releases: Set<ReleaseID>) {
        state.withLock { state in
            if state.shared != releases { state = State(shared: releases) }
        }
    }

    func response(to request: ObjectMessage.Request) async -> ObjectMessage.Response {
        let response = try? await DiskThreads.run { [self] () throws(StoreError) in
            switch request {
            case .manifest(let release, let base, let offset): return try manifestPart(release, base: base, at: offset)
            case .pieces(let release, let pieces): return try read(pieces, of: release)
            }
        }
        return response ?? .unavailable
    }

    private func manifest(_ release: ReleaseID) throws(StoreError) -> Manifest {
        let (isShared, cached) = state.withLock {
            ($0.shared.contains(release), $0.manifests.first { $0.id == release })
        }
        guard isShared else { throw .releaseMissing(release) }
        if let cached { return cached }
        let manifest = try store.manifest(release)
        state.withLock { $0.manifests = $0.manifests.suffix(Self.maxCachedManifests - 1) + [manifest] }
        return manifest
    }

    private func manifestPart(_ release: ReleaseID, base: ReleaseID?, at offset: Int) throws(StoreError)
        -> ObjectMessage.Response
    {
        let manifest = try manifest(release)
        let bytes = if let base { try delta(from: base, to: manifest) } else { manifest.encoded }
        return .data(Array(bytes.dropFirst(offset).prefix(ObjectMessage.manifestPartSize)), total: bytes.count)
    }

    private func delta(from base: ReleaseID, to manifest: Manifest) throws(StoreError) -> [UInt8] {
        let (isAllowed, cached) = state.withLock { ($0.shared.contains(base), $0.delta) }
        guard isAllowed else { throw .releaseMissing(base) }
        if let cached, cached.release == manifest.id, cached.base == base { return cached.bytes }
        let bytes = ManifestDelta(from: try store.manifest(base), to: manifest).bytes
        state.withLock { $0.delta = (manifest.id, base, bytes) }
        return bytes
    }

    private func read(_ pieces: [ObjectPiece], of release: ReleaseID) throws(StoreError) -> ObjectMessage.Response {
        let entries = try manifest(release).entries
        var (bytes, start) = ([UInt8](repeating: 0, count: pieces.reduce(0) { $0 + $1.count }), 0)
        for piece in pieces {
            guard entries.indices.contains(piece.position) else { return .unavailable }
            let entry = entries[piece.position]
            let result = try bytes.withUnsafeMutableBufferPointer { buffer throws(StoreError) in
                let part = UnsafeMutableRawBufferPointer(buffer)[start..<(start + piece.count)]
                return try store.read(
                    entry.object, size: entry.size, at: piece.offset,
                    into: UnsafeMutableRawBufferPointer(rebasing: part))
            }
            guard result == .success else { return .unavailable }
            start += piece.count
        }
        return .data(bytes, total: bytes.count)
    }
}
