internal import NIOCore
internal import Publishing
internal import Releases
internal import Wire

// The client side of the exchange protocol.
extension ExchangeConnection {
    /// Requests a release's manifest; nil if the peer does not have it. `known` are stored releases that a diff may be
    /// based on.
    mutating func fetchManifest(
        of release: ReleaseID, known: [ReleaseID], store: ObjectStore
    ) async throws -> Manifest? {
        try await sendRequest(.manifest, ManifestRequest(release: release, known: known).bytes)
        let (kind, count) = try await readResponseHeader()
        guard count <= Manifest.maximumEncodedBytes + 32 else { throw StreamError.malformed }
        let payload = try await stream.read(count)
        let manifest: Manifest? =
            switch kind {
            case .absent: nil
            case .manifest: try await DiskQueues.run { try? Manifest(decoding: payload.elements) }
            case .delta:
                try await DiskQueues.run {
                    Self.applyDelta(payload.elements, known: known, store: store)
                }
            case .unsupported, .chunk, .visits, .control, .streamData, .streamEnd: throw StreamError.malformed
            }
        guard kind == .absent || manifest?.id == release else { throw StreamError.malformed }
        return manifest
    }

    /// Applies a `delta` response to the local manifest that it names; nil if that manifest is unavailable or the delta
    /// is invalid.
    private static func applyDelta(_ payload: [UInt8], known: [ReleaseID], store: ObjectStore) -> Manifest? {
        guard let base = ReleaseID(bytes: Array(payload.prefix(32))), known.contains(base) else { return nil }
        let delta = ManifestDelta(bytes: Array(payload.dropFirst(32)))
        return (try? store.manifest(base)).flatMap(delta.applied)
    }

    /// Requests chunks. Call ``readChunkHeader(of:)`` once for each of them afterwards.
    ///
    /// The peer waits up to `maxWait` for chunks that it is still fetching itself.
    func sendRequest(for chunks: [FetchChunk], maxWait: TimeAmount) async throws {
        let milliseconds = UInt16(clamping: maxWait.nanoseconds / 1_000_000)
        try await sendRequest(.chunks, ChunkRequest(maxWaitMilliseconds: milliseconds, chunks: chunks).bytes)
    }

    /// Reads the next chunk's index in the request, and whether its bytes follow. If they do, the caller must read all
    /// of them.
    mutating func readChunkHeader(of chunks: [FetchChunk]) async throws -> (index: Int, isPresent: Bool) {
        let (kind, count) = try await readResponseHeader()
        guard count >= 2, kind == .chunk || kind == .absent else { throw StreamError.malformed }
        var head = try await stream.read(2)
        let index = Int(head.readInteger() ?? UInt16.max)
        guard index < chunks.count, count - 2 == (kind == .chunk ? Int(chunks[index].count) : 0) else {
            throw StreamError.malformed
        }
        return (index, kind == .chunk)
    }

    /// Requests the peer's visit statistics.
    mutating func fetchVisitStatistics() async throws -> [UInt8] {
        try await sendRequest(.visits, [])
        let (kind, count) = try await readResponseHeader()
        guard kind == .visits, count <= Frames.maxVisitsBytes else { throw StreamError.malformed }
        return try await stream.read(count).elements
    }

    /// Sends a request to the peer's daemon and returns its reply; nil if the peer doesn't know the request.
    mutating func sendControlRequest(_ request: [UInt8], timeout: TimeAmount) async throws -> [UInt8]? {
        let usualTimeout = stream.timeouts.read
        stream.timeouts.read = timeout
        defer { stream.timeouts.read = usualTimeout }
        try await sendRequest(.control, request)
        let (kind, count) = try await readResponseHeader()
        if kind == .unsupported, count == 0 { return nil }
        guard kind == .control, count <= Exchange.maxControlReplyBytes else { throw StreamError.malformed }
        return try await stream.read(count).elements
    }

    func sendRequest(_ kind: Frames.RequestKind, _ payload: [UInt8]) async throws {
        let frame = ByteBuffer(bytes: Frames.header(kind.rawValue, count: payload.count) + payload)
        try await stream.closingWhenCancelled(stream.write(frame))
    }

    mutating func readResponseHeader() async throws -> (Frames.ResponseKind, count: Int) {
        var header = try await stream.read(Frames.headerBytes)
        guard let kind = header.readInteger().flatMap({ Frames.ResponseKind(rawValue: $0) }),
            let count = header.readInteger(as: UInt32.self)
        else { throw StreamError.malformed }
        return (kind, Int(count))
    }
}
