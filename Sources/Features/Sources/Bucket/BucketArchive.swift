internal import Backups
internal import Deploying
internal import FeatureKit
internal import Outside
internal import Releases

/// Writes the files of a bucket to a pipe as a tar archive. It only downloads what the store lacks.
struct BucketArchive: Sendable {
    /// The reader of the pipe has stopped.
    struct ReaderIsGone: Error {}

    /// A file whose first bytes are at hand, with its `Content-Encoding`; nil if it comes from the store.
    private typealias Content = (file: BucketFile, encoding: String?)

    let client: S3Client
    let cache: BucketCache
    let pipe: ThreadPipe
    /// Whether the files are an app's, which needs all of them.
    let isProgram: Bool

    /// Without one of these, a site would lose its start page or expose private pages.
    private static let essentialFiles = ["index.html", "index.htm"] + RuleFileNames.served + RuleFileNames.translated
    /// The number of files that are requested together. Each holds one chunk in memory.
    private static let batchSize = 4
    private static let resized = S3Error(.changed, "an object has another size")

    /// Writes all files, and returns how many were downloaded.
    /// - Parameter base: The release in which to look for files that are the same.
    func write(_ files: [BucketContents.Object], base: ReleaseID?, log: @Sendable (String) -> Void) async throws -> Int
    {
        cache.keep(only: files)
        let manifest = await cache.manifest(base)
        // Without this entry, the importer would take a single folder for the site's root.
        try await send(TarHeader.encode(name: "./", size: 0, mode: 0o755, time: 0))
        var downloadCount = 0
        for start in stride(from: 0, to: files.count, by: Self.batchSize) {
            let batch = Array(files[start...].prefix(Self.batchSize))
            let contents = await batch.concurrentMap(limit: Self.batchSize) {
                await open($0, sameAs: manifest?.entries[$0.key])
            }
            for (object, content) in zip(batch, contents) {
                let (raw, encoding) = try content.get()
                let file: BucketFile
                do {
                    file = try await raw.decoded(contentEncoding: encoding ?? "")
                } catch let failure as SourceFailure where !isProgram && !Self.essentialFiles.contains(object.key) {
                    log("\(BuildLog.warningPrefix)\(failure.message) Until then, it is left out of the site.")
                    continue
                }
                // A bucket has no permissions, and a program needs some files that it may run.
                let mode: UInt64 = isProgram ? 0o755 : 0o644
                try await send(TarHeader.encode(name: file.key, size: UInt64(file.size), mode: mode, time: 0))
                if encoding == nil {
                    try await file.read { try await send($0) }
                } else {
                    cache.remember(object, as: try await send(file))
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
        if let stored = await cache.find(file, candidate: entry) { return .success((stored, nil)) }
        do {
            return .success(try await download(file, acceptsGzip: false))
        } catch {
            // R2 and Google decompress for other clients and then ignore ranges, so a large object fails. Google may
            // also omit the entity tag. Accepting gzip isn't the default, because proxies then compress ranges.
            guard error.kind == .unavailable || error.kind == .changed,
                let content = try? await download(file, acceptsGzip: true)
            else {
                return .failure(error)
            }
            return .success(content)
        }
    }

    private func download(_ object: BucketContents.Object, acceptsGzip: Bool) async throws(S3Error) -> Content {
        var download = client.download(object.key, etag: object.etag)
        download.acceptsGzip = acceptsGzip
        let first = object.size == 0 ? nil : try await download.next()
        let (afterFirst, size) = (download, download.size ?? 0)
        // An archive must not lose its own compression.
        if size != object.size, !acceptsGzip { return try await self.download(object, acceptsGzip: true) }
        // If the provider has decompressed it, only the entity tag is as listed.
        guard size == object.size || size == first?.count ?? 0 && !object.etag.isEmpty else { throw Self.resized }
        let file = BucketFile(key: object.key, size: size) { sink in
            var (rest, next) = (afterFirst, first)
            while let chunk = next {
                try await sink(chunk)
                next = try await rest.next()
            }
        }
        return (file, download.contentEncoding)
    }

    /// Sends exactly the size that the file's header has named, and returns the content's ID.
    private func send(_ file: BucketFile) async throws -> ObjectID? {
        var (hasher, remaining) = (ObjectHasher(), file.size)
        try await file.read { chunk in
            remaining -= chunk.count
            guard remaining >= 0 else { throw Self.resized }
            hasher.update(chunk)
            try await send(chunk)
        }
        guard remaining == 0 else { throw Self.resized }
        return hasher.id
    }

    private func send(_ bytes: [UInt8]) async throws {
        guard pipe.isAwaitingResponse else { throw ReaderIsGone() }
        try Task.checkCancellation()
        try await pipe.send(bytes)
    }
}
