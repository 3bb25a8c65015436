internal import Balancing
internal import VRRP
internal import Wire

/// The peers that a holder has found to be lost or hung, by `ShareAnnouncement.shortID(of:)`.
struct FailedPeers: Sendable {
    var lost: Set<UInt32> = []
    var hung: Set<UInt32> = []

    func isLost(_ node: NodeID) -> Bool { !lost.isEmpty && lost.contains(ShareAnnouncement.shortID(of: node)) }
    func isHung(_ node: NodeID) -> Bool { !hung.isEmpty && hung.contains(ShareAnnouncement.shortID(of: node)) }
}

/// A holder's failure detector for the nodes that have client connections. It mirrors how Backups watch the holder.
///
/// A peer answers each advertisement with a heartbeat. If that is missing, its kernel is probed over a lifeline. The
/// verdict comes in two steps, because their cost differs if they are wrong. After less than an interval the peer is
/// `silent`, and only gets no new connections. After about six intervals it is `lost`, and its connections are reset.
/// On a slow or lossy link, each step takes about one `LinkMargin` longer.
struct PeerMonitor: Sendable {
    enum State: Sendable {
        case responsive
        /// Neither the daemon nor the kernel answers.
        case silent
        /// The kernel answers, and the daemon doesn't.
        case hung
        /// The lifeline has closed.
        case disconnected
        /// The daemon is gone, and the kernel has said so.
        case exited
        /// The machine is off or unreachable.
        case lost
    }

    /// What the node has to do for a peer.
    enum Task: Hashable, Sendable {
        case probe(NodeID)
        /// The peer has become `silent` or `hung`.
        case divert(NodeID, isSilent: Bool)
    }

    /// The durations that depend on the settings.
    struct Timing: Sendable {
        /// The advertisement interval.
        let interval: Duration
        /// The minimum extra time for a peer whose kernel answers.
        let gracePeriod: Duration

        /// A heartbeat normally arrives within a millisecond.
        var firstProbeDelay: Duration { max(interval / 8, .milliseconds(2)) }

        /// The time between two probes. A silent peer on a good link is lost as early as an outage of 100 ms allows.
        func probeSpacing(in state: State, margin: Duration) -> Duration {
            let step = max(interval / 4, .milliseconds(5))
            if state == .responsive { return step + margin / 6 }
            return state == .silent && margin == .zero ? step * 11 / 2 : step * 8 + margin / 6
        }
    }

    /// An advertisement that has not been answered yet.
    private struct Wait: Sendable {
        let since: Instant
        /// Nil if the peer can't be probed.
        var nextStepAt: Instant?
        var unansweredProbes = 0
        var hasKernelAnswered = false
    }

    private struct Peer: Sendable {
        var lifeline: LifelinePeer
        var state = State.responsive
        var changedAt: Instant
        var lastHeartbeatAt: Instant?
        var wait: Wait?
        var jitter = JitterEstimator()
        var margin = Duration.zero
        /// Whether gossip has the peer as suspect or dead.
        var isDoubted = false
        /// After a hang: until when other nodes may still have the peer as dead.
        var recoveryEndsAt: Instant?

        /// Whether the peer's kernel may have connections that gossip's verdict must not cut off.
        var mustStayInRing: Bool {
            state == .hung || state == .responsive && (recoveryEndsAt != nil || isDoubted && wait?.nextStepAt != nil)
        }

        /// Whether it has answered neither an advertisement nor a probe, and has no verdict yet.
        var isOverdue: Bool {
            guard state == .responsive, let wait, wait.nextStepAt != nil else { return false }
            return wait.unansweredProbes > 0 && !wait.hasKernelAnswered
        }

        /// Whether nothing comes from the peer's machine, as far as can be told.
        /// It doesn't await a slow link's verdict, which would delay the detection of this node's own isolation.
        var isUnheard: Bool {
            state == .silent || state == .lost || state == .responsive && wait != nil && wait?.nextStepAt == nil
                || isOverdue && margin > .zero
        }

        mutating func change(to state: State, at now: Instant) {
            if self.state == .hung, state == .responsive { recoveryEndsAt = now.advanced(by: recoveryPeriod) }
            (self.state, changedAt) = (state, now)
            wait?.unansweredProbes = 0
            if state != .silent, state != .hung { wait?.nextStepAt = nil }
        }
    }

    /// Sorted by node ID.
    private var peers: [Peer] = []

