public import Releases
public import Wire

/// Which release every node of a cluster serves: how they come to the same answer, and when each of them changes over.
///
/// Somebody publishes on one node. Its release gets the next number, and all others get to hear of it. Each fetches what it
/// lacks. Who has all of it on the disk says *ready*; as soon as all that live are ready, each of them changes over. So visitors
/// get one version or the other from every node, and never half of one. A node that is too slow is left behind: it serves nothing
/// until it has caught up. What nobody has whole any more, because its publisher died half-way, is given up: it was never served,
/// and the publisher itself forgets it at its next start.
///
/// As long as nobody has published, each node serves what it has by itself (``OwnSite``). If those differ, the leader publishes its
/// own, and the others keep theirs on the list.
///
/// It is a value without clock, disk and network: it is told what happens, and answers with what to do. The shell fetches and
/// serves; see ``Action``.
public struct SiteAgreement: Sendable {
    /// This node.
    let node: NodeID
    /// What all nodes are to have the same.
    public internal(set) var records = SharedRecords()
    var lineage = Lineage()
    /// The release that visitors get; nil while nobody has published.
    public internal(set) var served: Edition?
    /// The release that is to be served next; once it is, it stays here.
    public internal(set) var goal: PublishedRelease?
    var stage = Stage.ready
    /// What this node serves while nobody has published, or would.
    public internal(set) var own: OwnSite?

    /// What the node's site folder held when it was last read or published: what people have changed there since tells what they
    /// want. Nil if it never was.
    public var folder: ReleaseID?

    /// The releases that are whole on this node's disk.
    var held: Set<ReleaseID> = []
    /// What is fetched beside the goal.
    var collecting = Collecting()
    /// The drafts that the shell shows to those who have their address.
    var shownDrafts: [SiteDraft] = []

    /// The sites of hosts that have one beside the main one, as the records with this mark hold them.
    var hosted = (sites: HostedSites(SharedRecords()), mark: UInt64(0))
    /// The removals, as the records with this mark hold them.
    var removals = (list: Removals([]), mark: UInt64(0))
    /// What this node publishes for them as soon as all others have it.
    var launches: [HostName: Launch] = [:]
    /// What the shell serves of them.
    var shownSites: [HostedSite] = []

    /// The other members that are present and share their site.
    var peers: [NodeID: KnownNode] = [:]
    /// Who has the floating address.
    var leader: NodeID?
    /// The fingerprint of the cluster's key, as a number: the first shared record begins under it.
    public var keyMark: UInt64 = 0

    /// What was last told of this node, under which number.
    var told = Standing()
    var toldNumber: UInt32 = 0
    /// What the disk has of this, and what it was asked to keep.
    var disk: DiskState
    /// What the shell is fetching.
    var fetching: Edition?
    /// The release that the shell is changing over to; the next one waits for that.
    var switchingTo: PublishedRelease?
    /// Whether others serve a later release than this node, which can't follow at once: then it serves nothing.
    public internal(set) var isBehind = false
    /// Whether another member that lives lacks the release that this node serves.
    public internal(set) var isAhead = false
    /// Since when others serve a later one.
    var overtakenSince: Instant?
    /// How often in a row the disk has refused.
    var failures = 0
    /// When there was a goal, and since when most of the members have it.
    var goalSince = Instant.zero
    var mostReadySince: Instant?
    /// Since when nobody has the goal whole.
    var orphanedSince: Instant?
    /// Since when the nodes' own sites differ.
    var differsSince: Instant?
    /// When conclusions are to be drawn again, whatever happens.
    var lookAt: Instant?

    /// How far this node is with its goal.
    enum Stage: Hashable, Sendable {
        /// The shell fetches it: so many bytes are missing; nil while that is not known.
        case fetching(UInt64?)
        /// It is there, and the disk does not know yet that it is the goal.
        case noting
        /// It can be served.
        case ready
        case stuck(SiteProblem, until: Instant)
    }

    /// What this node wants done.
    public enum Action: Hashable, Sendable {
        /// Send this to a member, sealed, as a message of the site's kind.
        case send([UInt8], to: NodeID)
        /// Bring all of a release onto the disk, in place of what was to be fetched before. `staged`, `isMissing` or `failed` say
        /// what becomes of it. `sources` have it whole; `receivers` lack it as well, and are getting it.
        case fetch(PublishedRelease, sources: [NodeID], receivers: [NodeID])
        /// Bring all of a listed release onto the disk, beside what is there: `collected` or `notCollected` says what becomes of it.
        /// A later `fetch` takes its place.
        case collect(PublishedRelease, sources: [NodeID], receivers: [NodeID])
        /// Stop that.
        case stopCollecting
        /// Serve a release from now on, which is on the disk; then call `activated`, or `failed`.
        case activate(PublishedRelease)
        /// Show these drafts, and no others, to those who have their keys.
        case showDrafts([SiteDraft])
        /// These hosts have sites of their own, and no others.
        case serveHosts([HostedSite])
        /// These releases have left the list: their files may go.
        case clear([ReleaseID])
        /// Keep this on the disk in place of what was kept before, and call `stored` with the number when it is there, or
        /// `notStored`.
        case store([UInt8], number: UInt32)
        /// Tell people.
        case tell(SiteEvent)
    }

