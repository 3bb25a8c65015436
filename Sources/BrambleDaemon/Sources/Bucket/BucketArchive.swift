internal import Backups
internal import Deploying
internal import Outside
internal import Releases

/// Writes the files of a bucket to a pipe as a tar archive. It only downloads what the store lacks.
struct BucketArchive: Sendable {
    /// The reader of the pipe has stopped.
    struct ReaderIsGone: Error {}

    /// A file whose first bytes are at hand.
    private enum Content: Sendable {
        case stored(StoredObject)
        case download(S3Download, first: [UInt8]?)
    }

    let client: S3Client
    let cache: BucketCache
    let pipe: ThreadPipe
    /// The permissions of all files.
    let mode: UInt64

    /// The number of files that are requested together. Each holds one chunk in memory.
    private static let batchSize = 4

    /// Writes all files, and returns how many were downloaded.
    /// - Parameter base: The release in which to look for files that are the same.
    func write(_ files: [BucketContents.Object], base: ReleaseID?) async throws -> Int {
        cache.keep(only: files)
        let manifest = await cache.manifest(base)
        // Without this entry, the importer would take a single folder for the site's root.
        try await send(TarHeader.encode(name: "./", size: 0, mode: 0o755, time: 0))
        var downloadCount = 0
        for start in stride(from: 0, to: files.count, by: Self.batchSize) {
            let batch = Array(files[start...].prefix(Self.batchSize))
            let contents = await NodeRPC.map(batch) { await open($0, sameAs: manifest?.entries[$0.key]) }
            for (file, content) in zip(batch, contents) {
                try await send(TarHeader.encode(name: file.key, size: UInt64(file.size), mode: mode, time: 0))
                switch try content.get() {
                case .stored(let object): try await object.read { try await send($0) }
                case .download(let download, let first):
                    try await write(file, from: download, first: first)
                    downloadCount += 1
                }
                try await send([UInt8](repeating: 0, count: TarHeader.padding(after: UInt64(file.size))))
            }
        }
        return downloadCount
    }

    /// Ends the archive.
    func finish() async throws { try await send(TarHeader.endOfArchive) }

    private func open(_ file: BucketContents.Object, sameAs entry: Manifest.Entry?) async -> Result<Content, S3Error> {
        if let object = await cache.find(file, candidate: entry) { return .success(.stored(object)) }
        var download = client.download(file.key, etag: file.etag)
        do {
            let first = file.size == 0 ? nil : try await download.next()
            return .success(.download(download, first: first))
        } catch {
            return .failure(error)
        }
    }

    private func write(_ file: BucketContents.Object, from download: S3Download, first: [UInt8]?) async throws {
        guard download.size ?? 0 == file.size else { throw S3Error(.changed, "an object has another size") }
        var (download, next, hasher) = (download, first, ObjectHasher())
        while let chunk = next {
            hasher.update(chunk)
            try await send(chunk)
            next = try await download.next()
        }
        cache.remember(file, as: hasher.id)
    }

    private func send(_ bytes: [UInt8]) async throws {
        guard pipe.isAwaitingResponse else { throw ReaderIsGone() }
        try Task.checkCancellation()
        try await pipe.send(bytes)
    }
}