    /// How many unanswered probes make a peer silent, on a steady link and on others. Counting probes instead of time
    /// keeps a stall of this node from being taken for the peer's.
    private static let probesUntilSilent = (steady: 3, unsteady: 6)
    /// How many more make it lost.
    private static let probesUntilLost = 4
    /// How long a lost peer is remembered after gossip has declared it dead. Its clients are tickled meanwhile.
    private static let lostRetention = Duration.seconds(5)
    /// How long gossip needs to tell all nodes that a dead peer is alive.
    private static let recoveryPeriod = Duration.seconds(2)
    /// How long the lifeline to a new or recovered peer may take to connect.
    private static let connectTimeout = Duration.milliseconds(100)
    /// How long a closed lifeline waits for the refusal that shows that the machine is up.
    private static let refusalTimeout = Duration.milliseconds(500)
    /// How long a hung peer keeps its connections. systemd's watchdog restarts it much sooner.
    private static let maxHangDuration = Duration.seconds(60)

    var isEmpty: Bool { peers.isEmpty }

    /// When `advance` is to be called.
    var nextDeadline: Instant? {
        var next: Instant?
        for index in peers.indices {
            if let due = peers[index].wait?.nextStepAt { next = min(next ?? due, due) }
        }
        return next
    }

    /// The peers to keep a lifeline to.
    var lifelinePeers: [LifelinePeer] { peers.map(\.lifeline) }

    var lostNodes: [NodeID] { peers.filter { $0.state == .lost }.map(\.lifeline.node) }

    var failedPeers: FailedPeers {
        var failed = FailedPeers()
        for peer in peers {
            let id = ShareAnnouncement.shortID(of: peer.lifeline.node)
            if peer.state == .lost { failed.lost.insert(id) }
            if peer.mustStayInRing { failed.hung.insert(id) }
        }
        return failed
    }

    private func index(of node: NodeID) -> Int? { peers.firstIndex { $0.lifeline.node == node } }

    /// Whether the peer must get no new connections.
    func hasFailed(_ node: NodeID) -> Bool { index(of: node).map { peers[$0].state != .responsive } ?? false }

    /// Whether nothing comes from the peer's machine.
    func isUnheard(_ node: NodeID) -> Bool { index(of: node).map { peers[$0].isUnheard } ?? false }

    /// Since when a message from the peer is due; nil if none is.
    func waitingSince(_ node: NodeID) -> Instant? { index(of: node).flatMap { peers[$0].wait?.since } }

    var overduePeers: [NodeID] { peers.filter(\.isOverdue).map(\.lifeline.node) }

    // MARK: Events

    /// Starts waiting for a message from the peer, unless one has just arrived.
    mutating func expectMessage(
        from lifeline: LifelinePeer, margin: Duration = .zero, _ timing: Timing, at now: Instant
    ) {
        guard let index = index(of: lifeline.node) else {
            peers.append(Peer(lifeline: lifeline, changedAt: now))
            peers.sort { $0.lifeline.node < $1.lifeline.node }
            return expectMessage(from: lifeline, margin: margin, timing, at: now)
        }
        peers[index].lifeline = lifeline
        peers[index].margin = margin
        guard peers[index].state == .responsive, peers[index].wait == nil else { return }
        // A peer doesn't answer an advertisement that closely follows another.
        if let last = peers[index].lastHeartbeatAt, now < last.advanced(by: timing.interval / 2) { return }
        let delay = margin > .zero ? timing.firstProbeDelay + margin / 2 : timing.firstProbeDelay
        peers[index].wait = Wait(since: now, nextStepAt: now.advanced(by: delay))
    }

    /// Records any message from the peer. Returns whether it had been taken for failed.
    mutating func recordMessage(from node: NodeID, isHeartbeat: Bool, _ timing: Timing, at now: Instant) -> Bool {
        guard let index = index(of: node) else { return false }
        if let wait = peers[index].wait {
            peers[index].jitter.record(
                wait.since.duration(to: now), interval: timing.interval, base: timing.gracePeriod)
            peers[index].wait = nil
        }
        if isHeartbeat { peers[index].lastHeartbeatAt = now }
        guard peers[index].state != .responsive else { return false }
        peers[index].change(to: .responsive, at: now)
        return true
    }

    /// Records that the peer's kernel has acknowledged a probe.
    mutating func recordProbeAnswer(_ node: NodeID) {
        guard let index = index(of: node), let wait = peers[index].wait, wait.unansweredProbes > 0 else { return }
        peers[index].wait?.unansweredProbes = 0
        peers[index].wait?.hasKernelAnswered = true
    }

    /// Records that a probe couldn't be sent. If it was the first, there is no lifeline: the probe is retried while that
    /// may still be connecting, and then gossip has to decide. A later one is only queued behind unacknowledged ones.
    mutating func recordProbeUnavailable(_ node: NodeID, at now: Instant) {
        guard let index = index(of: node), peers[index].state == .responsive, let wait = peers[index].wait,
            wait.unansweredProbes == 1, !wait.hasKernelAnswered
        else { return }
        if now < peers[index].changedAt.advanced(by: Self.connectTimeout + peers[index].margin) {
            peers[index].wait?.unansweredProbes = 0
        } else {
            peers[index].wait?.nextStepAt = nil
        }
    }

