internal import NIOCore
internal import Releases
internal import Synchronization
internal import Wire

/// The server side of the exchange protocol. Each connection is served by its own task.
struct ExchangeServer: Sendable {
    let store: ObjectStore
    let keys: @Sendable () -> SealingKeys
    let arrivals: ArrivalNotifier
    let sentCounter: SentByteCounter
    let visitStatistics: @Sendable () -> [UInt8]
    let controlHandler: Exchange.ControlHandler?
    let streams: PeerStreams

    /// Responds to requests until the connection closes.
    func serve(_ connection: PeerConnection) async {
        var stream = connection.stream
        defer { stream.close() }
        do {
            let preamble = try await stream.read(Frames.preamble.count).elements
            try await stream.closingWhenCancelled(stream.write(ByteBuffer(bytes: Frames.preamble)))
            // Send the preamble before checking the peer's, so that a peer of another version learns this one.
            guard preamble == Frames.preamble else { return }
            while true {
                var header = try await stream.read(Frames.headerBytes)
                let (kind, count) = (header.readInteger() ?? 0 as UInt8, header.readInteger() ?? 0 as UInt32)
                // Check the key for each request, because it may have been dropped since the handshake.
                guard count <= UInt32(Frames.maxRequestBytes), connection.key.isAmong(keys()) else { return }
                let request = try await stream.read(Int(count)).elements
                switch Frames.RequestKind(rawValue: kind) {
                case .manifest: try await respond(ManifestRequest(request), on: stream)
                case .chunks: try await respond(ChunkRequest(request), on: stream)
                case .visits: try await send(.visits, visitStatistics(), on: stream)
                case .control:
                    let reply = await controlHandler?(request)
                    try await send(reply == nil ? .unsupported : .control, reply ?? [], on: stream)
                case .stream: try await streams.respond(to: request, on: stream)
                case nil: try await send(.unsupported, [], on: stream)
                }
            }
        } catch {
            // The peer retries or uses another source.
        }
    }

    private func respond(_ request: ManifestRequest, on stream: ByteStream) async throws {
        let (kind, payload) = try await DiskQueues.run { [store] in
            Self.manifestResponse(request, from: store)
        }
        try await send(kind, payload, on: stream)
    }

    /// Returns a delta from a release that the client has if that is smaller, and otherwise the whole manifest.
    private static func manifestResponse(_ request: ManifestRequest, from store: ObjectStore) -> (
        Frames.ResponseKind, [UInt8]
    ) {
        let incoming = store.incomingManifest(request.release)
        guard let manifest = incoming ?? (try? store.manifest(request.release)) else {
            return (.absent, [])
        }
        for known in request.known {
            guard let base = try? store.manifest(known) else { continue }
            let delta = ManifestDelta(from: base, to: manifest).bytes
            if delta.count < manifest.encoded.count { return (.delta, known.bytes + delta) }
        }
        return (.manifest, manifest.encoded)
    }

    private func send(_ kind: Frames.ResponseKind, _ bytes: [UInt8], on stream: ByteStream) async throws {
        var frame = ByteBuffer(bytes: Frames.header(kind.rawValue, count: bytes.count))
        frame.writeBytes(bytes)
        try await stream.closingWhenCancelled(stream.write(frame))
    }

    /// Sends the stored chunks, then waits until the request's deadline for those that this node is still downloading.
    private func respond(_ request: ChunkRequest, on stream: ByteStream) async throws {
        let deadline = NIODeadline.now() + .milliseconds(Int64(request.maxWaitMilliseconds))
        var reader = ChunkReader(request.chunks, from: store)
        var written = stream.eventLoop.makeSucceededVoidFuture()
        while !reader.isDone {
            let generation = arrivals.generation
            let (advancedReader, frames) = try await DiskQueues.run { [reader] in
                var reader = reader
                let frames = try reader.nextBatch()
                return (reader, frames)
            }
            sentCounter.add(advancedReader.totalBytes - reader.totalBytes)
            reader = advancedReader
            // Reading the next bytes from disk overlaps with sending these.
            try await stream.closingWhenCancelled(written)
            if frames.readableBytes > 0 { written = stream.write(frames) }
            guard reader.isWaiting else { continue }
            if NIODeadline.now() < deadline {
                let arrival = arrivals.wait(after: generation, within: deadline - .now(), on: stream.eventLoop)
                try await stream.closingWhenCancelled(arrival)
                reader.retryPending()
            } else {
                try await stream.closingWhenCancelled(stream.write(reader.abandonPending()))
            }
        }
        try await stream.closingWhenCancelled(written)
    }
}

/// Counts the object bytes sent to peers.
final class SentByteCounter: Sendable {
    private let count = Atomic<UInt64>(0)

    var value: UInt64 { count.load(ordering: .relaxed) }

    func add(_ bytes: Int) { count.wrappingAdd(UInt64(bytes), ordering: .relaxed) }
}

extension ByteBuffer {
    /// A copy of the readable bytes.
    var elements: [UInt8] { Array(readableBytesView) }
}
