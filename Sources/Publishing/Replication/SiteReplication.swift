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
/// As long as nobody has published, each node serves what it has by itself (``LocalSite``). If those differ, the leader publishes its
/// own, and the others keep theirs on the list.
///
/// It is a value without clock, disk and network: it is told what happens, and answers with what to do. The shell fetches and
/// serves; see ``Action``.
public struct SiteReplication: Sendable {
    /// This node.
    let node: NodeID
    /// What all nodes are to have the same.
    public internal(set) var records = SharedRecords()
    var lineage = Lineage()
    /// The release that visitors get; nil while nobody has published.
    public internal(set) var served: Edition?
    /// The release that is to be served next; once it is, it stays here.
    public internal(set) var target: PublishedRelease?
    var targetState = TargetState.ready
    /// What this node serves while nobody has published, or would.
    public internal(set) var localSite: LocalSite?

    /// What the node's site folder held when it was last read or published: what people have changed there since tells what they
    /// want. Nil if it never was.
    public var folderRelease: ReleaseID?

    /// The releases that are whole on this node's disk.
    var storedReleases: Set<ReleaseID> = []
    /// What is fetched beside the goal.
    var prefetch = PrefetchState()
    /// The drafts that the shell shows to those who have their address.
    var servedDrafts: [SiteDraft] = []

    /// The sites of hosts that have one beside the main one, as the records with this mark hold them.
    var hosted = (sites: HostedSites(SharedRecords()), mark: UInt64(0))
    /// The removals, as the records with this mark hold them.
    var tombstones = (list: Tombstones([]), mark: UInt64(0))
    /// What this node publishes for them as soon as all others have it.
    var rollouts: [HostName: Rollout] = [:]
    /// What the shell serves of them.
    var servedHostedSites: [HostedSite] = []

    /// The other members that are present and share their site.
    var peers: [NodeID: PeerReplica] = [:]
    /// Who has the floating address.
    var leader: NodeID?
    /// The fingerprint of the cluster's key, as a number: the first shared record begins under it.
    public var keyFingerprint: UInt64 = 0

    /// What was last told of this node, under which number.
    var sentStatus = ReplicaStatus()
    var statusSequence: UInt32 = 0
    /// What the disk has of this, and what it was asked to keep.
    var persistence: PersistenceState
    /// What the shell is fetching.
    var activeFetch: Edition?
    /// The release that the shell is changing over to; the next one waits for that.
    var activating: PublishedRelease?
    /// Whether others serve a later release than this node, which can't follow at once: then it serves nothing.
    public internal(set) var isBehind = false
    /// Whether another member that lives lacks the release that this node serves.
    public internal(set) var isAhead = false
    /// Since when others serve a later one.
    var staleSince: Instant?
    /// How often in a row the disk has refused.
    var storageFailures = 0
    /// When there was a goal, and since when most of the members have it.
    var targetSince = Instant.zero
    var quorumSince: Instant?
    /// Since when nobody has the goal whole.
    var orphanedSince: Instant?
    /// Since when the nodes' own sites differ.
    var localSitesDifferSince: Instant?
    /// When conclusions are to be drawn again, whatever happens.
    var reconcileAt: Instant?

    /// How far this node is with its goal.
    enum TargetState: Hashable, Sendable {
        /// The shell fetches it: so many bytes are missing; nil while that is not known.
        case fetching(UInt64?)
        /// It is there, and the disk does not know yet that it is the goal.
        case persisting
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
        /// Bring all of a listed release onto the disk, beside what is there: `collected` or `prefetchFailed` says what becomes of it.
        /// A later `fetch` takes its place.
        case prefetch(PublishedRelease, sources: [NodeID], receivers: [NodeID])
        /// Stop that.
        case cancelPrefetch
        /// Serve a release from now on, which is on the disk; then call `activated`, or `failed`.
        case activate(PublishedRelease)
        /// Show these drafts, and no others, to those who have their keys.
        case serveDrafts([SiteDraft])
        /// These hosts have sites of their own, and no others.
        case serveHosts([HostedSite])
        /// These releases have left the list: their files may go.
        case deleteReleases([ReleaseID])
        /// Keep this on the disk in place of what was kept before, and call `stored` with the number when it is there, or
        /// `notStored`.
        case persist([UInt8], sequence: UInt32)
        /// Tell people.
        case report(SiteEvent)
    }