    /// Records that the peer's lifeline has closed. Returns whether it had been responsive.
    mutating func recordDisconnect(_ node: NodeID, at now: Instant) -> Bool {
        guard let index = index(of: node), peers[index].state != .lost else { return false }
        defer { peers[index].change(to: .disconnected, at: now) }
        return peers[index].state == .responsive
    }

    /// Records that the peer's process is gone, while its machine is up.
    mutating func recordExit(_ node: NodeID, at now: Instant) {
        if let index = index(of: node), peers[index].state != .lost { peers[index].change(to: .exited, at: now) }
    }

    /// Runs the timers that are due.
    mutating func advance(_ timing: Timing, at now: Instant) -> [Task] {
        var tasks: [Task] = []
        for index in peers.indices {
            guard let wait = peers[index].wait, let due = wait.nextStepAt, due <= now else { continue }
            let (node, margin) = (peers[index].lifeline.node, peers[index].margin)
            let hungAt = wait.since.advanced(
                by: timing.interval * 3 / 2 + margin + peers[index].jitter.gracePeriod(atLeast: timing.gracePeriod))
            let limit = peers[index].jitter.isSteady ? Self.probesUntilSilent.steady : Self.probesUntilSilent.unsteady
            switch peers[index].state {
            case .responsive where wait.hasKernelAnswered && now < hungAt:
                peers[index].wait?.nextStepAt = hungAt
                continue
            case .responsive where wait.hasKernelAnswered || wait.unansweredProbes >= limit:
                peers[index].change(to: wait.hasKernelAnswered ? .hung : .silent, at: now)
                tasks.append(.divert(node, isSilent: !wait.hasKernelAnswered))
            case .silent where wait.hasKernelAnswered: peers[index].change(to: .hung, at: now)
            case .silent, .hung:
                guard wait.unansweredProbes >= Self.probesUntilLost, !mayBeIsolated else { break }
                peers[index].change(to: .lost, at: now)
                continue
            default: break
            }
            let spacing = timing.probeSpacing(in: peers[index].state, margin: margin)
            peers[index].wait?.unansweredProbes += 1
            peers[index].wait?.nextStepAt = now.advanced(by: spacing)
            tasks.append(.probe(node))
        }
        return tasks
    }

    /// Whether several peers are silent and none answers, which suggests that this node is the one that is cut off.
    private var mayBeIsolated: Bool { peers.count > 1 && peers.allSatisfy(\.isUnheard) }

    /// What gossip and the peer's announcements say about a peer.
    enum GossipState: Hashable, Sendable {
        case alive(sendsHeartbeats: Bool)
        case suspect
        case dead
        case left
    }

    /// Applies gossip's verdicts, and forgets the peers that need no more monitoring.
    mutating func reconcile(at now: Instant, gossipState: (NodeID) -> GossipState) {
        for index in peers.indices.reversed() {
            let (peer, gossipState) = (peers[index], gossipState(peers[index].lifeline.node))
            peers[index].isDoubted = gossipState == .suspect || gossipState == .dead
            if let end = peer.recoveryEndsAt, end <= now { peers[index].recoveryEndsAt = nil }
            var isKept = true
            switch (gossipState, peer.state) {
            case (.alive(let sendsHeartbeats), .responsive):
                // A former holder that sends none is monitored until it has been heard.
                isKept = sendsHeartbeats || peer.wait != nil && peer.lastHeartbeatAt == nil
            // With a long interval, gossip is faster than the heartbeats. Only probes tell a hung peer from a lost one.
            case (.suspect, .responsive) where peer.wait == nil, (.dead, .responsive) where peer.wait == nil:
                peers[index].wait = Wait(since: now, nextStepAt: now)
            case (.alive, _), (.suspect, _): break
            case (.left, _), (.dead, .exited): isKept = false
            case (.dead, .hung): isKept = now < peer.changedAt.advanced(by: Self.maxHangDuration)
            case (.dead, .lost): isKept = now < peer.changedAt.advanced(by: Self.lostRetention)
            case (.dead, .responsive) where peer.wait?.nextStepAt != nil: break
            case (.dead, .disconnected) where now < peer.changedAt.advanced(by: Self.refusalTimeout): break
            case (.dead, _): peers[index].change(to: .lost, at: now)
            }
            if !isKept { peers.remove(at: index) }
        }
    }
}
