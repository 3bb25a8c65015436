internal import NIOCore
internal import Publishing
internal import Releases
internal import Synchronization
internal import Wire

/// One release on its way into the store: asks every peer for what the plan says, all at the same time.
final class Transfer: Sendable {
    private enum Outcome: Sendable {
        /// There is nothing more to do, for nobody.
        case over
        /// This peer is of no more use.
        case peerGone
        /// This node's disk failed.
        case diskFailed(StoreError)
    }

    /// A request is to take about half a second: then work moves quickly from a slow peer to a fast one.
    private static let budgets = (least: 64 << 10 as UInt64, first: 1 << 20 as UInt64, most: 16 << 20 as UInt64)
    /// How long a receiver may take until it has something to pass on, in one request.
    private static let patience = TimeAmount.seconds(1)
    /// When there is nothing to ask for at the moment, it is looked again after this time.
    private static let pause = Duration.milliseconds(20)
    /// When a peer had nothing, it is asked again after this time.
    private static let longPause = Duration.milliseconds(100)
    /// How often in a row a peer may fail without having sent anything.
    private static let mostFailures = 3
    /// Without sources, others have so long to send something.
    private static let lastHope: Duration = .seconds(5)

    private let courier: Courier
    private let delivery: Delivery
    private let plan: Mutex<FetchPlan>
    private let progress: @Sendable (FetchProgress) -> Void

    init(
        _ courier: Courier, _ delivery: Delivery, _ plan: FetchPlan,
        progress: @escaping @Sendable (FetchProgress) -> Void
    ) {
        self.courier = courier
        self.delivery = delivery
        self.plan = Mutex(plan)
        self.progress = progress
    }

    /// Returns when everything is here.
    func run(with peers: [Peer]) async throws(FetchError) {
        report()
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
        let (isComplete, lost) = plan.withLock { ($0.isComplete, $0.lost) }
        if isComplete { return }
        throw Task.isCancelled ? .cancelled : lost.map { .damaged($0) } ?? .unreachable
    }

    private func report() {
        progress(plan.withLock { FetchProgress(missingBytes: $0.missingBytes, missingFiles: $0.missingObjects) })
    }

    private func fetch(from peer: Peer) async -> Outcome {
        var (failures, budget, lastSuccess) = (0, Self.budgets.first, Instant.now)
        while !Task.isCancelled {
            let start = Instant.now
            let (isOver, hasSources, places) = plan.withLock { plan in
                let isOver = plan.isComplete || plan.lost != nil
                return (isOver, plan.hasSources, isOver ? [] : plan.request(to: peer.node, budget: budget, at: start))
            }
            if isOver { return .over }
            var came = 0
            if !places.isEmpty {
                do {
                    came = try await ask(peer, for: places)
                } catch let error as StoreError {
                    return .diskFailed(error)
                } catch {
                    courier.noteFailure(peer, error)
                    failures += 1
                }
                plan.withLock { $0.settle(peer.node) }
                report()
            }
            if came > 0 {
                (failures, lastSuccess) = (0, .now)
                budget = Self.budget(after: budget, taking: start.duration(to: lastSuccess))
                continue
            }
            let isHopeless = !hasSources && lastSuccess.duration(to: .now) > Self.lastHope
            if failures >= Self.mostFailures || isHopeless {
                plan.withLock { $0.giveUp(peer.node) }
                return .peerGone
            }
            try? await Task.sleep(for: places.isEmpty ? Self.pause : Self.longPause)
        }
        return .peerGone
    }

    private static func budget(after budget: UInt64, taking time: Duration) -> UInt64 {
        if time < .milliseconds(250) { return min(budget * 2, budgets.most) }
        return time > .seconds(1) ? max(budget / 2, budgets.least) : budget
    }

    /// One question and its answers. Tells how many pieces came.
    private func ask(_ peer: Peer, for places: [Int]) async throws -> Int {
        let pieces = plan.withLock { plan in places.map { plan.pieces[$0] } }
        var connection = try await courier.connections.take(to: peer.address)
        var came = 0
        do {
            try await connection.ask(for: pieces, patience: Self.patience)
            for _ in pieces {
                let (index, isHere) = try await connection.nextPiece(of: pieces)
                plan.withLock { $0.heard(from: peer.node, at: .now) }
                if isHere {
                    if try await receive(pieces[index], places[index], from: peer, on: &connection.stream) { came += 1 }
                } else {
                    plan.withLock { $0.absent(places[index], at: peer.node) }
                }
            }
        } catch {
            connection.stream.close()
            // What came before is as good as ever.
            if came > 0, error is StreamError { return came }
            throw error
        }
        courier.connections.giveBack(connection)
        return came
    }
}

// What comes.
extension Transfer {
    /// Up to this size, an object is held in memory until it is whole. Of a larger one, so much at a time.
    private static let portion = 256 << 10

    /// Takes a piece off the stream. False if it is damaged.
    private func receive(
        _ piece: FetchPiece, _ place: Int, from peer: Peer, on stream: inout ByteStream
    ) async throws -> Bool {
        let isRight: Bool
        if piece.isWhole, piece.count <= Self.portion {
            let bytes = try await stream.read(Int(piece.count))
            isRight = try await Threads.onDisk { [delivery] in
                try bytes.withUnsafeReadableBytes { try delivery.add($0, as: piece.object) }
            }
            if isRight { _ = plan.withLock { $0.arrived(place) } }
        } else {
            try await write(piece, place, from: &stream)
            isRight = try await finish(piece, place)
        }
        if isRight {
            courier.bell.ring()
        } else {
            courier.noteDamage(piece.object, peer)
            plan.withLock { $0.refused(place, by: peer.node) }
        }
        try await commitIfMuch()
        return isRight
    }

    private func write(_ piece: FetchPiece, _ place: Int, from stream: inout ByteStream) async throws {
        var written = 0
        while written < piece.count {
            let bytes = try await stream.read(min(Int(piece.count) - written, Self.portion))
            let offset = piece.offset + UInt64(written)
            written += bytes.readableBytes
            // Another peer was faster.
            if plan.withLock({ $0.has(place) }) { continue }
            try await Threads.onDisk { [delivery] in
                try bytes.withUnsafeReadableBytes { try delivery.write($0, of: piece.object, at: offset) }
            }
        }
        delivery.finishPart(of: piece.object, at: piece.offset, count: UInt64(piece.count))
    }

    /// Checks an object if all of it is here. False if this piece is known to be damaged.
    private func finish(_ piece: FetchPiece, _ place: Int) async throws -> Bool {
        guard piece.isWhole || plan.withLock({ $0.arrived(place) }) else { return true }
        switch try await Threads.onDisk({ [delivery] in try delivery.finish(piece.object) }) {
        case .right: plan.withLock { piece.isWhole ? _ = $0.arrived(place) : $0.checked(place) }
        case .damaged where piece.isWhole: return false
        case .damaged: plan.withLock { $0.reject(objectOf: place) }
        case .decidedElsewhere: break
        }
        return true
    }

    private func commitIfMuch() async throws {
        let (waiting, most) = (delivery.uncommitted, courier.settings.mostUncommitted)
        guard waiting.objects >= most.objects || waiting.bytes >= most.bytes else { return }
        try await Threads.onDisk { [delivery] in try delivery.commit() }
    }
}
