internal import HomeRecords
internal import Homes
internal import NIOCore
internal import Releases
internal import Synchronization
internal import Wire

/// Fetches the missing objects of one transfer from all homes that have them.
///
/// It outlasts a broken link, so a large file continues where it stopped.
final class ObjectDownload: Sendable {
    private struct State {
        var queue = PieceQueue()
        /// The number of objects that aren't verified yet.
        var missingCount = 0
        /// The number of running request loops for each home.
        var loopCounts: [HomeID: Int] = [:]
        /// The homes that can't supply the release, with the reason.
        var failedHomes: [HomeID: DownloadError] = [:]
        /// Set once a file from several homes was damaged. Using one at a time shows whose copy it is.
        var usesOneSource = false
        /// How much more often compressing a file has given other bytes than the same ones.
        var mismatchCount = 0
        var failure: DownloadError?
    }

    private let transfer: ReleaseTransfer
    private let layout: TransferLayout
    private let sources: ReleaseDownload.Sources
    private let state = Mutex(State())
    /// Wakes ``run()``.
    private let events = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    /// The requests in flight to each home. Their 640 KB fill a line of 100 Mbit/s at 50 ms.
    private static let maxRequestsInFlight = 5
    /// The batches of each request loop that may wait for the disk. Their 4 MB keep the line busy while a card stalls.
    private static let maxUnstoredBatches = 6
    private static let tickInterval = Duration.milliseconds(500)
    /// How often a loop without work looks for pieces that were queued again.
    private static let pollInterval = Duration.milliseconds(25)
    /// Complete objects are made durable this often, so that a restart loses little and the last commit is short.
    private static let commitInterval = Duration.seconds(2)
    /// After this many mismatches, the homes are taken to have different compression libraries.
    private static let maxMismatchCount = 4

    init(_ transfer: ReleaseTransfer, _ layout: TransferLayout, sources: @escaping ReleaseDownload.Sources) {
        (self.transfer, self.layout, self.sources) = (transfer, layout, sources)
        let derived = Set(layout.derived.values)
        state.withLock { $0.missingCount = layout.objects.count }
        for position in layout.objects.keys.sorted() where !derived.contains(position) { enqueue(position) }
    }

    private static var now: Instant { Instant(nanoseconds: Int64(NIODeadline.now().uptimeNanoseconds)) }

    /// Returns when all objects have arrived.
    func run() async throws(DownloadError) {
        let failure: DownloadError? = await withDiscardingTaskGroup { group in
            defer { group.cancelAll() }
            group.addTask { [events] in
                repeat { events.continuation.yield() } while (try? await Task.sleep(for: Self.tickInterval)) != nil
            }
            var (committedAt, hadSourcesAt) = (Self.now, Self.now)
            for await _ in events.stream {
                let (missingCount, failure) = state.withLock { ($0.missingCount, $0.failure) }
                if missingCount == 0 || failure != nil { return failure }
                let (offering, usable) = (sources(), usableSources)
                let failures = state.withLock { state in offering.keys.compactMap { state.failedHomes[$0] } }
                if !failures.isEmpty, failures.count == offering.count { return failures.first }
                if !usable.isEmpty { hadSourcesAt = Self.now }
                guard Self.now < hadSourcesAt.advanced(by: ReleaseDownload.maxWaitForSources) else { break }
                for home in usable.keys {
                    for _ in 0..<reserveLoops(for: home) { group.addTask { await self.requestPieces(from: home) } }
                }
                if committedAt.advanced(by: Self.commitInterval) <= Self.now, transfer.uncommitted.objects > 0 {
                    await onDisk { [transfer] () throws(StoreError) in try transfer.commit() }
                    committedAt = Self.now
                }
            }
            return .interrupted
        }
        if let failure { throw failure }
    }

    private var usableSources: [HomeID: ObjectChannel] {
        let (failed, usesOne) = state.withLock { ($0.failedHomes, $0.usesOneSource) }
        let usable = sources().filter { failed[$0.key] == nil }
        return usesOne ? usable.filter { $0.key == usable.keys.min() } : usable
    }

    /// Returns how many request loops to start for a home.
    private func reserveLoops(for home: HomeID) -> Int {
        state.withLock {
            Self.maxRequestsInFlight - ($0.loopCounts.updateValue(Self.maxRequestsInFlight, forKey: home) ?? 0)
        }
    }

