public import Wire

/// The VRRP state machine (RFC 9568 §6.4), which elects the holder of a floating address. It performs no I/O.
///
/// | | state | event | action | next |
/// |---|---|---|---|---|
/// | 1 | Initialize | startup, priority below 255 | release, wait Active_Down at the local interval | Backup |
/// | 2 | Initialize | startup, priority 255 | claim, advertise, announce | Active |
/// | 3 | Initialize | advertisement | ignored: not running | Initialize |
/// | 4 | Initialize | shutdown | none | Initialize |
/// | 5 | Backup | Active_Down expires | claim, advertise, announce | Active |
/// | 6 | Backup | priority 0 | wait only the skew | Backup |
/// | 7 | Backup | priority not lower | learn the interval, wait Active_Down | Backup |
/// | 8 | Backup | lower, preemption off or delayed | learn the interval, wait Active_Down | Backup |
/// | 9 | Backup | lower, preemption on | ignored: lower priority | Backup |
/// | 10 | Backup | local priority or rank changed | move the deadline by the difference in skew | Backup |
/// | 11 | Backup | shutdown | none | Initialize |
/// | 12 | Active | advertisement due | advertise | Active |
/// | 13 | Active | announcement due | announce | Active |
/// | 14 | Active | priority 0 | advertise, announce | Active |
/// | 15 | Active | higher | release, final advertisement, learn the interval, wait Active_Down | Backup |
/// | 16 | Active | equal, higher tie-breaker | as 15 | Backup |
/// | 17 | Active | equal, lower tie-breaker | advertise, announce | Active |
/// | 18 | Active | lower | advertise, announce | Active |
/// | 19 | Active | local priority changed | advertise | Active |
/// | 20 | Active | any event after a long stall | release, advertise priority 0, handle it as Backup | Backup |
/// | 21 | Active | shutdown | advertise priority 0, release | Initialize |
/// | 22 | running | startup | none | same |
/// | 23 | running | advertisement of another router or family | ignored | same |
/// | 24 | running | advertisement with our own tie-breaker | ignored: echo | same |
/// | 25 | running, priority 255 | advertisement | ignored: address owner | same |
/// | 26 | Active | `restartAnnouncements` | announce | Active |
/// | 27 | Backup | the Active node's process has exited | wait only for the Backups ranked ahead | Backup |
/// | 28 | Backup | the Active node hands over to this node | claim, advertise, announce | Active |
/// | 29 | Active | the predecessor advertises within Active_Down of 28 | ignored: predecessor | Active |
/// | 30 | Active | the successor advertises | release gracefully, learn the interval, wait Active_Down | Backup |
/// | 31 | Active | any event but a rival's advertisement, after a short stall | query with priority 1 | Active |
/// | 32 | Active | a rival advertises after a stall or during a query | release, handle it as Backup | Backup |
/// | 33 | Backup | Active_Down fires an interval late | wait one more interval; the third time as 5 | Backup |
/// | 34 | Backup | known Active silent for interval + skew (≥ 1.5 intervals) | probe, 4 per interval | Backup |
/// | 35 | Backup | a probe is answered | wait one to five grace periods more | Backup |
/// | 36 | Backup | priority 0 from a node other than the last Active | ignored: not Active | Backup |
/// | 37 | Backup | probing is unavailable | wait one more interval, the full Active_Down | Backup |
/// | 38 | Active | `reconfigure` | advertise; after a longer interval, three more times at the old one | Active |
/// | 39 | Backup | `holdOff` | wait that much longer, unless an advertisement arrives | Backup |
///
/// Extensions to the RFC:
/// - **Stale resignations (36).** A node that stalled resigns without knowing that it was replaced. If that counted,
/// a Backup with a skew below one interval would take over from a healthy Active node.
/// - **Release at startup (1).** A process that was killed while Active and restarted finds its old address still on
/// the interface, until the lease expires.
/// - **Final advertisement (15, 16).** The loser of two Active nodes has announced the address, and its peers cannot
/// know when it last did. After releasing it, the loser advertises once more, so the winner sees a lower claim and
/// announces again (17, 18). It sends its real priority, because 0 would cut every other Backup's wait to the skew
/// although a healthy Active node exists.
/// - **Stalls (20, 31, 32).** A process that hung for as long as its peers wait has probably been replaced. Within
/// `stallTolerance` it still has the address, so it first sends a query: an advertisement that any Active node
/// answers at once (18) and that keeps Backups waiting (8). If its peers stalled along with the whole machine,
/// nobody answers and the address stays. If a rival's advertisement is queued or arrives in response, it steps
/// down. After a longer stall it releases at once and sends priority 0, which shortens the gap if no node is Active.
/// - **Late timers (33).** A Backup that was not scheduled cannot tell the Active node's silence from its own stall.
/// - **Liveness probes (34, 35, 37).** A node that is off, unplugged or cut off should be replaced as soon as that is
/// certain, and a busy one not at all. Both are silent, but only the busy node's kernel answers a probe. The probe
/// replaces the third missed advertisement, so two intervals plus the skew suffice, also in rows 7, 8, 15 and 30.
/// Without probes the full Active_Down applies (37). The grace period adapts to how late earlier advertisements
/// were, like TCP's retransmission timeout (Jacobson, 1988). While they have all been punctual, probing starts at 1.25
/// intervals, and `Timers.steadyDownInterval` applies.
/// - **Process exits (27)** are detected through the lifeline, an idle TCP connection to the Active node that closes
/// with its process. The Backups then take over by rank alone.
/// - **Handover (28 to 30).** The successor claims before the holder releases, so the address is never unowned.
/// - **Echoes (24).** Two Active nodes that each consider themselves the winner would answer each other endlessly.
///
/// The address is a local address of its holder, which accepts packets sent to it: the RFC's Accept_Mode is always on.
public struct VirtualRouter: Sendable {
    /// The router's settings.
    public internal(set) var configuration: Configuration
    /// This node's current priority, 1...255.
    public internal(set) var priority: UInt8
    /// This node's position among the Backups of equal priority: 0 takes over first.
    public internal(set) var rank = 0
    /// How much longer the Active node may be silent, because the link to it is slow or loses packets. It applies from
    /// the next advertisement.
    public var linkMargin = Duration.zero
    private(set) var tieBreaker: TieBreaker
    var phase = Phase.initialize
    /// The mismatches in the latest advertisement, so that each is reported only once.
    var reportedMismatches: [AdvertisementMismatch] = []
    /// The recent delays of the Active node's advertisements.
    var jitter = JitterEstimator()
    /// When `preemptDelay` ends. Until then, a lower-priority Active node is not preempted.
    var preemptionStartsAt = Instant.zero

