internal import NIOCore
internal import Publishing
internal import Releases
internal import Synchronization
internal import Wire

/// Downloads the missing chunks of one release from all peers concurrently, as a `FetchPlan` directs.
final class ChunkTransfer: Sendable {
    private enum Outcome: Sendable {
        /// The transfer is complete, or an object is unavailable.
        case finished
        /// This peer was dropped, or its task was cancelled.
        case peerDropped
        /// This node's disk failed.
        case diskFailed(StoreError)
    }

    /// The minimum, initial and maximum bytes per request. Requests aim at half a second, so work shifts quickly to
    /// fast peers.
    private static let requestBytes = (min: 64 << 10 as UInt64, initial: 1 << 20 as UInt64, max: 16 << 20 as UInt64)
    /// How long a peer may hold a request for chunks that it is still downloading itself.
    private static let maxRelayWait = TimeAmount.seconds(1)
    /// How often to poll the plan while there is nothing to request.
    private static let pollInterval = Duration.milliseconds(20)
    /// The delay before the next request to a peer that delivered nothing.
    private static let retryDelay = Duration.milliseconds(100)
    /// The number of consecutive failed requests after which a peer is dropped.
    private static let maxFailures = 3
    /// How long a peer may deliver nothing once no peer with the complete release is left.
    private static let relayOnlyTimeout: Duration = .seconds(5)

    private let downloader: ReleaseDownloader
    private let transfer: ReleaseTransfer
    private let plan: Mutex<FetchPlan>
    private let progress: @Sendable (FetchProgress) -> Void

    init(
        _ downloader: ReleaseDownloader, _ transfer: ReleaseTransfer, _ plan: FetchPlan,
        progress: @escaping @Sendable (FetchProgress) -> Void
    ) {
        self.downloader = downloader
        self.transfer = transfer
        self.plan = Mutex(plan)
        self.progress = progress
    }

    /// Runs the transfer, and returns when all objects have arrived.
    func run(with peers: [Peer]) async throws(FetchError) {
        reportProgress()
        let error = await withTaskGroup(of: Outcome.self) { group in
            for peer in peers { group.addTask { await self.fetch(from: peer) } }
            var error: StoreError?
            for await outcome in group {
                if case .peerDropped = outcome { continue }
                if case .diskFailed(let failure) = outcome { error = error ?? failure }
                group.cancelAll()
            }
            return error
        }
        if let error { throw .store(error) }
        let (isComplete, unavailableObject) = plan.withLock { ($0.isComplete, $0.unavailableObject) }
        if isComplete { return }
        throw Task.isCancelled ? .cancelled : unavailableObject.map { .damaged($0) } ?? .unreachable
    }

    private func reportProgress() {
        progress(plan.withLock { FetchProgress(missingBytes: $0.missingBytes, missingFiles: $0.missingObjects) })
    }

    /// Requests chunks from one peer until the transfer ends or the peer is dropped.
    private func fetch(from peer: Peer) async -> Outcome {
        var (failures, budget, lastSuccess) = (0, Self.requestBytes.initial, Instant.now)
        while !Task.isCancelled {
            let start = Instant.now
            let (isFinished, hasSources, indices) = plan.withLock { plan in
                let isFinished = plan.isComplete || plan.unavailableObject != nil
                return (
                    isFinished, plan.hasSources,
                    isFinished ? [] : plan.startRequest(to: peer.node, budget: budget, at: start)
                )
            }
            if isFinished { return .finished }
            var received = 0
            if !indices.isEmpty {
                do {
                    received = try await requestChunks(peer, at: indices)
                } catch let error as StoreError {
                    return .diskFailed(error)
                } catch {
                    downloader.logFailure(peer, error)
                    failures += 1
                }
                plan.withLock { $0.finishRequest(peer.node) }
                reportProgress()
            }
            if received > 0 {
                (failures, lastSuccess) = (0, .now)
                budget = Self.nextBudget(after: budget, elapsed: start.duration(to: lastSuccess))
                continue
            }
            let hasTimedOut = !hasSources && lastSuccess.duration(to: .now) > Self.relayOnlyTimeout
            if failures >= Self.maxFailures || hasTimedOut {
                plan.withLock { $0.removePeer(peer.node) }
                return .peerDropped
            }
            try? await Task.sleep(for: indices.isEmpty ? Self.pollInterval : Self.retryDelay)
        }
        return .peerDropped
    }

