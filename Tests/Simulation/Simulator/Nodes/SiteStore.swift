import NodeCore
import Publishing
import Releases
import Wire

/// Returns a deterministic release ID for this number.
func sampleRelease(_ number: UInt64) -> ReleaseID {
    var writer = ByteWriter()
    for _ in 0..<4 { writer.writeInteger(number) }
    return ReleaseID(bytes: writer.bytes) ?? sampleRelease(0)
}

/// Simulates the daemon's release store and site state file. Writes take time, and unfinished ones are lost in a crash.
struct SiteStore: Sendable {
    /// The default page that is shipped on every SD card.
    static let packaged = sampleRelease(0)

    private enum DiskOperation: Sendable {
        case writeState([UInt8], number: UInt32)
        case activate(PublishedRelease)
    }

    /// The releases that are completely on the disk.
    private(set) var releases: Set<ReleaseID>
    /// The release that is served.
    private(set) var active: ReleaseID
    /// The releases that were served, the latest first.
    private(set) var history: [ReleaseID]
    /// Whether requests are refused for now, as they are after a start.
    var isWithheld = true
    /// Whether the active release is missing from the disk. Nothing is served in its place.
    var isDamaged: Bool { !releases.contains(active) }
    /// The write of the drain state that a full disk has deferred, or empty.
    private var unwrittenDrainState: [HostAction] = []
    var isFull = false
    /// The release that the node last asked for in order to serve it.
    private var fetching: ReleaseID?
    /// The release that is being fetched in the background.
    var prefetching: ReleaseID?
    private var pending: [(operation: DiskOperation, at: Instant)] = []

    init(_ boot: HostBoot) {
        releases = Set(boot.disk.keys.compactMap { Self.release(in: $0) }).union([Self.packaged])
        history = boot.text("active").split(separator: "\n").compactMap { ReleaseID($0) }
        active = history.first ?? Self.packaged
    }

    static func fileName(of release: ReleaseID) -> String { "release \(release)" }

    private static func release(in name: String) -> ReleaseID? {
        name.hasPrefix("release ") ? ReleaseID(name.dropFirst("release ".count)) : nil
    }

    var nextDeadline: Instant? { pending.map(\.at).min() }

    /// Adds a release, and returns its disk write.
    mutating func add(_ release: ReleaseID) -> [HostAction] {
        releases.insert(release)
        return [.store(Self.fileName(of: release), [1])]
    }

    /// Returns the write of the drain state, or defers it if the disk is full. It always precedes the write of the
    /// replicated records that contain the same drain.
    mutating func storeDrainState(isDraining: Bool) -> [HostAction] {
        let writes = [HostAction.store("draining", [isDraining ? 1 : 0])]
        unwrittenDrainState = isFull ? writes : []
        return isFull ? [] : writes
    }

    /// Queues a write of the replicated site state. `number` increases with each version.
    mutating func scheduleStateWrite(_ bytes: [UInt8], number: UInt32, after latency: Duration, at now: Instant) {
        // A newer version replaces a pending one. Versions can arrive out of order, because fetching a stored release
        // completes synchronously, in the middle of the node's other actions. A new identity starts at a random number.
        let isSuperseded = pending.contains {
            if case .writeState(_, let other) = $0.operation { (1...100).contains(other &- number) } else { false }
        }
        guard !isSuperseded else { return }
        pending.removeAll { if case .writeState = $0.operation { true } else { false } }
        pending.append((.writeState(bytes, number: number), now.advanced(by: latency)))
    }

    mutating func scheduleActivation(_ release: PublishedRelease, after latency: Duration, at now: Instant) {
        pending.append((.activate(release), now.advanced(by: latency)))
    }

    /// Starts a fetch, and cancels any prefetch. Returns nil if the release is already on the disk.
    mutating func fetch(_ release: ReleaseID, from sources: [SitePeer]) -> HostAction? {
        (fetching, prefetching) = (release, nil)
        return releases.contains(release) ? nil : .fetch(Self.fileName(of: release), from: sources.map(\.address))
    }

    /// Records a transfer's result. Returns its release, or nil if the node no longer waits for it.
    mutating func fetchCompleted(_ name: String, _ succeeded: Bool) -> ReleaseID? {
        guard let release = Self.release(in: name) else { return nil }
        if succeeded { releases.insert(release) }
        return release == fetching ? release : nil
    }

    /// Completes one due operation, and returns its writes and a closure that notifies the node. Nil if none is due.
    mutating func completeNextOperation(
        at now: Instant
    ) -> (writes: [HostAction], notify: (inout SiteReplication) -> [SiteReplication.Action])? {
        guard let index = pending.firstIndex(where: { $0.at <= now }) else { return nil }
        switch pending.remove(at: index).operation {
        case .writeState(_, let number) where isFull: return ([], { $0.persistFailed(number, at: now) })
        case .writeState(let bytes, let number):
            defer { unwrittenDrainState = [] }
            return (unwrittenDrainState + [.store("site", bytes)], { $0.persistCompleted(number, at: now) })
        case .activate(let release):
            active = release.edition.release
            history = [active] + history.filter { $0 != active }
            let text = history.map { "\($0)" }.joined(separator: "\n")
            return ([.store("active", Array(text.utf8))], { $0.activationCompleted(release.edition, at: now) })
        }
    }
}