    /// Creates a router in the Initialize state. Priority 0 is reserved for resigning and becomes 1.
    public init(_ configuration: Configuration, priority: UInt8, tieBreaker: TieBreaker) {
        self.configuration = configuration
        self.priority = max(priority, 1)
        self.tieBreaker = tieBreaker
    }

    /// The current VRRP state.
    public var state: RouterState {
        switch phase {
        case .initialize: .initialize
        case .backup: .backup
        case .active: .active
        }
    }

    /// When `deadlineReached` must be called next; nil in Initialize.
    public var nextDeadline: Instant? {
        switch phase {
        case .initialize: nil
        case .backup(let backup):
            isProbingEnabled ? backup.nextProbeAt ?? backup.activeDownDeadline : backup.activeDownDeadline
        case .active(let active):
            min(active.nextAdvertisementAt(interval: ownTimers.interval), active.announcements.deadline)
        }
    }

    /// Active_Adver_Interval in centiseconds: the Active node's interval while Backup, otherwise the configured one.
    public var activeInterval: UInt16 {
        if case .backup(let backup) = phase { backup.interval } else { configuration.interval }
    }

    /// The recent peak delay of the Active node's advertisements, as measured here.
    public var peakJitter: Duration { jitter.peak }

    /// Whether this node is Active but has stalled and is querying for another Active node. Its addresses must not be
    /// renewed meanwhile.
    public var isConfirmingLeadership: Bool {
        if case .active(let active) = phase { active.queriedAt != nil } else { false }
    }

