internal import Wire

/// Bytes that are too many for one datagram, named by their checksum.
struct Blob: Hashable, Sendable {
    static let chunkSize = 900
    /// The limit for a download, about 4 MB. It is far above the limit for changes, so that any merge still fits.
    static let maxChunkCount = 4096
    /// The encoding of a cluster that has never set anything.
    static let emptySettings = Blob(SharedSettings().encoded)

    let bytes: [UInt8]
    let digest: UInt64

    init(_ bytes: [UInt8]) { (self.bytes, digest) = (bytes, Checksum64.of(bytes)) }

    /// The response to a request: one window of chunks, starting at `first`.
    func chunks(from first: Int) -> [SettingsMessage] {
        let count = max(1, (bytes.count + Self.chunkSize - 1) / Self.chunkSize)
        return (min(first, count)..<min(first + BlobDownloads.windowSize, count)).map { index in
            let chunk = bytes.dropFirst(index * Self.chunkSize).prefix(Self.chunkSize)
            return .chunk(digest, index: UInt16(clamping: index), count: UInt16(clamping: count), Array(chunk))
        }
    }
}

/// Downloads blobs from peers. The receiver requests one window of chunks at a time, which is the flow control.
struct BlobDownloads: Sendable {
    private struct Download: Sendable {
        var sources: [NodeID]
        var chunks: [Int: [UInt8]] = [:]
        var chunkCount: Int?
        /// The first chunk that is missing.
        var next = 0
        /// The end of the window that was last requested.
        var windowEnd = 0
        var requestAt: Instant
        /// The number of requests since the last new chunk. It selects the source and the backoff.
        var attempts = 0
    }

    static let windowSize = 16
    private static let backoff = Backoff(from: .milliseconds(40), to: .milliseconds(1280))

    private var downloads: [UInt64: Download] = [:]

    /// When to call `takeRequests` again.
    var nextDeadline: Instant? { downloads.values.map(\.requestAt).min() }

    /// Starts the downloads of these digests from their sources, and abandons all others.
    mutating func setWanted(_ wanted: [UInt64: [NodeID]], at now: Instant) {
        downloads = downloads.filter { wanted[$0.key] != nil }
        for (digest, sources) in wanted {
            downloads[digest, default: Download(sources: sources, requestAt: now)].sources = sources
        }
    }

    /// Returns the requests that are due. A retry goes to the next source.
    mutating func takeRequests(at now: Instant) -> [(message: SettingsMessage, peer: NodeID)] {
        downloads.filter { $0.value.requestAt <= now }.sorted { $0.key < $1.key }.map { digest, download in
            downloads[digest]?.windowEnd = download.next + Self.windowSize
            downloads[digest]?.requestAt = now.advanced(by: Self.backoff.delay(doublings: download.attempts / 4))
            downloads[digest]?.attempts += 1
            let source = download.sources[download.attempts % download.sources.count]
            return (.request(digest, first: UInt16(clamping: download.next)), source)
        }
    }

    /// Stores a chunk, and returns the blob if it is now complete and intact.
    mutating func receive(_ bytes: [UInt8], of digest: UInt64, index: Int, count: Int, at now: Instant) -> Blob? {
        guard var download = downloads[digest], index < count, count <= Blob.maxChunkCount,
            download.chunkCount ?? count == count, download.chunks[index] == nil
        else { return nil }
        downloads[digest] = nil
        (download.chunks[index], download.chunkCount, download.attempts) = (bytes, count, 0)
        while download.chunks[download.next] != nil { download.next += 1 }
        guard download.next < count else {
            let blob = Blob((0..<count).flatMap { download.chunks[$0] ?? [] })
            // If the blob is corrupt or can't be decoded, it is still wanted. The delay prevents a busy loop.
            downloads[digest] = Download(sources: download.sources, requestAt: now.advanced(by: .seconds(1)))
            return blob.digest == digest ? blob : nil
        }
        if download.next >= download.windowEnd { download.requestAt = now }
        downloads[digest] = download
        return nil
    }
}
