internal import FeatureKit
internal import LinuxPlatform
internal import Outside
internal import Releases
internal import Synchronization

/// This node's bundles: how they are stored, and for how long.
///
/// A bundle stays while it is wanted, in use, or held. The latest one that has entered here is held for an hour, so that
/// the owner has time to start the update.
final class BundleStore: Sendable {
    private struct State {
        /// Nil until the cluster's target is known.
        var wanted: Set<String>?
        var held: (digest: ObjectID, result: CheckedBundle?)?
        /// The names that a task has locked, with the progress of its transfer.
        var locked: [String: BundleProgress] = [:]
        /// The bundles that this process has hashed.
        var verified: Set<ObjectID> = []
    }

    private static let holdTime = Duration.seconds(3600)
    /// How often to look whether a disk that was full has room for the reserve again.
    private static let refillInterval = Duration.seconds(60)
    private static let lockPollInterval = Duration.milliseconds(200)

    let folder: BundleFolder
    private let state = Mutex(State())
    private let holdCount = LatestValue(0)
    private let pruneRequests = LatestValue(0)

    init(_ folder: BundleFolder) { self.folder = folder }

    /// Deletes what is no longer needed, until the task is cancelled.
    func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { [self] in
                await holdCount.run(forEach: { $0 > 0 ? $0 : nil }) { [self] _ in
                    guard await sleepUnlessCancelled(Self.holdTime) else { return }
                    state.withLock { $0.held = nil }
                    requestPrune()
                }
            }
            group.addTask { [folder] in
                while folder.hasReserve {
                    try? await Self.onThread { folder.fillReserve() }
                    guard await sleepUnlessCancelled(Self.refillInterval) else { return }
                }
            }
            for await _ in pruneRequests.values() { try? await Self.onThread { prune() } }
        }
    }

    /// Sets the digests of the bundles to keep. Doesn't block.
    func keep(_ digests: Set<String>) {
        let hasChanged = state.withLock { state in
            defer { state.wanted = digests }
            return state.wanted != digests
        }
        if hasChanged { requestPrune() }
    }

    /// Stores a bundle that `fill` writes, and returns its digest. Only one can arrive at a time.
    /// - Parameter fill: Runs on a thread that may block.
    func add(progress: @escaping BundleProgress.Handler, fill: (BundleWriter) async throws -> Void)
        async throws(BundleError) -> ObjectID
    {
        guard tryLock(BundleFolder.incoming) else {
            throw BundleError(.busy, "This node is busy with another bundle. Wait until that has arrived.")
        }
        defer { unlock(BundleFolder.incoming) }
        return try await Self.onThread {
            state.withLock { $0.held = nil }
            prune()
            let writer = try BundleWriter(BundleFolder.incoming, in: folder, progress: progress)
            defer { writer.discard() }
            try writer.restart()
            try await fill(writer)
            guard writer.size > 0, let digest = writer.digest else {
                throw BundleError(.refused, "The file is empty, so it isn't a bundle.")
            }
            hold(digest)
            try commit(writer, as: digest)
            return digest
        }
    }

    /// Makes sure that this node has an intact copy of a bundle. Concurrent calls for one digest share the transfer.
    /// - Parameter fill: Completes the partial file, which stays if it throws. It runs on a thread that may block.
    func complete(
        _ digest: ObjectID, progress: @escaping BundleProgress.Handler, fill: (BundleWriter) async throws -> Void
    )
        async throws(BundleError)
    {
        let name = digest.description
        while !tryLock(name) {
            if let current = state.withLock({ $0.locked[name] }) { progress(current) }
            guard await sleepUnlessCancelled(Self.lockPollInterval) else { throw .cancelled }
        }
        defer { unlock(name) }
        try await Self.onThread {
            if try await isIntact(digest) { return }
            folder.remove(digest)
            prune()
            let writer = try BundleWriter(name, in: folder) { [self] current in
                state.withLock { $0.locked[name] = current }
                progress(current)
            }
            defer { if writer.size == 0 { writer.discard() } }
            try await writer.resume()
            if writer.digest != digest { try await fill(writer) }
            guard writer.digest == digest else { throw BundleError(.unavailable, "The bundle is incomplete.") }
            try commit(writer, as: digest)
        }
    }

    /// Keeps a bundle for an hour, in place of the one that was held, and remembers the result of its check.
    func hold(_ digest: ObjectID, result: CheckedBundle? = nil) {
        state.withLock { $0.held = (digest, result) }
        holdCount.update { $0 += 1 }
    }

    /// Returns the result of the check, if the bundle is still held.
    func heldResult(of digest: ObjectID) -> CheckedBundle? {
        state.withLock { $0.held?.digest == digest ? $0.held?.result : nil }
    }

    /// Deletes a bundle that has failed its check, unless it is wanted: other nodes may be able to use it.
    func reject(_ digest: ObjectID) async {
        let isWanted = state.withLock { state in
            if state.held?.digest == digest { state.held = nil }
            return state.wanted?.contains(digest.description) == true
        }
        if !isWanted { try? await Self.onThread { folder.remove(digest) } }
    }

    /// Runs `body` on a thread that may block.
    static func onThread<Value: Sendable>(_ body: () async throws -> Value) async throws(BundleError) -> Value {
        do { return try await BlockingThread.run(name: "bramble-bundle", body) } catch { throw BundleError(error) }
    }

    private func commit(_ writer: BundleWriter, as digest: ObjectID) throws(SystemError) {
        try writer.commit(as: digest)
        state.withLock { _ = $0.verified.insert(digest) }
    }

    /// A file from before this process started is hashed once, because a card can damage it.
    private func isIntact(_ digest: ObjectID) async throws -> Bool {
        guard folder.size(of: digest) != nil else { return false }
        if state.withLock({ $0.verified.contains(digest) }) { return true }
        var hasher = ContentHasher()
        do {
            try await BundleFolder.read(folder.path(of: digest)) { hasher.update($0) }
        } catch is SystemError {
            return false
        }
        guard hasher.digest == digest.description else { return false }
        state.withLock { _ = $0.verified.insert(digest) }
        return true
    }

    private func tryLock(_ name: String) -> Bool {
        state.withLock { state in
            guard state.locked[name] == nil else { return false }
            state.locked[name] = BundleProgress()
            return true
        }
    }

    private func unlock(_ name: String) { state.withLock { $0.locked[name] = nil } }

    private func requestPrune() { pruneRequests.update { $0 &+= 1 } }

    private func prune() {
        folder.prune { name in
            state.withLock { state in
                if state.locked[name] != nil || state.held?.digest.description == name { return true }
                return state.wanted?.contains(name) ?? (name != BundleFolder.incoming)
            }
        }
    }
}