    /// The advertisement that this node sends while Active.
    public var ownAdvertisement: Advertisement { advertisement(priority: priority) }

    // MARK: - Events

    /// Handles the RFC's Startup event: joins the election.
    public mutating func startup(because reason: TransitionReason = .started, at now: Instant) -> [Action] {
        guard case .initialize = phase else { return [] }
        reportedMismatches = []
        preemptionStartsAt = now.advanced(by: configuration.preemptDelay)
        if priority == 255 { return becomeActive(from: .initialize, because: .ownsAddresses, at: now) }
        phase = .backup(
            Backup(
                waitingFrom: now, interval: configuration.interval, priority: priority, rank: rank, margin: linkMargin))
        return [.release, .transition(from: .initialize, to: .backup, reason: reason)]
    }

    /// Handles the RFC's Shutdown event. An Active node advertises priority 0, so a Backup takes over after only its
    /// skew.
    public mutating func shutdown(reason: TransitionReason, at now: Instant) -> [Action] {
        let stallActions = recoverFromStall(at: now)
        let previous = state
        guard previous != .initialize else { return [] }
        phase = .initialize
        let resignActions: [Action] =
            previous == .active
            ? [.advertise(advertisement(priority: Advertisement.resignationPriority)), .release] : []
        return stallActions + resignActions + [.transition(from: previous, to: .initialize, reason: reason)]
    }

    /// Handles an advertisement from the peer with the tie-breaker `sender`.
    public mutating func receive(
        _ advertisement: Advertisement, from sender: TieBreaker, at now: Instant
    ) -> [Action] {
        if let reason = reasonToIgnore(advertisement, from: sender, at: now) {
            return recoverFromStall(at: now) + [.ignored(reason)]
        }
        let stallActions = recoverFromStall(at: now, receiving: advertisement)
        let mismatchActions = detectMismatches(advertisement)
        switch phase {
        case .initialize: return [.ignored(.notRunning)]
        case .backup(let backup):
            return stallActions + mismatchActions
                + handleAdvertisement(advertisement, from: sender, as: backup, at: now)
        case .active(let active):
            return stallActions + mismatchActions
                + handleAdvertisement(advertisement, from: sender, as: active, at: now)
        }
    }

    /// Sets this node's priority, 1...255 (0 becomes 1).
    public mutating func setPriority(_ priority: UInt8, at now: Instant) -> [Action] {
        let stallActions = recoverFromStall(at: now)
        let priority = max(priority, 1)
        guard priority != self.priority else { return stallActions }
        let previous = self.priority
        self.priority = priority
        switch phase {
        case .initialize: return []
        case .backup(var backup):
            backup.changeSkew(
                from: Timers(interval: backup.interval, priority: previous, rank: rank),
                to: Timers(interval: backup.interval, priority: priority, rank: rank))
            phase = .backup(backup)
            return stallActions
        case .active(let active): return stallActions + advertise(active, at: now)
        }
    }

    /// Sets this node's position among the Backups of equal priority. Rank is not part of the RFC and is never sent.
    public mutating func setRank(_ rank: Int) {
        guard rank != self.rank else { return }
        let previous = self.rank
        self.rank = rank
        guard case .backup(var backup) = phase else { return }
        backup.changeSkew(
            from: Timers(interval: backup.interval, priority: priority, rank: previous),
            to: Timers(interval: backup.interval, priority: priority, rank: rank))
        phase = .backup(backup)
    }

    /// Sets this node's tie-breaker. In plain VRRP it is the interface's primary address, which can change.
    public mutating func setTieBreaker(_ tieBreaker: TieBreaker) { self.tieBreaker = tieBreaker }

