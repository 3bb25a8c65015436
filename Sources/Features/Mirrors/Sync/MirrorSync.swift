internal import Outside
internal import Releases
internal import WebServer

/// Makes one bucket equal to a release. It keeps the connections and the inventory from one sync to the next.
actor MirrorSync {
    /// What a sync has found, apart from what it has changed.
    struct Findings: Sendable {
        /// The keys of objects that are private on the site, and that another program has written.
        var exposed: [String] = []
        /// The number of objects that the provider didn't let it write, read or delete.
        var refusalCount = 0
        /// A clause about the first of them.
        var firstRefusal: String?
        /// Whether a page couldn't be replaced, so that the files of its old version are still needed.
        var hasOldPages = false
    }

    /// The max number of objects under the prefix: two releases of the max size.
    private static let maxObjects = 2 * Manifest.maximumEntries
    /// The max size of the files and parts that are being sent, in bytes.
    private static let maxBytesInFlight = 2 * S3Upload.partSize
    /// After so many refusals, the provider is taken to refuse all files.
    private static let maxRefusals = 50
    /// The max size of a key that all providers take, in bytes. Garage answers 503 for much longer ones.
    private static let maxSafeKeySize = 400

    private let client: S3Client
    private let store: ObjectStore
    private var inventory: MirrorInventory
    private var findings = Findings()
    private var isCurrent: @Sendable () -> Bool = { true }
    /// How far the running or the last sync is.
    private(set) var progress = MirrorStatus.Progress()

    init(client: S3Client, prefix: String, store: ObjectStore) {
        (self.client, self.store, inventory) = (client, store, MirrorInventory(prefix: prefix))
    }

    /// Runs one sync. It must have returned before the next one starts.
    /// - Parameters:
    ///   - content: What belongs into the bucket; nil to delete only what is at `privatePaths`.
    ///   - privatePaths: The paths that the settings protect.
    ///   - isThorough: Whether to read back the marks of earlier writes.
    ///   - isCurrent: Whether to go on. Requests in flight always end first, so that the next listing shows them.
    func run(
        _ content: MirrorContent?, privatePaths: [String], isThorough: Bool, isCurrent: @escaping @Sendable () -> Bool
    ) async throws(MirrorFailure) -> Findings {
        (findings, progress, self.isCurrent) = (Findings(), MirrorStatus.Progress(), isCurrent)
        let areas = privatePaths.map { PrivateArea(path: $0, users: [:]) }
        let plan = try await plan(content?.files, isThorough: isThorough) { key in
            content.map { $0.export.visibility(of: key) != .open } ?? areas.contains { $0.covers(path: key) }
        }
        try await deleteOwn(plan.withheld, isNameSecret: true)
        findings.exposed = plan.withheld.filter { key in
            inventory.origin(of: key) == .foreign && content?.export.visibility(of: key) != .shadowed
        }
        guard let content else { return findings }
        // A file whose mark can't be read is sent again.
        try await forEach(plan.unverified) { key throws(MirrorFailure) in _ = try await self.inspect(key) }
        let stages = plan.uploads(given: inventory)
        progress.total = .init(files: stages.joined().count, bytes: stages.joined().reduce(0) { $0 + $1.size })
        let uploader = MirrorUploader(
            client: client, prefix: inventory.prefix, export: content.export, store: store, isCurrent: isCurrent)
        for stage in stages {
            try await forEach(stage, bytes: { Int(min($0.size, UInt64(S3Upload.partSize))) }) {
                file throws(MirrorFailure) in try await self.send(file, with: uploader)
            }
        }
        if !findings.hasOldPages { try await deleteOwn(plan.obsolete, isNameSecret: false) }
        return findings
    }

    private func plan(_ files: [MirrorFile]?, isThorough: Bool, isWithheld: (String) -> Bool)
        async throws(MirrorFailure) -> MirrorPlan
    {
        let listing: [S3Object]
        do { listing = try await client.list(maxCount: Self.maxObjects) } catch { throw .bucket(error) }
        inventory.update(
            listing.lazy.map { (key: $0.key, etag: $0.etag, modified: $0.modified) }, isThorough: isThorough)
        return MirrorPlan(files: files, keys: listing.lazy.map(\.key), inventory: inventory, isWithheld: isWithheld)
    }

    /// Reads an object's mark into the inventory. Returns the provider's refusal, if any.
    private func inspect(_ key: String) async throws(MirrorFailure) -> S3Error? {
        inventory.forgetOrigin(of: key)
        do {
            if let (object, headers) = try await client.head(key) {
                inventory.didInspect(key, etag: object.etag, mark: headers[MirrorMark.header])
            } else {
                inventory.didRemove(key)
            }
            return nil
        } catch {
            guard error.kind == .denied || error.kind == .rejected else { throw .bucket(error) }
            return error
        }
    }

    private func send(_ file: MirrorFile, with uploader: MirrorUploader) async throws(MirrorFailure) {
        inventory.forgetOrigin(of: file.key)
        do {
            let etag = try await uploader.send(file)
            inventory.didWrite(file.key, etag: etag, version: file.version)
            (progress.sent.files, progress.sent.bytes) = (progress.sent.files + 1, progress.sent.bytes + file.size)
        } catch {
            // One name that the provider doesn't take must not hold back the whole site.
            let isLong = inventory.prefix.utf8.count + file.key.utf8.count > Self.maxSafeKeySize
            guard case .bucket(let cause) = error, cause.kind == .rejected || isLong && cause.kind == .unavailable,
                findings.refusalCount < Self.maxRefusals
            else { throw error }
            if file.isPage, inventory.origin(of: file.key) != nil { findings.hasOldPages = true }
            recordRefusal(of: file.key, "can't be written, because \(cause)")
        }
    }

    /// Deletes those of the objects that have the mirror's mark at this moment.
    private func deleteOwn(_ keys: [String], isNameSecret: Bool) async throws(MirrorFailure) {
        let candidates = keys.filter { inventory.origin(of: $0) != .foreign }
        for start in stride(from: 0, to: candidates.count, by: S3Client.maxKeysPerRequest) {
            let batch = Array(candidates[start...].prefix(S3Client.maxKeysPerRequest))
            try await forEach(batch) { key throws(MirrorFailure) in
                guard let refusal = try await self.inspect(key) else { return }
                await self.recordRefusal(of: isNameSecret ? nil : key, "can't be read, because \(refusal)")
            }
            let own = batch.filter { if case .own? = inventory.origin(of: $0) { true } else { false } }
            guard isCurrent() else { throw .superseded }
            let kept: [(key: String, reason: String)]
            do { kept = try await client.delete(own) } catch { throw .bucket(error) }
            for (key, reason) in kept { recordRefusal(of: isNameSecret ? nil : key, "can't be deleted: \(reason)") }
            progress.deleted += max(0, own.count - kept.count)
        }
    }

    private func recordRefusal(of key: String?, _ text: String) {
        findings.refusalCount += 1
        guard findings.firstRefusal == nil else { return }
        findings.firstRefusal = (key.map { RemoteText.sanitized($0) } ?? "a file that isn't public") + " " + text
    }

    /// Runs `body` for the items in parallel. After a failure no item starts, and the running ones are awaited.
    private func forEach<Item: Sendable>(
        _ items: [Item], bytes: (Item) -> Int = { _ in 0 },
        _ body: @escaping @Sendable (Item) async throws(MirrorFailure) -> Void
    ) async throws(MirrorFailure) {
        let failure = await withTaskGroup(of: (bytes: Int, failure: MirrorFailure?).self) { group in
            var (running, bytesInFlight, failure) = (0, 0, MirrorFailure?.none)
            for item in items {
                let size = bytes(item)
                while running == S3Client.maxParallelRequests || bytesInFlight + size > Self.maxBytesInFlight,
                    let done = await group.next()
                {
                    (running, bytesInFlight, failure) = (
                        running - 1, bytesInFlight - done.bytes, failure ?? done.failure
                    )
                }
                if failure == nil, !isCurrent() { failure = .superseded }
                guard failure == nil else { break }
                (running, bytesInFlight) = (running + 1, bytesInFlight + size)
                group.addTask {
                    do throws(MirrorFailure) { try await body(item) } catch { return (size, error) }
                    return (size, nil)
                }
            }
            for await done in group { failure = failure ?? done.failure }
            return failure
        }
        if let failure { throw failure }
    }
}