    /// A node as its disk has it.
    /// - Parameters:
    ///   - session: this run of the node.
    ///   - keyMarks: the fingerprints, as numbers, of the keys that its cluster has or had, the newest first.
    ///   - kept: what `Action.store` wrote last; nil for a node that has never shared anything.
    ///   - active: the release that the store says was active last.
    public init(_ session: Session, keyMarks: [UInt64], kept: [UInt8]?, active: ReleaseID?) {
        node = session.node
        disk = DiskState(beginning: UInt32(truncatingIfNeeded: session.salt) >> 1)
        keyMark = keyMarks.first ?? 0
        defer { readHostedSites() }
        guard let kept else { return }
        guard let state = KeptSite(decoding: kept) else {
            // What visitors got last is all that is left to go by.
            own = active.map { release in
                OwnSite(
                    PublishedRelease(Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: release)),
                    isPackaged: false)
            }
            return
        }
        take(state, active: active)
        // Its card has been given the key of another cluster.
        if !keyMarks.contains(state.keyMark) { _ = leave(for: keyMark, at: .zero) }
    }

    private mutating func take(_ state: KeptSite, active: ReleaseID?) {
        (lineage, records, served, own) = (state.lineage, state.records, state.served, state.own)
        folder = state.folder
        // The power may have failed in the moment between the change and the note that it was made.
        if let goal = state.goal, goal.edition.release == active { served = goal.edition }
        goal = served.flatMap { edition in
            [state.goal].compactMap { $0 }.first { $0.edition == edition }
                ?? ReleaseList(records).releases.first { $0.edition == edition } ?? PublishedRelease(edition)
        }
    }

    /// What visitors got when a node stopped that has kept this, if it was published.
    public static func served(as kept: [UInt8]?, active: ReleaseID?) -> ReleaseID? {
        guard let kept else { return nil }
        guard let state = KeptSite(decoding: kept) else { return active }
        if let goal = state.goal?.edition.release, goal == active { return goal }
        if let served = state.served?.release { return served }
        // Its cluster has joined another one, or has another key, and nobody has published since.
        return state.own.flatMap { $0.release.edition.release == state.folder ? nil : $0.release.edition.release }
    }

    /// Whether this is whole. Else the store's own history is all that tells of earlier releases.
    public static func isWhole(_ kept: [UInt8]) -> Bool { KeptSite(decoding: kept) != nil }

    /// The releases that were on the list when a node stopped that has kept this.
    public static func listed(in kept: [UInt8]?) -> [ReleaseID] {
        guard let kept, let state = KeptSite(decoding: kept) else { return [] }
        let lists = [ReleaseList(state.records)] + HostedSites(state.records).lists
        return lists.flatMap(\.releases).map(\.edition.release)
    }

    /// What is to be on the disk.
    var state: KeptSite {
        var state = KeptSite()
        (state.keyMark, state.lineage, state.served) = (keyMark, lineage, served)
        (state.own, state.folder, state.records) = (own, folder, records)
        // One after the other: if the power fails during a change, this says what the node was changing to.
        state.goal = switchingTo ?? (isHere ? goal : nil)
        return state
    }

    /// The same as the bytes that `Action.store` has kept.
    public var kept: [UInt8] { state.encoded }

    /// Whether this node has not heard yet what any other serves.
    public var isUnsure: Bool { !peers.values.contains { $0.standing != nil } }

    /// The list of releases.
    public var list: ReleaseList { ReleaseList(records) }

    /// When to call `deadlineReached`; nil while there is nothing to wait for.
    public var nextDeadline: Instant? {
        var next = lookAt
        for peer in peers.values {
            for instant in [peer.speakAt, peer.recordsAt] {
                if let instant, instant < next ?? instant.advanced(by: .seconds(1)) { next = instant }
            }
        }
        return next
    }

    /// Time has come to, or passed, `nextDeadline`.
    public mutating func deadlineReached(at now: Instant) -> [Action] {
        guard let due = nextDeadline, due <= now else { return [] }
        return settle(at: now)
    }
}
