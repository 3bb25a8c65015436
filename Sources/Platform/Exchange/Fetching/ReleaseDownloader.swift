internal import Logging
internal import NIOCore
internal import Publishing
internal import Releases
internal import Synchronization
internal import Wire

/// The limits for fetching a release.
struct FetchSettings: Sendable {
    var plan = FetchPlan.Settings()
    /// The maximum number of sources used at once, so that a new node doesn't load every peer of a large cluster.
    var maxSources = 6
    /// The number of objects or bytes after which received data is made durable. A power cut loses at most this much.
    var maxUncommitted = (objects: 4096, bytes: 128 << 20 as UInt64)
}

/// Downloads a release's manifest and its missing objects from peers into the store.
struct ReleaseDownloader: Sendable {
    let pool: ExchangeConnectionPool
    let store: ObjectStore
    let arrivals: ArrivalNotifier
    let logger: Logger
    let settings: FetchSettings

    /// Implements `Exchange.fetch`, which describes the parameters.
    func fetch(
        _ release: ReleaseID, localNode: NodeID, from sources: [Peer], with receivers: [Peer], known: [ReleaseID],
        maxBytes: UInt64, progress: @escaping @Sendable (FetchProgress) -> Void
    ) async throws(FetchError) -> Manifest {
        let manifest = try await fetchManifest(of: release, from: sources, known: known)
        let transfer = try await runOnDiskThread { [store] in try store.startTransfer(of: manifest, maxBytes: maxBytes)
        }
        var failure: FetchError?
        do throws(FetchError) {
            if !transfer.missing.isEmpty {
                let sources = sources.prefix(settings.maxSources)
                var plan = FetchPlan(
                    missing: transfer.missing, localNode: localNode, sources: sources.map(\.node),
                    receivers: receivers.map(\.node), settings: settings.plan, at: .now)
                // Resume interrupted large objects by skipping the chunks that are already on disk.
                for (index, chunk) in plan.chunks.enumerated() where !chunk.isWholeObject {
                    let isOnDisk = transfer.hasPart(of: chunk.object, at: chunk.offset, count: UInt64(chunk.count))
                    if isOnDisk { _ = plan.markReceived(index) }
                }
                try await ChunkTransfer(self, transfer, plan, progress: progress).run(with: sources + receivers)
            }
            try await runOnDiskThread { try transfer.complete() }
        } catch {
            failure = error
        }
        // After a store error such as a full disk, free space matters more than the partial download.
        let keepsObjects = if case .store = failure { false } else { true }
        try? await runOnDiskThread { transfer.close(keepingObjects: keepsObjects) }
        arrivals.notify()
        if let failure { throw failure }
        return manifest
    }

    private func fetchManifest(
        of release: ReleaseID, from sources: [Peer], known: [ReleaseID]
    ) async throws(FetchError) -> Manifest {
        if let manifest = try await runOnDiskThread({ [store] in try? store.manifest(release) }) { return manifest }
        var isAbsent = false
        for source in sources {
            if Task.isCancelled { throw .cancelled }
            do {
                if let manifest = try await fetchManifest(of: release, from: source.address, known: known) {
                    return manifest
                }
                isAbsent = true
            } catch {
                logFailure(source, error)
            }
        }
        throw Task.isCancelled ? .cancelled : isAbsent ? .missing(release) : .unreachable
    }

    /// Fetches a manifest from one source; nil if the source does not have it.
    func fetchManifest(
        of release: ReleaseID, from source: Wire.SocketAddress, known: [ReleaseID]
    ) async throws -> Manifest? {
        var connection = try await pool.checkOut(to: source)
        do {
            let manifest = try await connection.fetchManifest(of: release, known: known, store: store)
            pool.checkIn(connection)
            return manifest
        } catch {
            connection.stream.close()
            // A corrupt local manifest breaks the diff, so retry with a request for the full manifest.
            guard case StreamError.malformed = error, !known.isEmpty else { throw error }
            return try await self.fetchManifest(of: release, from: source, known: [])
        }
    }

    func logFailure(_ peer: Peer, _ error: any Error) {
        logger.debug(
            "A node didn't send what this one asked for.",
            metadata: ["node": "\(peer.node.short)", "at": "\(peer.address)", "reason": "\(error)"])
    }

    func logCorruptObject(_ object: ObjectID, _ peer: Peer) {
        logger.warning(
            "A node sent a damaged file, so another one is asked for it. If this happens again, check that node's disk.",
            metadata: ["node": "\(peer.node.short)", "at": "\(peer.address)", "object": "\(object)"])
    }

    /// Runs blocking store work on the disk thread pool, and converts its error.
    private func runOnDiskThread<Value: Sendable>(
        _ work: @escaping @Sendable () throws -> Value
    ) async throws(FetchError) -> Value {
        do { return try await DiskQueues.run(work) } catch {
            throw (error as? StoreError).map { .store($0) } ?? .cancelled
        }
    }
}

extension Instant {
    /// The monotonic clock's time.
    static var now: Instant { Instant(nanoseconds: Int64(NIODeadline.now().uptimeNanoseconds)) }
}
