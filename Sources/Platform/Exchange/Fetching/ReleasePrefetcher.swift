internal import NIOCore
internal import Publishing
internal import Releases
internal import Wire

/// Copies what peers have so far of a release that none of them has completely.
///
/// It never saves the manifest, so the release doesn't count as stored. A later transfer continues with the objects.
struct ReleasePrefetcher: Sendable {
    let release: ReleaseID
    let chunkBytes: UInt32
    let downloader: ReleaseDownloader
    /// Returns the addresses of the exchanges to ask.
    let peers: @Sendable () -> [Wire.SocketAddress]

    /// The minimum time between two passes.
    private static let minInterval = Duration.seconds(1)
    /// Each pass asks for all missing chunks. This much more time for each limits the requests to 260 KB a second.
    private static let intervalPerChunk = Duration.microseconds(200)

    /// Makes one pass, or with `repeats` runs until the task is cancelled. A store error ends it too.
    func run(repeats: Bool) async {
        guard let manifest = await fetchManifest(retries: repeats),
            let transfer = try? await DiskQueues.run({ try downloader.store.startTransfer(of: manifest) })
        else { return }
        let chunks = FetchChunk.split(transfer.missing, atMost: chunkBytes)
        var hasFailed = false
        do {
            // The transfer stays open even when nothing is missing, because that protects its objects.
            while !Task.isCancelled {
                let missingCount = try await copy(chunks, into: transfer)
                guard repeats else { break }
                try? await Task.sleep(for: Self.minInterval + Self.intervalPerChunk * missingCount)
            }
        } catch {
            hasFailed = true
        }
        try? await DiskQueues.run { [hasFailed] in transfer.close(keepingObjects: !hasFailed) }
    }

    /// Returns nil if no peer has the manifest, or if this node has the whole release.
    private func fetchManifest(retries: Bool) async -> Manifest? {
        repeat {
            let stored = try? await DiskQueues.run { try downloader.store.releases }
            guard stored?.contains(release) == false else { return nil }
            for peer in peers() where !Task.isCancelled {
                if let manifest = try? await downloader.fetchManifest(of: release, from: peer, known: []) {
                    return manifest
                }
            }
            if retries { try? await Task.sleep(for: Self.minInterval) }
        } while retries && !Task.isCancelled
        return nil
    }

    /// Asks each peer once for the missing chunks, and returns how many were asked for. Throws if the store fails.
    private func copy(_ chunks: [FetchChunk], into transfer: ReleaseTransfer) async throws -> Int {
        var count = 0
        for peer in peers() {
            let missing = try await DiskQueues.run {
                chunks.filter { transfer.lacksPart(of: $0.object, at: $0.offset, count: UInt64($0.count)) }
            }
            count += missing.count
            do {
                for start in stride(from: 0, to: missing.count, by: ChunkRequest.maxChunks) where !Task.isCancelled {
                    try await request(Array(missing[start...].prefix(ChunkRequest.maxChunks)), peer, into: transfer)
                }
            } catch  where !(error is StoreError) {
                // The next pass asks again, or asks the node that has replaced this one.
            }
            guard transfer.uncommitted.objects > 0 else { continue }
            try await DiskQueues.run { try transfer.commit() }
        }
        return count
    }

    private func request(_ chunks: [FetchChunk], _ peer: Wire.SocketAddress, into transfer: ReleaseTransfer)
        async throws
    {
        var connection = try await downloader.pool.checkOut(to: peer)
        do {
            try await connection.sendRequest(for: chunks, maxWait: .zero)
            for _ in chunks {
                let (index, isPresent) = try await connection.readChunkHeader(of: chunks)
                guard isPresent else { continue }
                let bytes = try await connection.stream.read(Int(chunks[index].count))
                try await DiskQueues.run {
                    try bytes.withUnsafeReadableBytes { try Self.store($0, as: chunks[index], in: transfer) }
                }
            }
        } catch {
            connection.stream.close()
            throw error
        }
        downloader.pool.checkIn(connection)
    }

    /// Stores a chunk. A corrupt object is discarded, so the next pass asks for it again.
    private static func store(_ bytes: UnsafeRawBufferPointer, as chunk: FetchChunk, in transfer: ReleaseTransfer)
        throws(StoreError)
    {
        guard !chunk.isWholeObject else { return _ = try transfer.add(bytes, as: chunk.object) }
        try transfer.write(bytes, of: chunk.object, at: chunk.offset)
        transfer.finishPart(of: chunk.object, at: chunk.offset, count: UInt64(chunk.count))
        if transfer.hasPart(of: chunk.object, at: 0, count: chunk.size) { _ = try transfer.finishObject(chunk.object) }
    }
}
