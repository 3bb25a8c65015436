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
struct NodeSite: Sendable {
    /// The page that every card comes with.
    static let packaged = sampleRelease(0)

    private enum Step: Sendable {
        case keep([UInt8], number: UInt32)
        case serve(PublishedRelease)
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
    private var service: [HostAction] = []
    /// Whether nothing more fits on the disk.
    var isFull = false
    private var wanted: ReleaseID?
    /// What comes beside it.
    var collecting: ReleaseID?
    private var waiting: [(step: Step, at: Instant)] = []

    init(_ boot: HostBoot) {
        releases = Set(boot.disk.keys.compactMap { Self.release(in: $0) }).union([Self.packaged])
        active = ReleaseID(String(decoding: boot.disk["active"] ?? [], as: UTF8.self)) ?? Self.packaged
        guard !releases.contains(active) else { return }
        (lost, active) = (active, Self.packaged)
    }

    static func name(of release: ReleaseID) -> String { "release \(release)" }

    private static func release(in name: String) -> ReleaseID? {
        name.hasPrefix("release ") ? ReleaseID(name.dropFirst("release ".count)) : nil
    }

    var nextDeadline: Instant? { waiting.map(\.at).min() }

    /// Somebody puts a release onto this node's disk.
    mutating func add(_ release: ReleaseID) -> [HostAction] {
        releases.insert(release)
        return [.store(Self.name(of: release), [1])]
    }

    /// Keeps whether the node is out of service; always before the shared records that say the same.
    mutating func keep(isDraining: Bool) -> [HostAction] {
        let written = [HostAction.store("draining", [isDraining ? 1 : 0])]
        service = isFull ? written : []
        return isFull ? [] : written
    }

    mutating func keep(_ bytes: [UInt8], number: UInt32, in time: Duration, at now: Instant) {
        // What waits to be written is replaced by what is newer. A release that is there already is told of at once, in the middle of the
        // node's other wishes: then the older one comes last.
        let isOld = waiting.contains { if case .keep(_, let other) = $0.step { other > number } else { false } }
        guard !isOld else { return }
        waiting.removeAll { if case .keep = $0.step { true } else { false } }
        waiting.append((.keep(bytes, number: number), now.advanced(by: time)))
    }

    mutating func serve(_ release: PublishedRelease, in time: Duration, at now: Instant) {
        waiting.append((.serve(release), now.advanced(by: time)))
    }

    /// What is to be fetched from there; nil if it is on the disk already.
    mutating func fetch(_ release: ReleaseID, from sources: [SitePeer]) -> HostAction? {
        (wanted, collecting) = (release, nil)
        return releases.contains(release) ? nil : .fetch(Self.name(of: release), from: sources.map(\.address))
    }

    /// Which release has come, or has not; nil if it is not wanted any more.
    mutating func fetched(_ name: String, _ isThere: Bool) -> ReleaseID? {
        guard let release = Self.release(in: name) else { return nil }
        if isThere { releases.insert(release) }
        return release == wanted ? release : nil
    }

    /// The disk has finished something: what to write, and what to tell the node.
    mutating func advance(
        at now: Instant
    ) -> (written: [HostAction], tell: (inout SiteReplication) -> [SiteReplication.Action])? {
        guard let index = waiting.firstIndex(where: { $0.at <= now }) else { return nil }
        switch waiting.remove(at: index).step {
        case .keep(_, let number) where isFull: return ([], { $0.persistFailed(number, at: now) })
        case .keep(let bytes, let number):
            defer { service = [] }
            return (service + [.store("site", bytes)], { $0.persistCompleted(number, at: now) })
        case .serve(let release):
            active = release.edition.release
            return ([.store("active", Array("\(active)".utf8))], { $0.activationCompleted(release.edition, at: now) })
        }
    }
}
