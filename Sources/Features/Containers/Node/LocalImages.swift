internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import Publishing
internal import Releases
internal import Synchronization
internal import Wire

/// The images that root has packed on this node, and what the releases in its store contain.
final class LocalImages: Sendable {
    /// What an app's release has.
    struct Contents: Sendable {
        /// Nil for a program without an image.
        let container: ContainerRelease?
        /// The folder as it was published; nil for none.
        let folder: Manifest.Entry?
    }

    private struct State {
        var contents: [ReleaseID: Contents] = [:]
        var packing: [ObjectID: Task<Void, Never>] = [:]
        var failures: [ObjectID: (failure: ImageFailure, retryAt: Instant, backoff: Backoff)] = [:]
        /// The image of each running build.
        var inUse: [ObjectID] = []
        var usedAt: [ObjectID: Instant] = [:]
    }

    private let store: ObjectStore
    private let logger: Logger
    private let state = Mutex(State())

    private static let folder = "/var/lib/bramble-containers/images"
    /// How long an image that no release needs stays after its last use. A build comes before its release.
    private static let gracePeriod = Duration.seconds(15)

    init(_ context: any FeatureContext) { (store, logger) = (context.sites.store, context.logger) }

    /// The packed images. Blocks.
    var installed: [ObjectID] {
        HelperSocket.pack.path == nil ? [] : Directory.names(in: Self.folder).compactMap { ObjectID($0) }
    }

    // MARK: - Releases

    /// Returns what a release has; nil if this node lacks it. Blocks unless it has been read before.
    func readContents(of release: ReleaseID) -> Contents? {
        if let known = knownContents(of: release) { return known }
        guard let manifest = try? store.manifest(release) else { return nil }
        let container = ContainerRelease(manifest, in: store)
        guard container != nil || manifest.files[AppSite.containerName] == nil else { return nil }
        let folder = container.map { $0.source ?? $0.program } ?? manifest.files[AppSite.archiveName]
        let contents = Contents(container: container, folder: folder)
        state.withLock { state in
            // Without images, nothing else empties it.
            if state.contents.count > 256 { state.contents = state.contents.filter { $0.value.container != nil } }
            state.contents[release] = contents
        }
        return contents
    }

    /// Returns what a release has, if that has been read. Doesn't block.
    func knownContents(of release: ReleaseID?) -> Contents? {
        release.flatMap { release in state.withLock { $0.contents[release] } }
    }

    /// Reads what a release has, on another thread.
    func contents(of release: ReleaseID?) async -> Contents? {
        guard let release else { return nil }
        if let known = knownContents(of: release) { return known }
        return try? await BlockingThread.run(name: "bramble-image", keepsCapabilities: true) {
            readContents(of: release)
        }
    }

    // MARK: - Images

    /// Whether an image is packed. If it isn't, that starts, or has failed and is retried after a backoff.
    func isReady(_ summary: ContainerRelease.Summary) throws(ImageFailure) -> Bool {
        try start(Self.image(of: summary), waitsAfterFailure: true) == nil
    }

    /// Packs an image unless that is done, and returns its ID.
    func prepare(_ summary: ContainerRelease.Summary) async throws(ImageFailure) -> ObjectID {
        let image = try Self.image(of: summary)
        // The task outlives a cancelled caller, so this can't await it.
        var isFirst = true
        while try start(image, waitsAfterFailure: !isFirst) != nil {
            isFirst = false
            guard await sleepUnlessCancelled(.milliseconds(100)) else { throw .cancelled }
        }
        return image
    }

    /// Keeps an image during a build whose release doesn't exist yet.
    func setInUse(_ image: ObjectID, _ isInUse: Bool) {
        state.withLock { state in
            if isInUse { return state.inUse.append(image) }
            if let index = state.inUse.firstIndex(of: image) { state.inUse.remove(at: index) }
            state.usedAt[image] = MonotonicClock.now()
        }
    }