    /// Restarts the announcements because hosts may have missed them: a member has returned, or a link is up again.
    ///
    /// After a partition, hosts on the other side may still cache the MAC address of a holder that died before the
    /// partition healed, and so never sends a final advertisement.
    public mutating func restartAnnouncements(at now: Instant) -> [Action] {
        let stallActions = recoverFromStall(at: now)
        guard case .active(var active) = phase else { return stallActions }
        active.announcements.restart(at: now)
        let shouldAnnounce = active.announcements.fireIfDue(at: now)
        phase = .active(active)
        return stallActions + (shouldAnnounce ? [.announce] : [])
    }

    /// Handles the confirmed exit of the Active node's process, without waiting for Active_Down.
    ///
    /// The Backup of rank 0 is due to claim at once. Each further rank waits another quarter interval, at least 5 ms,
    /// in which it hears the rank before it.
    public mutating func handleActiveExit(at now: Instant) {
        guard case .backup(var backup) = phase else { return }
        backup.handleActiveExit(at: now, rank: rank)
        phase = .backup(backup)
    }

    /// Handles the Active node's answer to a liveness probe by extending the deadline.
    public mutating func handleProbeAnswer() {
        guard case .backup(var backup) = phase else { return }
        backup.recordProbeAnswer(extendingBy: jitter.gracePeriod(atLeast: configuration.gracePeriod))
        phase = .backup(backup)
    }

    /// Falls back to the full Active_Down_Interval because there is no connection on which to probe the Active node.
    public mutating func handleProbeUnavailable() {
        guard case .backup(var backup) = phase else { return }
        backup.disableProbing()
        phase = .backup(backup)
    }

    var isProbingEnabled: Bool { configuration.gracePeriod > .zero }

    /// Takes over the addresses at once, at the request of the Active node `predecessor`.
    public mutating func acceptHandover(_ predecessor: TieBreaker, at now: Instant) -> [Action] {
        guard case .backup = phase else { return [] }
        let actions = becomeActive(from: .backup, because: .tookOver, at: now)
        guard case .active(var active) = phase else { return actions }
        active.predecessor = (predecessor, now.advanced(by: ownTimers.activeDownInterval + linkMargin))
        phase = .active(active)
        return actions
    }

    /// Handles the removal of the addresses from the interface. A node that is still confirming its leadership resigns.
    public mutating func handleAddressesLost(at now: Instant) -> [Action] {
        let stallActions = recoverFromStall(at: now)
        guard case .active(let active) = phase, let queriedAt = active.queriedAt else { return stallActions }
        return stallActions + stepDown(after: queriedAt.duration(to: now), resigning: true, at: now)
    }

    /// Starts a handover: the next advertisement from `successor` means that it holds the addresses. Nil cancels it.
    public mutating func handOver(to successor: TieBreaker?) {
        guard case .active(var active) = phase else { return }
        active.successor = successor
        phase = .active(active)
    }

    /// Runs the timers that are due. Does nothing if called early.
    public mutating func deadlineReached(at now: Instant) -> [Action] {
        let stallActions = recoverFromStall(at: now)
        switch phase {
        case .initialize: return []
        case .backup(var backup):
            backup.extendIfTimerWasLate(at: now)
            let shouldProbe = isProbingEnabled && backup.isProbeDue(at: now)
            if shouldProbe { backup.recordProbeSent(at: now) }
            phase = .backup(backup)
            guard now >= backup.activeDownDeadline else {
                return stallActions + (shouldProbe ? [.sendLivenessProbe] : [])
            }
            return becomeActive(from: .backup, because: backup.takeoverReason, at: now)
        case .active(var active):
            active.expireQuery(at: now, interval: ownTimers.interval)
            let shouldAnnounce = active.announcements.fireIfDue(at: now)
            phase = .active(active)
            let isAdvertisementDue = now >= active.nextAdvertisementAt(interval: ownTimers.interval)
            return stallActions + (isAdvertisementDue ? advertise(active, at: now) : [])
                + (shouldAnnounce ? [.announce] : [])
        }
    }
}
