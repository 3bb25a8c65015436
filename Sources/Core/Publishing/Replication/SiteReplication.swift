public import ClusterState
public import Releases
public import Wire

/// The state machine that replicates releases, and decides when each node activates a release.
///
/// A release published on any node gets the next number and becomes every node's *target*. Each node fetches what it
/// lacks and reports *ready*. Once all live nodes are ready, each activates the release, so clients get the old or the
/// new version but never part of one. A node that is too slow is left behind and serves nothing until it has caught up.
/// A release that no node has completely, because its publisher died midway, is abandoned: it was never served, and the
/// publisher forgets it at its next start.
///
/// Until the first publish, each node serves its ``LocalSite``. If the local sites differ, the leader publishes its
/// own, and the others stay on the release list.
///
/// This type uses no clock, disk or network. It takes events and returns ``Action`` values, which the daemon executes.
public struct SiteReplication: Sendable {
    /// This node.
    let node: NodeID
    /// This node's replica of the shared records, which include the release lists.
    public internal(set) var replica: RecordReplica
    /// The edition that this node serves; nil until the first publish.
    public internal(set) var served: Edition?
    /// The release to serve next. It remains the target after it is activated.
    public internal(set) var target: PublishedRelease?
    var targetState = TargetState.ready
    /// The site that this node serves as long as nothing has been published.
    public internal(set) var localSite: LocalSite?

    /// The release that the site folder held when it was last read or published; nil if it never was.
    ///
    /// The user's later edits to the folder are detected against this baseline.
    public var folderRelease: ReleaseID?

    /// Set from the loss of the persisted state until `endLoss`. The node serves and publishes nothing meanwhile.
    public var loss: RecordLoss?

    /// The releases that are completely on this node's disk.
    var storedReleases: Set<ReleaseID> = []
    /// The background fetch of releases other than the target.
    var prefetch = PrefetchState()
    /// The drafts last sent to the daemon.
    var servedDrafts: [SiteDraft] = []

    /// A cache of the decoded release lists, with the digest of the records that it was built from.
    var lists = (main: ReleaseList(SharedRecords()), hosted: HostedSites(SharedRecords()), digest: UInt64(0))
    /// The hosted sites' releases that this node makes current once all peers have them.
    var rollouts: [HostName: Rollout] = [:]
    /// The hosted sites last sent to the daemon.
    var servedHostedSites: [HostedSite] = []

    /// The other members that are present and take part in replication.
    var peers: [NodeID: PeerReplica] = [:]
    /// The holder of the floating address.
    var leader: NodeID?
    /// The fingerprint of the cluster's newest key.
    public var keyFingerprint: UInt64 {
        get { replica.keyFingerprint }
        set { replica.keyFingerprint = newValue }
    }

    /// The status last sent to peers, whose sequence number is `statusSequence`.
    var sentStatus = ReplicaStatus()
    var statusSequence: UInt32 = 0
    var relay: SummaryRelay
    /// The requested and completed writes of the persisted state.
    var stateWrites: StateWriteTracker
    /// The edition that the daemon is fetching.
    var activeFetch: Edition?
    /// The release that the daemon is activating. The next activation waits for it.
    var activating: PublishedRelease?
    /// Whether peers serve a later release that this node can't activate promptly. The node then serves nothing.
    public internal(set) var isBehind = false
    /// Whether a live peer lacks the release that this node serves.
    public internal(set) var isAhead = false
    /// Since when a peer has had a later release than the served one.
    var staleSince: Instant?
    /// The number of consecutive storage failures, which sets the backoff.
    var storageFailures = 0
    /// When the current target was set.
    var targetSince = Instant.zero
    /// Since when a majority of the live nodes has had the target.
    var quorumSince: Instant?
    /// Since when no node has had the complete target.
    var orphanedSince: Instant?
    /// Since when the nodes' local sites have differed.
    var localSitesDifferSince: Instant?
    /// When to reconcile again, even if no event arrives.
    var reconcileAt: Instant?

    /// This node's progress with its target.
    enum TargetState: Hashable, Sendable {
        /// The daemon is fetching the target. The value is the number of missing bytes, or nil if unknown.
        case fetching(UInt64?)
        /// The files are on disk, but the persisted state doesn't name the target yet.
        case persisting
        /// The target can be served.
        case ready
        /// Fetching or activating failed, and is retried at `until`.
        case stuck(SiteProblem, until: Instant)
    }

    /// Work for the daemon to execute.
    public enum Action: Hashable, Sendable {
        /// Send this payload to a peer as a sealed site message.
        case send([UInt8], to: NodeID)
        /// Fetch a release, replacing any running fetch, and report with `updateFetchProgress`, `fetchCompleted` or
        /// `releaseFailed`.
        ///
        /// `sources` have the complete release; `receivers` are fetching it too.
        case fetch(PublishedRelease, sources: [NodeID], receivers: [NodeID])
        /// Fetch a listed release in the background, and report with `prefetchCompleted` or `prefetchFailed`.
        ///
        /// A later `fetch` replaces the prefetch.
        case prefetch(PublishedRelease, sources: [NodeID], receivers: [NodeID])
        /// Cancel the running prefetch.
        case cancelPrefetch
        /// Start serving a release that is on disk, and report with `activationCompleted` or `releaseFailed`.
        case activate(PublishedRelease)
        /// Serve exactly these drafts to clients that have their keys.
        case serveDrafts([SiteDraft])
        /// Serve exactly these hosted sites.
        case serveHosts([HostedSite])
        /// Delete the files of these releases, which are no longer listed.
        case deleteReleases([ReleaseID])
        /// Replace the state file with these bytes, and pass `sequence` to `persistCompleted` or `persistFailed`.
        case persist([UInt8], sequence: UInt32)
        /// Report an event to the user.
        case report(SiteEvent)
    }

