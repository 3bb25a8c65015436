internal import Wire

/// Decides what one node does next for one folder. It does no I/O.
///
/// Only the holder of etcd's lease has a live folder, and `data/fence` stops the app before that lease can time out.
/// The other nodes pull its snapshots. A node that finds itself without the lease seals its live folder as a final
/// snapshot. So an election only compares snapshots, and a planned move is an election in which a successor has the
/// final one.
struct FolderMachine {
    enum Source: Equatable {
        case snapshot(SnapshotID)
        /// The node's own state folder.
        case local
        case empty
    }

    enum Step: Equatable {
        /// Take the lease and write this record, unless the record has changed.
        case acquire(FolderRecord)
        /// Make the live folder.
        case open(Epoch, Source)
        /// Write this record, while the lease lasts.
        case record(FolderRecord)
        case start
        /// Take a snapshot, unless nothing has changed since this one.
        case snapshot(since: SnapshotID?)
        /// Stop the app, and turn the live folder into a final snapshot.
        case seal
        case release
        case fetch(SnapshotID, parent: SnapshotID?, from: NodeID)
        /// Set a snapshot aside, unless it is equal to `base`.
        case keep(SnapshotID, base: SnapshotID?)
        case drop(SnapshotID, forRoom: Bool)
    }

    /// The progress of a planned move, while the app still runs.
    private enum Handover {
        case idle
        /// A snapshot is being taken, so that most changes move before the app stops.
        case snapshotting
        /// A successor has yet to fetch this one.
        case awaiting(SnapshotID)
    }

    /// The time between snapshots.
    var interval: Duration

    private var vacantSince: Instant?
    /// When this node first saw that the last lease had ended. The record's revision identifies that lease.
    private var leaseEnd: (revision: Int, at: Instant)?
    private var lastSnapshot: Instant?
    private var lastDrop: (snapshot: SnapshotID, at: Instant)?
    /// The oldest snapshot that no other node has, and when this node first saw it.
    private var unreplicated: (snapshot: SnapshotID, since: Instant)?
    private var handover = Handover.idle
    private var sealedAt: Instant?
    /// Since when no node is known to run the app.
    private var ownerlessSince: Instant?

    /// How long the other copies may lack a snapshot, and still take over by themselves.
    static let maxLag = Duration.seconds(600)
    /// How long an election waits for a node that is present.
    static let electionTimeout = Duration.seconds(10)
    /// How long after a renewal the fence has certainly stopped the app, with the time between its checks.
    static let fenceTimeout = Duration.seconds(FolderLeases.timeout.fence + 1)
    /// How long the app may be stopped for a successor to fetch the final snapshot.
    static let maxHandover = Duration.seconds(60)
    /// Longer than a takeover. After that, requests no longer wait.
    static let maxMove = Duration.seconds(45)

    init(interval: Duration) { self.interval = interval }

    /// The result of the election; nil while the lease is taken, or unknown.
    func election(in view: FolderView, at now: Instant) -> FolderView.Election? {
        guard let keys = view.keys, keys.lease == nil else { return nil }
        // etcd may revoke a lease before its timeout, such as after a stall.
        let ended = leaseEnd.flatMap { $0.revision == keys.record.revision ? $0.at : nil } ?? now
        if view.lastOwnerMayRun, ended.duration(to: now) < Self.fenceTimeout { return .pending }
        return view.election(waitsForPeers: (vacantSince ?? now).duration(to: now) < Self.electionTimeout)
    }

    /// Returns this node's role, which decides where requests go. An owner keeps the `since` of its `current` role.
    mutating func role(after current: FolderRole?, in view: FolderView, at now: Instant) -> FolderRole {
        ownerlessSince = view.own.isRunning || view.owner?.isRunning == true ? nil : ownerlessSince ?? now
        if view.own.isRunning { return current.flatMap { $0.isOwner ? $0 : nil } ?? .owner(since: now) }
        guard let ownerlessSince, ownerlessSince.duration(to: now) < Self.maxMove, view.keys != nil else {
            return .standby
        }
        return [.ambiguous, .outdated, .impossible].contains(election(in: view, at: now)) ? .standby : .moving
    }

    /// Returns the next step; nil if none is due. The caller executes it, and calls again with a new view.
    /// - Parameter time: The seconds since 1970.
    mutating func nextStep(in view: FolderView, at now: Instant, time: UInt64) -> Step? {
        vacantSince = view.keys != nil && view.keys?.lease == nil ? vacantSince ?? now : nil
        guard let keys = view.keys, view.own.freeBytes != nil else { return nil }
        if keys.lease == nil, leaseEnd?.revision != keys.record.revision { leaseEnd = (keys.record.revision, now) }
        let (own, epoch) = (view.own, keys.lease?.node == view.node ? keys.lease?.epoch : nil)
        if own.problem != nil, let step = prune(view, at: now) { return step }
        if let live = own.live, live != epoch || own.newest?.epoch == live && own.newest?.isFinal == true {
            return .seal
        }
        if let epoch { return lead(epoch, keys.record, view, at: now) }
        (lastSnapshot, unreplicated, handover, sealedAt) = (nil, nil, .idle, nil)
        guard election(in: view, at: now) == .node(view.node) else {
            return setAside(in: view) ?? prune(view, at: now) ?? fetch(in: view)
        }
        var record = keys.record
        if own.newest == nil { record.loss = nil }
        if let base = own.newest, record.owner == nil ? !base.isFinal : !keys.endsWith(base) {
            record.loss = .init(node: record.owner, base: base, time: time)
        }
        (record.owner, record.revision) = ("\(view.node)", keys.revision)
        return .acquire(record)
    }