    /// Why an image can't run on this node; nil if nothing is known. Doesn't block.
    func problem(with summary: ContainerRelease.Summary) -> ImageFailure? {
        do throws(ImageFailure) {
            let image = try Self.image(of: summary)
            return state.withLock { $0.failures[image]?.failure }
        } catch {
            return error
        }
    }

    /// Deletes the images that none of these releases has, and forgets other releases.
    func removeUnused(keeping releases: Set<ReleaseID>, installed: [ObjectID]) async {
        let now = MonotonicClock.now()
        let kept = state.withLock { state in
            state.contents = state.contents.filter { releases.contains($0.key) }
            state.usedAt = state.usedAt.filter { $0.value.advanced(by: Self.gracePeriod) > now }
            let wanted = Set(state.contents.values.compactMap { $0.container?.summary.localImage })
            state.failures = state.failures.filter { wanted.contains($0.key) || state.usedAt[$0.key] != nil }
            // The script would wait for the running one, and then delete its result.
            return state.packing.isEmpty ? wanted.union(state.usedAt.keys).union(state.inUse) : Set(installed)
        }
        guard !kept.isSuperset(of: installed) else { return }
        _ = try? await HelperSocket.pack.call { connection in
            _ = try connection.send(Array("keep \(kept.map(\.description).joined(separator: " "))\n".utf8)[...])
            return try connection.receiveLine()
        }
    }

    /// Ends all packing.
    func stop() async {
        for task in state.withLock({ Array($0.packing.values) }) {
            task.cancel()
            await task.value
        }
    }

    private static func image(of summary: ContainerRelease.Summary) throws(ImageFailure) -> ObjectID {
        guard let image = summary.localImage else {
            throw ImageFailure("Its image was downloaded without a version for linux/\(Processor.current).")
        }
        return image
    }

    /// Returns the task that packs an image; nil if it is packed.
    private func start(_ image: ObjectID, waitsAfterFailure: Bool) throws(ImageFailure) -> Task<Void, Never>? {
        let isPacked = HelperSocket.pack.path != nil && access("\(Self.folder)/\(image)", F_OK) == 0
        return try state.withLock { state throws(ImageFailure) in
            state.usedAt[image] = MonotonicClock.now()
            if isPacked { return nil }
            if let task = state.packing[image] { return task }
            if waitsAfterFailure, let last = state.failures[image], MonotonicClock.now() < last.retryAt {
                throw last.failure
            }
            let task = Task { await self.pack(image) }
            state.packing[image] = task
            return task
        }
    }

    private func pack(_ image: ObjectID) async {
        var failure: ImageFailure?
        do throws(ImageFailure) { try await HelperSocket.pack.call { try send(image, to: $0) } } catch {
            logger.error("an image can't be unpacked on this node: \(error)")
            failure = error
        }
        state.withLock { state in
            // An attempt may write gigabytes to the card.
            var backoff = state.failures[image]?.backoff ?? Backoff(from: .seconds(15), to: .seconds(6 * 3600))
            let retryAt = MonotonicClock.now().advanced(by: backoff.next())
            state.failures[image] = failure.map { ($0, retryAt, backoff) }
            (state.packing[image], state.usedAt[image]) = (nil, MonotonicClock.now())
        }
    }

    private func send(_ image: ObjectID, to connection: HelperConnection) throws {
        let damaged = ImageFailure("The image is incomplete on this node.", isTransient: true)
        guard let blobs = store.document(OCIManifest.self, image)?.blobs else { throw damaged }
        _ = try connection.send(Array("pack \(image)\n".utf8)[...])
        for blob in Set(blobs + [image]) {
            guard let size = try store.size(of: blob) else { throw damaged }
            // A size of 0 ends the list.
            guard size > 0, try connection.send(Array("\(size)\n".utf8)[...]) else { continue }
            try connection.send(file: store.filePath(of: blob))
        }
        _ = try connection.send(Array("0\n".utf8)[...])
        let response = try connection.receiveLine() ?? ""
        if response != "ok" { throw ImageFailure.packing(response) }
    }
}