    /// A node as its disk has it.
    /// - Parameters:
    ///   - session: this run of the node.
    ///   - keyMarks: the fingerprints, as numbers, of the keys that its cluster has or had, the newest first.
    ///   - kept: what `Action.store` wrote last; nil for a node that has never shared anything.
    ///   - active: the release that the store says was active last.
    public init(_ session: Session, keyFingerprints: [UInt64], persisted: [UInt8]?, active: ReleaseID?) {
        node = session.node
        persistence = PersistenceState(startingAt: UInt32(truncatingIfNeeded: session.salt) >> 1)
        keyFingerprint = keyFingerprints.first ?? 0
        defer { refreshHostedSites() }
        guard let persisted else { return }
        guard let state = PersistedSiteState(decoding: persisted) else {
            // What visitors got last is all that is left to go by.
            localSite = active.map { release in
                LocalSite(
                    PublishedRelease(Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: release)),
                    isPackaged: false)
            }
            return
        }
        restore(state, active: active)
        // Its card has been given the key of another cluster.
        if !keyFingerprints.contains(state.keyFingerprint) { _ = joinCluster(withKey: keyFingerprint, at: .zero) }
    }

    private mutating func restore(_ state: PersistedSiteState, active: ReleaseID?) {
        (lineage, records, served, localSite) = (state.lineage, state.records, state.served, state.localSite)
        folderRelease = state.folderRelease
        // The power may have failed in the moment between the change and the note that it was made.
        if let target = state.target, target.edition.release == active { served = target.edition }
        target = served.flatMap { edition in
            [state.target].compactMap { $0 }.first { $0.edition == edition }
                ?? ReleaseList(records).releases.first { $0.edition == edition } ?? PublishedRelease(edition)
        }
    }

    /// What visitors got when a node stopped that has kept this, if it was published.
    public static func servedRelease(from persisted: [UInt8]?, active: ReleaseID?) -> ReleaseID? {
        guard let persisted else { return nil }
        guard let state = PersistedSiteState(decoding: persisted) else { return active }
        if let target = state.target?.edition.release, target == active { return target }
        if let served = state.served?.release { return served }
        // Its cluster has joined another one, or has another key, and nobody has published since.
        return state.localSite.flatMap {
            $0.release.edition.release == state.folderRelease ? nil : $0.release.edition.release
        }
    }

    /// Whether this is whole. Else the store's own history is all that tells of earlier releases.
    public static func isIntact(_ persisted: [UInt8]) -> Bool { PersistedSiteState(decoding: persisted) != nil }

    /// The releases that were on the list when a node stopped that has kept this.
    public static func listedReleases(in persisted: [UInt8]?) -> [ReleaseID] {
        guard let persisted, let state = PersistedSiteState(decoding: persisted) else { return [] }
        let lists = [ReleaseList(state.records)] + HostedSites(state.records).lists
        return lists.flatMap(\.releases).map(\.edition.release)
    }

    /// What is to be on the disk.
    var stateToPersist: PersistedSiteState {
        var state = PersistedSiteState()
        (state.keyFingerprint, state.lineage, state.served) = (keyFingerprint, lineage, served)
        (state.localSite, state.folderRelease, state.records) = (localSite, folderRelease, records)
        // One after the other: if the power fails during a change, this says what the node was changing to.
        state.target = activating ?? (isTargetOnDisk ? target : nil)
        return state
    }

    /// The same as the bytes that `Action.store` has kept.
    public var encodedState: [UInt8] { stateToPersist.encoded }

    /// Whether this node has not heard yet what any other serves.
    public var hasNoPeerStatus: Bool { !peers.values.contains { $0.status != nil } }

    /// The list of releases.
    public var releaseList: ReleaseList { ReleaseList(records) }

    /// When to call `deadlineReached`; nil while there is nothing to wait for.
    public var nextDeadline: Instant? {
        var next = reconcileAt
        for peer in peers.values {
            for instant in [peer.statusDueAt, peer.syncDueAt] {
                if let instant, instant < next ?? instant.advanced(by: .seconds(1)) { next = instant }
            }
        }
        return next
    }

    /// Time has come to, or passed, `nextDeadline`.
    public mutating func deadlineReached(at now: Instant) -> [Action] {
        guard let due = nextDeadline, due <= now else { return [] }
        return reconcile(at: now)
    }
}