    private mutating func lead(_ epoch: Epoch, _ record: FolderRecord, _ view: FolderView, at now: Instant) -> Step? {
        let own = view.own
        guard let newest = own.newest, newest.epoch == epoch else {
            if own.live != nil { return .snapshot(since: nil) }
            guard view.mayStart(view.node) else { return .release }
            return .open(epoch, own.newest.map(Source.snapshot) ?? (own.hasLocal ? .local : .empty))
        }
        if let floor = floor(after: record, view, at: now) {
            var record = record
            (record.floor, record.choice) = (floor, nil)
            return .record(record)
        }
        let successors = view.successors
        guard own.live != nil else {
            sealedAt = sealedAt ?? now
            let isOverdue = sealedAt.map { $0.duration(to: now) > Self.maxHandover } == true
            return successors.isEmpty || isOverdue || successors.contains { $0.newest == newest } ? .release : nil
        }
        if case .snapshotting = handover { handover = .awaiting(newest) }
        if !view.shouldLeave || successors.isEmpty {
            handover = .idle
        } else if case .awaiting(let needed) = handover {
            if successors.contains(where: { $0.newest.map { $0 >= needed } == true }) { return .seal }
        } else {
            (handover, lastSnapshot) = (.snapshotting, nil)
        }
        if lastSnapshot.map({ $0.duration(to: now) >= interval }) ?? true {
            lastSnapshot = now
            return .snapshot(since: newest)
        }
        return own.isRunning ? setAside(in: view) ?? prune(view, at: now) : .start
    }

    /// Returns the floor that should replace the record's: the newest snapshot that another node has, or has lacked for
    /// too long.
    private mutating func floor(after record: FolderRecord, _ view: FolderView, at now: Instant) -> SnapshotID? {
        let own = view.own
        // The record may be that of a deleted folder.
        guard let floor = record.floor, record.choice == nil, own.live == nil || own.continues(floor) else {
            return own.newest
        }
        let replicated = view.copies.filter { $0.key != view.node }.compactMap(\.value.newest).filter {
            $0.epoch == own.newest?.epoch
        }.max()
        if let replicated, replicated > floor { return replicated }
        if unreplicated.map({ $0.snapshot <= floor }) ?? true {
            unreplicated = own.snapshots.first { $0 > floor }.map { ($0, now) }
        }
        return unreplicated.map { $0.since.duration(to: now) >= Self.maxLag } == true ? own.newest : nil
    }

    /// Of the snapshots that the owner has gone on without, the last one of each epoch is kept.
    private func setAside(in view: FolderView) -> Step? {
        let own = view.own
        guard let owner = view.owner, let abandoned = own.snapshots.first(where: { !owner.continues($0) }) else {
            return nil
        }
        guard abandoned == own.snapshots.last(where: { $0.epoch == abandoned.epoch }) else {
            return .drop(abandoned, forRoom: false)
        }
        return .keep(abandoned, base: own.snapshots.last { $0.epoch == abandoned.epoch && owner.continues($0) })
    }

    private mutating func prune(_ view: FolderView, at now: Instant) -> Step? {
        let own = view.own
        let needsRoom = own.needsRoom
        // A copy's newest snapshot is the parent of its next transfer. And the last one of an epoch may have to be kept.
        let needed = view.copies.values.compactMap(\.newest)
        let oldest = (needsRoom ? own.snapshots : own.expired).first { snapshot in
            !needed.contains(snapshot)
                && (view.owner?.continues(snapshot) == true
                    || snapshot != own.snapshots.last { $0.epoch == snapshot.epoch })
        }
        guard let oldest else { return nil }
        // A snapshot can't be deleted while it is being sent.
        if let lastDrop, lastDrop.snapshot == oldest, lastDrop.at.duration(to: now) < interval { return nil }
        lastDrop = (oldest, now)
        return .drop(oldest, forRoom: needsRoom)
    }

    /// Without an owner, a node with the newest snapshot may be unable to start from it.
    private func fetch(in view: FolderView) -> Step? {
        let sources = view.copies.filter { view.keys?.lease?.node ?? $0.key == $0.key }
        let offers = sources.compactMap { node, copy in copy.newest.map { (snapshot: $0, node: node) } }
        guard view.placed.contains(view.node), let best = offers.max(by: <),
            view.own.newest.map({ $0 < best.snapshot }) ?? true
        else { return nil }
        let parent = view.own.snapshots.last { sources[best.node]?.snapshots.contains($0) == true }
        return .fetch(best.snapshot, parent: parent, from: best.node)
    }
}
