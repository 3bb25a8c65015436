internal import Deploying
internal import FeatureKit
internal import LinuxPlatform
internal import NodeCore
internal import Outside
internal import Publishing
internal import Releases
internal import Settings
internal import Synchronization

/// A source that is a bucket which another program fills. It only reads there.
///
/// With a marker, the head is the marker's version. Without one, it is a digest of the listing, once that has settled.
final class BucketSource: SourceProvider {
    private let source: SourceSettings
    private let context: any FeatureContext
    private let client: S3Client
    private let cache: BucketCache
    private let settling = Mutex(BucketSettling())
    /// Whether the published release was examined, and its revision if it has undecoded objects.
    private let undecoded = Mutex<(isKnown: Bool, id: String?)>((false, nil))

    init(_ source: SourceSettings, context: any FeatureContext) {
        (self.source, self.context, client) = (source, context, S3Client(settings: source.bucket))
        cache = BucketCache(store: context.sites.store)
    }

    func list() async throws(SourceFailure) -> SourceListing {
        await findUndecodedRelease()
        let contents = try await contents(prefix: source.marker)
        guard source.marker.isEmpty else { return .heads([SourceHead(id: try id(of: contents))]) }
        if isNew { try requireFiles(in: contents) }
        if let remaining = remainingTime(contents) { return .unsettled(pollAfter: min(remaining, source.interval)) }
        try requireFiles(in: contents)
        return .heads([SourceHead(id: try id(of: contents))])
    }

    func fetch(
        _ head: SourceHead, log: @escaping @Sendable ([UInt8]) -> Void, consume: @Sendable (Int32) async -> Void
    ) async throws(SourceFailure) -> SourceRevision {
        let contents = try await contents()
        guard (try? id(of: contents)) == head.id else { throw Self.changed }
        if let file = contents.fileAfterMarker {
            guard remainingTime(contents) == nil else { throw Self.changed }
            throw SourceFailure(
                .refused,
                "\(Self.quoted(file.key)) in \(source.address) is newer than the marker, so the upload may be "
                    + "incomplete. Write \(Self.quoted(source.marker)) again, after all other files.")
        }
        try requireFiles(in: contents)
        let say: @Sendable (String) -> Void = { log(Array(($0 + "\n").utf8)) }
        for key in contents.skippedKeys.prefix(20) { say("Left out, because it can't be a file: \(Self.quoted(key))") }
        guard let pipe = try? ThreadPipe() else {
            throw SourceFailure(.transient, "This node has too many open files.")
        }
        async let failure = write(contents, to: pipe, log: say)
        await consume(pipe.descriptor)
        pipe.cancel()
        if let failure = await failure { throw failure }
        return SourceRevision(id: head.id, subject: source.address)
    }

    /// Writes the archive, and returns why it is incomplete; nil if it isn't, or if its reader has given up.
    private func write(_ contents: BucketContents, to pipe: ThreadPipe, log: @Sendable (String) -> Void) async
        -> SourceFailure?
    {
        defer { pipe.finishSending() }
        let archive = BucketArchive(client: client, cache: cache, pipe: pipe, isProgram: !source.app.isEmpty)
        let releases = context.node.view.node?.site.releases(of: source.site) ?? []
        let base = source.app.isEmpty ? releases.first?.edition.release : nil
        do {
            let count = try await archive.write(contents.files, base: base, log: log)
            log("Downloaded \(count) of \(HumanFormat.count(contents.files.count, "file")) from \(source.address).")
            // An upload may have begun meanwhile with files that had been read already.
            guard try await self.contents().version == contents.version else { return Self.changed }
            try await archive.finish()
            return nil
        } catch let error as S3Error {
            return failure(error)
        } catch is BucketArchive.ReaderIsGone {
            return nil
        } catch {
            return error as? SourceFailure ?? SourceFailure(.transient, "The download has stopped: \(error).")
        }
    }

    private func contents(prefix: String = "") async throws(SourceFailure) -> BucketContents {
        let objects: [S3Object]
        do { objects = try await client.list(prefix: prefix, maxCount: Manifest.maximumEntries) } catch {
            throw failure(error, isListing: true)
        }
        return BucketContents(
            objects.map { .init(key: $0.key, size: $0.size, etag: $0.etag, modified: $0.modified) },
            marker: source.marker)
    }

    /// Whether the source has published nothing yet, so that a mistake in its settings is likely.
    private var isNew: Bool { stored.state.published == nil }

    private var stored: StoredSource { StoredSource(source: source, node: context.node.view.node) }

    private func id(of contents: BucketContents) throws(SourceFailure) -> String {
        guard !source.marker.isEmpty else { return headID(contents.id) }
        // Some programs delete the marker while they upload, so this is only reported at once for a new source.
        guard let marker = contents.marker else {
            throw SourceFailure(
                isNew ? .refused : .transient,
                "\(source.address) has no marker \(Self.quoted(source.marker)). Write it after all other files.")
        }
        return headID(marker.version)
    }

    /// Gives a revision that was published without decoding a second ID, so that it is built once more. A new ID for
    /// all revisions would undo rollbacks.
    private func headID(_ id: String) -> String {
        let second = String(id.reversed())
        let isRebuilt = stored.state.published.map { second.hasPrefix($0.revision.id) } == true
        return isRebuilt || undecoded.withLock({ $0.id }).map(id.hasPrefix) == true ? second : id
    }

    private func findUndecodedRelease() async {
        guard !undecoded.withLock({ $0.isKnown }), let published = stored.state.published,
            stored.target.live == published.release, let manifest = await cache.manifest(published.release)
        else { return }
        let id = await cache.hasEncodedFiles(manifest) ? published.revision.id : nil
        undecoded.withLock { $0 = (true, id) }
    }

    private func remainingTime(_ contents: BucketContents) -> Duration? {
        let (version, now) = (contents.version, MonotonicClock.now())
        return settling.withLock { $0.remainingTime(after: version, at: now) }
    }

    private func requireFiles(in contents: BucketContents) throws(SourceFailure) {
        guard contents.files.isEmpty else { return }
        throw SourceFailure(.refused, "\(source.address) has no files. Fill it, or check the source's prefix.")
    }

    private func failure(_ error: S3Error, isListing: Bool = false) -> SourceFailure {
        let message = "A request to \(source.address) has failed, because \(error)."
        return switch error.kind {
        // Only an object can change. A listing that isn't found has the wrong endpoint or bucket.
        case .changed where !isListing, .noSuchKey where !isListing: Self.changed
        case .unavailable: SourceFailure(.transient, message)
        case .denied, .noSuchBucket, .rejected, .invalidResponse, .tooLarge, .changed, .noSuchKey:
            SourceFailure(.refused, message + " Check the source's settings.")
        }
    }

    private static let changed = SourceFailure(.changed, "The bucket has changed while it was read.")

    /// Formats an untrusted key for a message.
    static func quoted(_ key: String) -> String {
        "\"\(TerminalText.escape(String(key.unicodeScalars.prefix(100))))\""
    }
}
