internal import NIOCore
internal import Releases
internal import Synchronization
internal import Wire

/// Answers what other nodes ask, each connection on a task of its own.
struct Host: Sendable {
    let store: ObjectStore
    let keys: @Sendable () -> SealingKeys
    let bell: ArrivalBell
    let sent: SentBytes
    let visits: @Sendable () -> [UInt8]

    /// Answers on this connection until it ends.
    func serve(_ guest: Guest) async {
        var stream = guest.stream
        defer { stream.close() }
        do {
            let greeting = try await stream.read(Frames.greeting.count).elements
            try await stream.closingWhenCancelled(stream.write(ByteBuffer(bytes: Frames.greeting)))
            // A node of another version has been told by now which one is spoken here.
            guard greeting == Frames.greeting else { return }
            while true {
                var header = try await stream.read(Frames.headerBytes)
                let (kind, count) = (header.readInteger() ?? 0 as UInt8, header.readInteger() ?? 0 as UInt32)
                // A key that was dropped meanwhile is good for nothing more.
                guard count <= UInt32(Frames.longestQuestion), guest.key.isAmong(keys()) else { return }
                let question = try await stream.read(Int(count)).elements
                switch Frames.Question(rawValue: kind) {
                case .manifest: try await answer(ManifestQuestion(question), on: stream)
                case .pieces: try await answer(PiecesQuestion(question), on: stream)
                case .visits: try await send(.visits, visits(), on: stream)
                case nil: try await send(.notUnderstood, [], on: stream)
                }
            }
        } catch {
            // Whoever asked goes on elsewhere, or asks again.
        }
    }

    private func answer(_ question: ManifestQuestion, on stream: ByteStream) async throws {
        let (kind, text) = try await Threads.onDisk { [store] in Self.manifest(question, from: store) }
        try await send(kind, text, on: stream)
    }

    private static func manifest(_ question: ManifestQuestion, from store: ObjectStore) -> (Frames.Answer, [UInt8]) {
        guard let manifest = try? store.manifestToCompare(question.release) else { return (.absent, []) }
        for known in question.known {
            guard let old = try? store.manifestToCompare(known) else { continue }
            let difference = ManifestDifference(from: old, to: manifest).bytes
            if difference.count < manifest.encoded.count { return (.difference, known.bytes + difference) }
        }
        return (.manifest, manifest.encoded)
    }

    private func send(_ kind: Frames.Answer, _ bytes: [UInt8], on stream: ByteStream) async throws {
        var frame = ByteBuffer(bytes: Frames.header(kind.rawValue, count: bytes.count))
        frame.writeBytes(bytes)
        try await stream.closingWhenCancelled(stream.write(frame))
    }

    private func answer(_ question: PiecesQuestion, on stream: ByteStream) async throws {
        let deadline = NIODeadline.now() + .milliseconds(Int64(question.patienceMilliseconds))
        var reader = PieceReader(question.pieces, from: store)
        var written = stream.eventLoop.makeSucceededVoidFuture()
        while !reader.isDone {
            let rings = bell.rings
            let (after, frames) = try await Threads.onDisk { [reader] in
                var reader = reader
                let frames = try reader.next()
                return (reader, frames)
            }
            sent.add(after.total - reader.total)
            reader = after
            // The disk reads the next bytes while the network takes these.
            try await stream.closingWhenCancelled(written)
            if frames.readableBytes > 0 { written = stream.write(frames) }
            guard reader.isWaiting else { continue }
            if NIODeadline.now() < deadline {
                let ring = bell.next(after: rings, within: deadline - .now(), on: stream.eventLoop)
                try await stream.closingWhenCancelled(ring)
                reader.startAgain()
            } else {
                try await stream.closingWhenCancelled(stream.write(reader.giveUp()))
            }
        }
        try await stream.closingWhenCancelled(written)
    }
}

/// How many bytes of files were sent to other nodes.
final class SentBytes: Sendable {
    private let count = Atomic<UInt64>(0)

    var value: UInt64 { count.load(ordering: .relaxed) }

    func add(_ bytes: Int) { count.wrappingAdd(UInt64(bytes), ordering: .relaxed) }
}

extension ByteBuffer {
    var elements: [UInt8] { Array(readableBytesView) }
}
