internal import Wire

/// Moves a node's ``SettingsStore`` through three stages, and knows which states each stage includes.
///
/// The *working* store has everything that was merged or written. The daemon saves it and puts it in force, which makes
/// it *committed*; only that is shown to peers. It is *verified* once the daemon has seen that the node is no worse off.
/// Each version of the working store has a *generation*.
struct SettingsJournal: Sendable {
    /// A store with its generation, and the encoding and digest of its shared part.
    ///
    /// It is an immutable class, because three inline stores would make every copy of a `Node` slower.
    final class Version: Sendable {
        let store: SettingsStore
        let generation: UInt64
        let blob: Blob

        init(store: SettingsStore, generation: UInt64, blob: Blob) {
            (self.store, self.generation, self.blob) = (store, generation, blob)
        }
    }

    /// How many digests are remembered. A peer whose digest was forgotten only costs one transfer.
    private static let maxDigests = 128
    private static let retryDelay = Duration.seconds(2)

    private(set) var working: Version
    private(set) var committed: Version
    private(set) var verifiedGeneration: UInt64 = 0
    /// Counts the changes of the committed digest, starting at 1. Peers use it to say how much they have.
    private(set) var revision: UInt32 = 1
    /// When to retry a failed commit; nil unless the last one failed.
    private(set) var retryAt: Instant?
    private var inFlight: Version?
    /// Whether the disk may differ from `committed`.
    private var needsWrite: Bool
    /// The digests of the states that the working store includes, each with the first generation that does.
    private var included: [(digest: UInt64, generation: UInt64)] = []

    init(_ store: SettingsStore, needsWrite: Bool) {
        working = Version(store: store, generation: 0, blob: Blob(store.shared.encoded))
        (committed, self.needsWrite) = (working, needsWrite)
        include(Blob.emptySettings.digest)
        include(working.blob.digest)
    }

    /// Whether everything is committed.
    var isIdle: Bool { inFlight == nil && working.generation == committed.generation }

    /// When to call `takeCommit` again.
    var nextDeadline: Instant? { inFlight == nil ? retryAt : nil }

    /// Returns the first generation that includes the state with this digest; nil if none is known to.
    func generation(including digest: UInt64) -> UInt64? { included.first { $0.digest == digest }?.generation }

    /// Changes the working store.
    mutating func update(_ change: (inout SettingsStore) -> Void) {
        var store = working.store
        change(&store)
        guard store != working.store else { return }
        let blob = store.shared == working.store.shared ? working.blob : Blob(store.shared.encoded)
        working = Version(store: store, generation: working.generation + 1, blob: blob)
        include(blob.digest)
    }

    /// Merges a peer's state into the working store.
    mutating func merge(_ shared: SharedSettings, digest: UInt64) {
        update { store in
            let own = store.shared
            store.shared.merge(shared)
            LostSettings.record(of: [own, shared], in: &store.shared)
        }
        include(digest)
    }

    /// Changes the store in a way that leaves the values in force as they are, and shows the result to peers at once.
    mutating func reset(_ change: (inout SettingsStore) -> Void) {
        update(change)
        included = []
        include(Blob.emptySettings.digest)
        include(working.blob.digest)
        setCommitted(working)
        needsWrite = true
    }

    /// Returns the version for the daemon to commit; nil if there is none, or the previous commit hasn't ended.
    mutating func takeCommit(at now: Instant) -> Version? {
        guard inFlight == nil, needsWrite || !isIdle, retryAt.map({ $0 <= now }) ?? true else { return nil }
        (inFlight, needsWrite) = (working, false)
        return working
    }

    mutating func commitCompleted(_ generation: UInt64) {
        guard let version = inFlight, version.generation == generation else { return }
        (inFlight, retryAt) = (nil, nil)
        if generation >= committed.generation { setCommitted(version) }
    }

    mutating func commitFailed(_ generation: UInt64, at now: Instant) {
        guard inFlight?.generation == generation else { return }
        (inFlight, retryAt, needsWrite) = (nil, now.advanced(by: Self.retryDelay), true)
    }

    /// Drops everything that isn't committed. What came from peers is downloaded again.
    mutating func discardUncommitted() {
        included.removeAll { $0.generation > committed.generation }
        working = Version(store: committed.store, generation: working.generation + 1, blob: committed.blob)
    }

    mutating func markVerified(_ generation: UInt64) { verifiedGeneration = max(verifiedGeneration, generation) }

    private mutating func setCommitted(_ version: Version) {
        if version.blob.digest != committed.blob.digest { revision &+= 1 }
        committed = version
    }

    private mutating func include(_ digest: UInt64) {
        guard generation(including: digest) == nil else { return }
        // The first entry is the empty state, which every new node starts with.
        if included.count == Self.maxDigests { included.remove(at: 1) }
        included.append((digest, working.generation))
    }
}