    /// Returns the next request's size in bytes: doubled after a fast request, halved after a slow one.
    private static func nextBudget(after budget: UInt64, elapsed: Duration) -> UInt64 {
        if elapsed < .milliseconds(250) { return min(budget * 2, requestBytes.max) }
        return elapsed > .seconds(1) ? max(budget / 2, requestBytes.min) : budget
    }

    /// Sends one chunk request and reads its responses. Returns the number of chunks received.
    private func requestChunks(_ peer: Peer, at indices: [Int]) async throws -> Int {
        let chunks = plan.withLock { plan in indices.map { plan.chunks[$0] } }
        var connection = try await downloader.pool.checkOut(to: peer.address)
        var received = 0
        do {
            try await connection.sendRequest(for: chunks, maxWait: Self.maxRelayWait)
            for _ in chunks {
                let (index, isPresent) = try await connection.readChunkHeader(of: chunks)
                plan.withLock { $0.recordActivity(from: peer.node, at: .now) }
                if isPresent {
                    if try await receive(chunks[index], indices[index], from: peer, on: &connection.stream) {
                        received += 1
                    }
                } else {
                    plan.withLock { $0.markAbsent(indices[index], at: peer.node) }
                }
            }
        } catch {
            connection.stream.close()
            // Chunks received before the connection failed are still valid.
            if received > 0, error is StreamError { return received }
            throw error
        }
        downloader.pool.checkIn(connection)
        return received
    }
}

// Receiving chunks.
extension ChunkTransfer {
    /// Objects up to this size are buffered whole in memory. Larger ones are written in blocks of this size.
    private static let bufferBytes = 256 << 10

    /// Reads a chunk from the stream and stores it. Returns false if it is corrupt.
    private func receive(
        _ chunk: FetchChunk, _ index: Int, from peer: Peer, on stream: inout ByteStream
    ) async throws -> Bool {
        let isIntact: Bool
        if chunk.isWholeObject, chunk.count <= Self.bufferBytes {
            let bytes = try await stream.read(Int(chunk.count))
            isIntact = try await DiskQueues.run { [transfer] in
                try bytes.withUnsafeReadableBytes { try transfer.add($0, as: chunk.object) }
            }
            if isIntact { _ = plan.withLock { $0.markReceived(index) } }
        } else {
            try await write(chunk, index, from: &stream)
            isIntact = try await verifyIfComplete(chunk, index)
        }
        if isIntact {
            downloader.arrivals.notify()
        } else {
            downloader.logCorruptObject(chunk.object, peer)
            plan.withLock { $0.markFailed(index, by: peer.node) }
        }
        try await commitIfNeeded()
        return isIntact
    }

    /// Streams a chunk to disk in blocks.
    private func write(_ chunk: FetchChunk, _ index: Int, from stream: inout ByteStream) async throws {
        var written = 0
        while written < chunk.count {
            let bytes = try await stream.read(min(Int(chunk.count) - written, Self.bufferBytes))
            let offset = chunk.offset + UInt64(written)
            written += bytes.readableBytes
            // Another peer was faster.
            if plan.withLock({ $0.hasReceived(index) }) { continue }
            try await DiskQueues.run { [transfer] in
                try bytes.withUnsafeReadableBytes { try transfer.write($0, of: chunk.object, at: offset) }
            }
        }
        transfer.finishPart(of: chunk.object, at: chunk.offset, count: UInt64(chunk.count))
    }

    /// Verifies the chunk's object if it is complete. Returns false if this chunk is known to be corrupt.
    private func verifyIfComplete(_ chunk: FetchChunk, _ index: Int) async throws -> Bool {
        guard chunk.isWholeObject || plan.withLock({ $0.markReceived(index) }) else { return true }
        switch try await DiskQueues.run({ [transfer] in try transfer.finishObject(chunk.object) }) {
        case .valid: plan.withLock { chunk.isWholeObject ? _ = $0.markReceived(index) : $0.markVerified(index) }
        case .corrupt where chunk.isWholeObject: return false
        case .corrupt: plan.withLock { $0.reject(objectOf: index) }
        case .alreadyHandled: break
        }
        return true
    }

    /// Makes the received objects durable once they reach `FetchSettings.maxUncommitted`.
    private func commitIfNeeded() async throws {
        let (pending, limit) = (transfer.uncommitted, downloader.settings.maxUncommitted)
        guard pending.objects >= limit.objects || pending.bytes >= limit.bytes else { return }
        try await DiskQueues.run { [transfer] in try transfer.commit() }
    }
}
