internal import NIOCore
internal import Publishing
internal import Releases
internal import Synchronization
internal import Wire

/// One release on its way into the store: asks every peer for what the plan says, all at the same time.
final class ChunkTransfer: Sendable {
    private enum Outcome: Sendable {
        /// There is nothing more to do, for nobody.
        case finished
        /// This peer is of no more use.
        case peerGone
        /// This node's disk failed.
        case diskFailed(StoreError)
    }

    /// A request is to take about half a second: then work moves quickly from a slow peer to a fast one.
    private static let budgets = (least: 64 << 10 as UInt64, first: 1 << 20 as UInt64, most: 16 << 20 as UInt64)
    /// How long a receiver may take until it has something to pass on, in one request.
    private static let maxRelayWait = TimeAmount.seconds(1)
    /// When there is nothing to ask for at the moment, it is looked again after this time.
    private static let pollInterval = Duration.milliseconds(20)
    /// When a peer had nothing, it is asked again after this time.
    private static let retryDelay = Duration.milliseconds(100)
    /// How often in a row a peer may fail without having sent anything.
    private static let maxFailures = 3
    /// Without sources, others have so long to send something.
    private static let noSourceTimeout: Duration = .seconds(5)

    private let downloader: ReleaseDownloader
    private let delivery: ReleaseTransfer
    private let plan: Mutex<FetchPlan>
    private let progress: @Sendable (FetchProgress) -> Void

    init(
        _ downloader: ReleaseDownloader, _ delivery: ReleaseTransfer, _ plan: FetchPlan,
        progress: @escaping @Sendable (FetchProgress) -> Void
    ) {
        self.downloader = downloader
        self.delivery = delivery
        self.plan = Mutex(plan)
        self.progress = progress
    }

    /// Returns when everything is here.
    func run(with peers: [Peer]) async throws(FetchError) {
        reportProgress()
        let error = await withTaskGroup(of: Outcome.self) { group in
            for peer in peers { group.addTask { await self.fetch(from: peer) } }
            var error: StoreError?
            for await outcome in group {
                if case .peerGone = outcome { continue }
                if case .diskFailed(let failure) = outcome { error = error ?? failure }
                group.cancelAll()
            }
            return error
        }
        if let error { throw .store(error) }
        let (isComplete, lost) = plan.withLock { ($0.isComplete, $0.unavailableObject) }
        if isComplete { return }
        throw Task.isCancelled ? .cancelled : lost.map { .damaged($0) } ?? .unreachable
    }

    private func reportProgress() {
        progress(plan.withLock { FetchProgress(missingBytes: $0.missingBytes, missingFiles: $0.missingObjects) })
    }

    private func fetch(from peer: Peer) async -> Outcome {
        var (failures, budget, lastSuccess) = (0, Self.budgets.first, Instant.now)
        while !Task.isCancelled {
            let start = Instant.now
            let (isOver, hasSources, indices) = plan.withLock { plan in
                let isOver = plan.isComplete || plan.unavailableObject != nil
                return (
                    isOver, plan.hasSources, isOver ? [] : plan.startRequest(to: peer.node, budget: budget, at: start)
                )
            }
            if isOver { return .finished }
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
                budget = Self.budget(after: budget, taking: start.duration(to: lastSuccess))
                continue
            }
            let hasTimedOut = !hasSources && lastSuccess.duration(to: .now) > Self.noSourceTimeout
            if failures >= Self.maxFailures || hasTimedOut {
                plan.withLock { $0.removePeer(peer.node) }
                return .peerGone
            }
            try? await Task.sleep(for: indices.isEmpty ? Self.pollInterval : Self.retryDelay)
        }
        return .peerGone
    }

    private static func budget(after budget: UInt64, taking time: Duration) -> UInt64 {
        if time < .milliseconds(250) { return min(budget * 2, budgets.most) }
        return time > .seconds(1) ? max(budget / 2, budgets.least) : budget
    }

    /// One question and its answers. Tells how many pieces came.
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
            // What came before is as good as ever.
            if received > 0, error is StreamError { return received }
            throw error
        }
        downloader.pool.checkIn(connection)
        return received
    }
}

// What comes.
extension ChunkTransfer {
    /// Up to this size, an object is held in memory until it is whole. Of a larger one, so much at a time.
    private static let bufferBytes = 256 << 10

    /// Takes a piece off the stream. False if it is damaged.
    private func receive(
        _ chunk: FetchChunk, _ index: Int, from peer: Peer, on stream: inout ByteStream
    ) async throws -> Bool {
        let isIntact: Bool
        if chunk.isWholeObject, chunk.count <= Self.bufferBytes {
            let bytes = try await stream.read(Int(chunk.count))
            isIntact = try await ExchangeThreads.runBlocking { [delivery] in
                try bytes.withUnsafeReadableBytes { try delivery.add($0, as: chunk.object) }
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

    private func write(_ chunk: FetchChunk, _ index: Int, from stream: inout ByteStream) async throws {
        var written = 0
        while written < chunk.count {
            let bytes = try await stream.read(min(Int(chunk.count) - written, Self.bufferBytes))
            let offset = chunk.offset + UInt64(written)
            written += bytes.readableBytes
            // Another peer was faster.
            if plan.withLock({ $0.has(index) }) { continue }
            try await ExchangeThreads.runBlocking { [delivery] in
                try bytes.withUnsafeReadableBytes { try delivery.write($0, of: chunk.object, at: offset) }
            }
        }
        delivery.finishPart(of: chunk.object, at: chunk.offset, count: UInt64(chunk.count))
    }

    /// Checks an object if all of it is here. False if this piece is known to be damaged.
    private func verifyIfComplete(_ chunk: FetchChunk, _ index: Int) async throws -> Bool {
        guard chunk.isWholeObject || plan.withLock({ $0.markReceived(index) }) else { return true }
        switch try await ExchangeThreads.runBlocking({ [delivery] in try delivery.finishObject(chunk.object) }) {
        case .valid: plan.withLock { chunk.isWholeObject ? _ = $0.markReceived(index) : $0.markVerified(index) }
        case .corrupt where chunk.isWholeObject: return false
        case .corrupt: plan.withLock { $0.reject(objectOf: index) }
        case .alreadyHandled: break
        }
        return true
    }

    private func commitIfNeeded() async throws {
        let (pending, limit) = (delivery.uncommitted, downloader.settings.maxUncommitted)
        guard pending.objects >= limit.objects || pending.bytes >= limit.bytes else { return }
        try await ExchangeThreads.runBlocking { [delivery] in try delivery.commit() }
    }
}
