import Releases
import Wire

@testable import Publishing

/// Several `SiteReplication` instances whose messages, disk writes and activations complete immediately. Only a
/// prefetch waits until the test completes or fails it.
struct ReplicationNetwork {
    struct Prefetch: Equatable {
        let release: ReleaseID
        let sources: [NodeID]
    }

    private(set) var nodes: [NodeID: SiteReplication] = [:]
    /// The running prefetch of each node.
    private(set) var prefetches: [NodeID: Prefetch] = [:]
    /// What each node shows to those who have the address.
    private(set) var drafts: [NodeID: [SiteDraft]] = [:]
    /// What each node serves at hosts that have a site of their own.
    private(set) var hosts: [NodeID: [HostedSite]] = [:]
    /// How often somebody was asked for a release beside the current one.
    private(set) var collections = 0
    private(set) var now = Instant.zero
    /// What is still to be done, in its order.
    private var wanted: [(node: NodeID, action: SiteReplication.Action)] = []
    private var isPerforming = false
    private var sessions: [NodeID: Session] = [:]

    init(_ count: UInt64) {
        for number in 1...count { add(number, holding: []) }
    }

    /// A node with these releases on its disk.
    mutating func add(_ number: UInt64, holding releases: [ReleaseID]) {
        let session = Session(node: node(number), bootCounter: 1, salt: number)
        sessions[session.node] = session
        nodes[session.node] = SiteReplication(session, keyFingerprints: [7], persisted: nil, active: nil)
        tell(number) { $0.setStoredReleases(releases, at: $1) }
        introduce()
    }

    /// A node is gone for good.
    mutating func remove(_ number: UInt64) {
        (nodes[node(number)], sessions[node(number)], prefetches[node(number)]) = (nil, nil, nil)
        introduce()
    }

    /// None of them hears another.
    mutating func separate() {
        for node in nodes.keys.sorted() { change(node) { $0.update(members: [], leader: nil, at: $1) } }
    }

    /// All of them hear each other, or only these.
    mutating func introduce(leader: UInt64? = nil, only: [UInt64]? = nil) {
        let sessions = sessions.filter { only?.contains($0.key.low) ?? true }
        for node in sessions.keys.sorted() {
            let others = sessions.values.filter { $0.node != node }.sorted { $0.node < $1.node }
            let members = others.map { SiteMember($0, isAlive: true) }
            change(node) { $0.update(members: members, leader: leader.map { PublishingTests.node($0) }, at: $1) }
        }
    }

    mutating func tell(_ number: UInt64, _ word: (inout SiteReplication, Instant) -> [SiteReplication.Action]) {
        change(node(number), word)
    }

    mutating func publish(_ release: ReleaseID, on number: UInt64) {
        tell(number) {
            $0.publish(PublishedRelease(Edition(number: 0, publisher: node(0), release: release)), at: $1).actions
        }
        run(for: .seconds(1))
    }

    /// What the node was to collect has come.
    mutating func bring(to number: UInt64) {
        guard let prefetch = prefetches.removeValue(forKey: node(number)) else { return }
        tell(number) { $0.prefetchCompleted(prefetch.release, at: $1) }
        run(for: .seconds(1))
    }

    mutating func run(for time: Duration) {
        let end = now.advanced(by: time)
        while let next = nodes.compactMap({ $0.value.nextDeadline }).min(), next <= end {
            now = max(now, next)
            for node in nodes.keys.sorted() { change(node) { $0.deadlineReached(at: $1) } }
        }
        now = end
    }

    private mutating func change(
        _ node: NodeID, _ word: (inout SiteReplication, Instant) -> [SiteReplication.Action]
    ) {
        guard var replication = nodes[node] else { return }
        wanted += word(&replication, now).map { (node, $0) }
        nodes[node] = replication
        guard !isPerforming else { return }
        isPerforming = true
        while !wanted.isEmpty {
            let (node, action) = wanted.removeFirst()
            perform(action, of: node)
        }
        isPerforming = false
    }

    private mutating func perform(_ action: SiteReplication.Action, of node: NodeID) {
        switch action {
        case .send(let bytes, let other):
            guard let sender = sessions[node] else { return }
            change(other) { (try? $0.receive(bytes[...], from: sender, at: $1)) ?? [] }
        case .fetch(let release, let sources, _):
            prefetches[node] = nil
            guard !sources.isEmpty else {
                return change(node) { $0.releaseFailed(release.edition.release, .unreachable, at: $1) }
            }
            change(node) { $0.fetchCompleted(release.edition.release, at: $1) }
        case .prefetch(let release, let sources, _):
            prefetches[node] = Prefetch(release: release.edition.release, sources: sources)
            collections += 1
        case .cancelPrefetch: prefetches[node] = nil
        case .activate(let release): change(node) { $0.activationCompleted(release.edition, at: $1) }
        case .persist(_, let number): change(node) { $0.persistCompleted(number, at: $1) }
        case .serveDrafts(let drafts): self.drafts[node] = drafts
        case .serveHosts(let sites): hosts[node] = sites
        case .deleteReleases, .report: break
        }
    }
}
