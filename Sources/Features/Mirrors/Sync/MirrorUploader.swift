internal import LinuxPlatform
internal import Outside
internal import Releases
internal import WebServer

/// Why a sync ends early.
enum MirrorFailure: Error {
    /// The release or the settings have changed, or the node has lost its role.
    case superseded
    /// A request has failed.
    case bucket(S3Error)
    /// This node can't read the site.
    case local(String)
}

/// Sends the files of one release to a bucket, each with its headers and its mark.
struct MirrorUploader: Sendable {
    let client: S3Client
    let prefix: String
    let export: SiteExport
    let store: ObjectStore
    /// Whether the release and the settings are still those of the sync.
    let isCurrent: @Sendable () -> Bool

    /// Runs blocking work on a thread of its own.
    static func onThread<Value: Sendable>(_ work: () throws -> Value) async throws(MirrorFailure) -> Value {
        do { return try await BlockingThread.run(name: "bramble-mirror", keepsCapabilities: true, work) } catch {
            throw .local("\(error)")
        }
    }

    /// Sends a file, and returns its entity tag. A damaged file never appears in the bucket.
    /// It leaves the caller's actor, which its reads would block.
    @concurrent func send(_ mirrorFile: MirrorFile) async throws(MirrorFailure) -> String {
        let file = export.file(at: mirrorFile.position)
        let isSmall = file.size <= S3Upload.partSize
        let chunkSize = isSmall ? S3Upload.partSize : 1 << 20
        let first = try await Self.onThread {
            (
                headers: try export.headers(of: file),
                chunk: try read(file, ObjectChunkReader(file.object, in: store), chunkSize)
            )
        }
        var headers = first.headers.filter { MirrorContent.isStorable($0.key, $0.value) }
        headers[MirrorMark.header] = MirrorMark(prefix: prefix, key: file.path, version: mirrorFile.version).text
        var (chunk, upload) = (first.chunk, client.upload(file.path, headers: headers))
        do {
            if chunk.rest.isAtEnd {
                return try await client.put(file.path, chunk.bytes, headers: headers, sha256: file.object.description)
            }
            while true {
                try await upload.write(chunk.bytes)
                guard isCurrent() else { throw MirrorFailure.superseded }
                if chunk.rest.isAtEnd { return try await upload.finish() }
                chunk = try await Self.onThread { try read(file, chunk.rest, chunkSize) }
            }
        } catch {
            await upload.abort()
            throw (error as? S3Error).map(MirrorFailure.bucket) ?? error as? MirrorFailure ?? .local("\(error)")
        }
    }

    private func read(_ file: SiteFile, _ reader: ObjectChunkReader, _ count: Int) throws(StoreError)
        -> (bytes: [UInt8], rest: ObjectChunkReader)
    {
        var reader = reader
        do {
            let bytes = try reader.read(upTo: count)
            return (bytes, reader)
        } catch {
            export.reportUnreadable(file)
            throw error
        }
    }
}
