import NodeCore
import Publishing
import Releases
import Wire

/// The releases that simulated people publish: any number makes one.
func sampleRelease(_ number: UInt64) -> ReleaseID {
    var writer = ByteWriter()
    for _ in 0..<4 { writer.writeInteger(number) }
    return ReleaseID(bytes: writer.bytes) ?? sampleRelease(0)
}

/// What the daemon does around a node for its site: the disk takes its time, and what it has not finished when the power fails is
/// not there.
struct SiteStore: Sendable {
    /// The page that every card comes with.
    static let packaged = sampleRelease(0)

    private enum DiskOperation: Sendable {
        case writeState([UInt8], number: UInt32)
        case activate(PublishedRelease)
    }

    /// What is on the disk, whole.
    private(set) var releases: Set<ReleaseID>
    /// What visitors get.
    private(set) var active: ReleaseID
    /// Whether they get nothing for now. So it begins.
    var isWithheld = true
    /// A release that was served, and whose files are damaged.
    private(set) var lost: ReleaseID?
    /// Whether the node is out of service, as long as the disk has not taken that in.
    private var unwrittenDrainState: [HostAction] = []
    /// Whether nothing more fits on the disk.
    var isFull = false
    private var fetching: ReleaseID?
    /// What comes beside it.
    var prefetching: ReleaseID?
    private var pending: [(operation: DiskOperation, at: Instant)] = []

    init(_ boot: HostBoot) {
        releases = Set(boot.disk.keys.compactMap { Self.release(in: $0) }).union([Self.packaged])
        active = ReleaseID(String(decoding: boot.disk["active"] ?? [], as: UTF8.self)) ?? Self.packaged
        guard !releases.contains(active) else { return }
        (lost, active) = (active, Self.packaged)
    }

    static func fileName(of release: ReleaseID) -> String { "release \(release)" }

    private static func release(in name: String) -> ReleaseID? {
        name.hasPrefix("release ") ? ReleaseID(name.dropFirst("release ".count)) : nil
    }

    var nextDeadline: Instant? { pending.map(\.at).min() }

    /// Somebody puts a release onto this node's disk.
    mutating func add(_ release: ReleaseID) -> [HostAction] {
        releases.insert(release)
        return [.store(Self.fileName(of: release), [1])]
    }

    /// Keeps whether the node is out of service; always before the shared records that say the same.
    mutating func storeDrainState(isDraining: Bool) -> [HostAction] {
        let writes = [HostAction.store("draining", [isDraining ? 1 : 0])]
        unwrittenDrainState = isFull ? writes : []
        return isFull ? [] : writes
    }

    mutating func scheduleStateWrite(_ bytes: [UInt8], number: UInt32, after latency: Duration, at now: Instant) {
        // What waits to be written is replaced by what is newer. A release that is there already is told of at once, in the middle of the
        // node's other wishes: then the older one comes last.
        let isSuperseded = pending.contains {
            if case .writeState(_, let other) = $0.operation { other > number } else { false }
        }
        guard !isSuperseded else { return }
        pending.removeAll { if case .writeState = $0.operation { true } else { false } }
        pending.append((.writeState(bytes, number: number), now.advanced(by: latency)))
    }

    mutating func scheduleActivation(_ release: PublishedRelease, after latency: Duration, at now: Instant) {
        pending.append((.activate(release), now.advanced(by: latency)))
    }

    /// What is to be fetched from there; nil if it is on the disk already.
    mutating func fetch(_ release: ReleaseID, from sources: [SitePeer]) -> HostAction? {
        (fetching, prefetching) = (release, nil)
        return releases.contains(release) ? nil : .fetch(Self.fileName(of: release), from: sources.map(\.address))
    }

    /// Which release has come, or has not; nil if it is not wanted any more.
    mutating func fetchCompleted(_ name: String, _ succeeded: Bool) -> ReleaseID? {
        guard let release = Self.release(in: name) else { return nil }
        if succeeded { releases.insert(release) }
        return release == fetching ? release : nil
    }

    /// The disk has finished something: what to write, and what to tell the node.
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
            return ([.store("active", Array("\(active)".utf8))], { $0.activationCompleted(release.edition, at: now) })
        }
    }
}