    /// Restores a node's replication state from its disk.
    /// - Parameters:
    ///   - session: This run of the node.
    ///   - keyFingerprints: The fingerprints of the cluster's current and former keys, newest first.
    ///   - persisted: The bytes of the last `Action.persist`; nil if there never was one.
    ///   - active: The last active release according to the object store.
    public init(_ session: Session, keyFingerprints: [UInt64], persisted: [UInt8]?, active: ReleaseID?) {
        (node, relay) = (session.node, SummaryRelay(session))
        stateWrites = StateWriteTracker(startingAt: UInt32(truncatingIfNeeded: session.salt) >> 1)
        replica = RecordReplica(node: node, keyFingerprint: keyFingerprints.first ?? 0)
        defer { refreshLists() }
        guard let persisted else { return }
        guard let state = PersistedSiteState(decoding: persisted) else {
            // The state file is corrupt, so fall back to the release that was served last.
            localSite = active.map { release in
                LocalSite(
                    PublishedRelease(Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: release)),
                    isPackaged: false)
            }
            return
        }
        restore(state, active: active)
        // The node's card was given the key of another cluster.
        if state.keyFingerprint != 0, !keyFingerprints.contains(state.keyFingerprint) {
            _ = joinCluster(withKey: keyFingerprint, at: .zero)
        } else if served != state.served, let activated = state.target {
            listActivated(activated, isFirst: state.served == nil)
        }
    }

    private mutating func restore(_ state: PersistedSiteState, active: ReleaseID?) {
        replica = RecordReplica(
            node: node, keyFingerprint: keyFingerprint, records: state.records, lineage: state.lineage)
        (served, localSite, folderRelease) = (state.served, state.localSite, state.folderRelease)
        for var removal in HostedSites(records).listsIncludingRemoved.compactMap(\.removal) where removal.stamp == nil {
            removal.stamp = SiteRemoval.stampBeforeUpdate
            removal.write(to: &replica)
        }
        // The power may have failed after the activation but before it was persisted.
        if let target = state.target, target.edition.release == active { served = target.edition }
        target = served.flatMap { edition in
            // After a completed activation, only the list has the stamp.
            (ReleaseList(records).releases + [state.target].compactMap { $0 }).first { $0.edition == edition }
                ?? PublishedRelease(edition)
        }
    }

    /// Returns the published release that the node served when it stopped, given its persisted state.
    public static func servedRelease(from persisted: [UInt8]?, active: ReleaseID?) -> ReleaseID? {
        guard let persisted else { return nil }
        guard let state = PersistedSiteState(decoding: persisted) else { return active }
        if let target = state.target?.edition.release, target == active { return target }
        if let served = state.served?.release { return served }
        // The cluster joined another one or changed its key, and nothing has been published since.
        return state.localSite.flatMap {
            $0.release.edition.release == state.folderRelease ? nil : $0.release.edition.release
        }
    }

    /// Whether the persisted state is intact. If not, only the object store's history knows earlier releases.
    public static func isIntact(_ persisted: [UInt8]) -> Bool { PersistedSiteState(decoding: persisted) != nil }

    /// Makes the persisted state valid under any cluster key, because the node has lost its key.
    public static func detachedFromKey(_ persisted: [UInt8]) -> [UInt8]? {
        var state = PersistedSiteState(decoding: persisted)
        state?.keyFingerprint = 0
        return state?.encoded
    }

    /// Returns the shared records in the persisted state; none if it is missing or corrupt.
    public static func records(in persisted: [UInt8]?) -> SharedRecords {
        persisted.flatMap { PersistedSiteState(decoding: $0) }?.records ?? SharedRecords()
    }

    /// Returns the releases of all sites that are listed in the persisted state.
    public static func listedReleases(in persisted: [UInt8]?) -> [ReleaseID] {
        let records = records(in: persisted)
        let lists = [ReleaseList(records)] + HostedSites(records).lists
        return lists.flatMap(\.releases).map(\.edition.release)
    }

    /// The state that should be on disk.
    var stateToPersist: PersistedSiteState {
        var state = PersistedSiteState()
        (state.keyFingerprint, state.lineage, state.served) = (keyFingerprint, replica.lineage, served)
        (state.localSite, state.folderRelease, state.records) = (localSite, folderRelease, records)
        // A running activation takes precedence, so that after a power cut the file names the release being activated.
        state.target = activating ?? (isTargetOnDisk ? target : nil)
        if state.target?.edition == served { state.target?.stamp = nil }
        return state
    }

    /// The current state, encoded as for `Action.persist`.
    public var encodedState: [UInt8] { stateToPersist.encoded }

    /// Whether the last requested write has reached the disk.
    public var isPersisted: Bool { stateWrites.persistedSequence == stateWrites.requestedSequence }

    /// Whether no peer has sent its status yet.
    public var hasNoPeerStatus: Bool { !peers.values.contains { $0.status != nil } }

    /// The main site's release list.
    public var releaseList: ReleaseList { lists.digest == records.digest ? lists.main : ReleaseList(records) }

    /// When to call `deadlineReached`; nil while there is nothing to wait for.
    public var nextDeadline: Instant? {
        var next = reconcileAt
        func consider(_ instant: Instant?) { if let instant { next = min(next ?? instant, instant) } }
        consider(replica.nextDeadline)
        consider(relay.deadline)
        for peer in peers.values { consider(peer.statusDueAt) }
        return next
    }

    /// Reconciles if `nextDeadline` has been reached.
    public mutating func deadlineReached(at now: Instant) -> [Action] {
        guard let due = nextDeadline, due <= now else { return [] }
        return reconcile(at: now)
    }
}