    /// Requests one batch after the other, until the link to the home breaks.
    private func requestPieces(from home: HomeID) async {
        defer { state.withLock { $0.loopCounts[home, default: 1] -= 1 } }
        await withTaskGroup { group in
            var unstoredCount = 0
            while let (batch, bytes) = await receiveBatch(from: home) {
                group.addTask { [self] in
                    await onDisk { [self] () throws(StoreError) in try store(bytes, of: batch, from: home) }
                }
                if unstoredCount < Self.maxUnstoredBatches { unstoredCount += 1 } else { await group.next() }
            }
        }
    }

    /// Returns the next batch that a home is the first to send; nil if it sends no more.
    private func receiveBatch(from home: HomeID) async -> (PieceQueue.Batch, [UInt8])? {
        while !Task.isCancelled, let channel = usableSources[home] {
            guard let batch = state.withLock({ $0.queue.assign(to: home, at: Self.now) }) else {
                try? await Task.sleep(for: Self.pollInterval)
                continue
            }
            let response = try? await channel.send(.pieces(transfer.manifest.id, batch.pieces))
            guard case .data(let bytes, _) = response, bytes.count == batch.pieces.reduce(0, { $0 + $1.count }) else {
                state.withLock { state in
                    state.queue.cancel(batch, of: home)
                    if response != nil { state.failedHomes[home] = .unavailable }
                }
                return nil
            }
            if state.withLock({ $0.queue.receive(batch) }) { return (batch, bytes) }
        }
        return nil
    }

    private func onDisk(_ work: @escaping @Sendable () throws(StoreError) -> Void) async {
        do throws(DownloadError) { try await DownloadError.onDisk(work) } catch {
            state.withLock { $0.failure = $0.failure ?? error }
        }
        if state.withLock({ $0.missingCount == 0 || $0.failure != nil }) { events.continuation.yield() }
    }

    private func enqueue(_ position: Int) {
        guard let object = layout.objects[position] else { return }
        state.withLock { state in
            state.queue.add(position: position, size: object.size) {
                transfer.hasPart(of: object.id, at: $0.offset, count: UInt64($0.count))
            }
        }
    }

    private func store(_ bytes: [UInt8], of batch: PieceQueue.Batch, from home: HomeID) throws(StoreError) {
        var start = 0
        for piece in batch.pieces {
            try bytes[start..<(start + piece.count)].withUnsafeBufferPointer { part throws(StoreError) in
                try store(UnsafeRawBufferPointer(part), as: piece, from: home)
            }
            start += piece.count
        }
    }

    private func store(_ bytes: UnsafeRawBufferPointer, as piece: ObjectPiece, from home: HomeID) throws(StoreError) {
        guard let object = layout.objects[piece.position] else { return }
        let isWhole = UInt64(piece.count) == object.size
        if !isWhole {
            try transfer.write(bytes, of: object.id, at: piece.offset)
            transfer.finishPart(of: object.id, at: piece.offset, count: UInt64(piece.count))
        }
        guard let senders = state.withLock({ $0.queue.didStore(piece, from: home) }) else { return }
        guard try isWhole ? transfer.add(bytes, as: object.id) : transfer.finishObject(object.id) != .corrupt else {
            state.withLock { state in
                if senders.count == 1 { state.failedHomes[home] = .damaged } else { state.usesOneSource = true }
            }
            return enqueue(piece.position)
        }
        if let derived = layout.derived[piece.position] { try derive(derived, from: piece.position) }
        state.withLock { $0.missingCount -= 1 }
    }

    /// Computes an object from one that has arrived, or else queues it.
    private func derive(_ position: Int, from source: Int) throws(StoreError) {
        let needsCompression = layout.needsCompression(position)
        guard !needsCompression || state.withLock({ $0.mismatchCount }) < Self.maxMismatchCount else {
            return enqueue(position)
        }
        let isDerived = try layout.derive(from: source)
        state.withLock { state in
            if needsCompression { state.mismatchCount += isDerived ? -1 : 1 }
            if isDerived { state.missingCount -= 1 }
        }
        if !isDerived { enqueue(position) }
    }
}
