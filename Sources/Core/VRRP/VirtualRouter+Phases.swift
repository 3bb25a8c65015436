internal import Wire

/// The VRRP states, each with the data that exists only in that state.
extension VirtualRouter {
    enum Phase: Sendable {
        case initialize
        case backup(Backup)
        case active(Active)
    }

    struct Backup: Sendable {
        /// How the Active node stepped down; `none` unless it resigned or its process exited.
        enum Departure: Sendable { case none, resigned, exited }
        /// The state of the liveness probe to the Active node's kernel. `sent` holds the time of the latest probe.
        enum ProbeState: Sendable, Equatable { case none, sent(Instant), answered, unavailable }

        /// When the Active_Down timer expires.
        private(set) var activeDownDeadline: Instant
        /// The Active node and the time of its latest advertisement; nil if unknown.
        private(set) var lastAdvertisement: (node: TieBreaker, at: Instant)?
        private var probeState = ProbeState.none
        /// How much Active_Down_Interval is shortened because probing is possible.
        private var timeoutReduction = Duration.zero
        /// The part of `timeoutReduction` that is due to a steady link. It doesn't apply to a process that is only late.
        private var steadyReduction = Duration.zero
        /// The Active node's interval in centiseconds.
        let interval: UInt16
        /// See `VirtualRouter.linkMargin`.
        private let margin: Duration
        private var departure: Departure
        /// How often the Active_Down timer fired late and was extended since the last advertisement.
        private var lateTimerCount = 0

        /// The minimum takeover delay per rank. With less, Backups that detect the Active node's exit independently
        /// might claim the addresses at the same time.
        private static let minDelayPerRank = Duration.milliseconds(5)
        /// After this many late timers, even a Backup that is starved of CPU takes over.
        private static let maxLateTimers = 2

        init(
            waitingFrom now: Instant, interval: UInt16, priority: UInt8, rank: Int, resigned: Bool = false,
            activeNode node: TieBreaker? = nil, canProbe: Bool = false, isSteady: Bool = false, margin: Duration
        ) {
            let timers = Timers(interval: interval, priority: priority, rank: rank)
            if canProbe, !resigned, node != nil {
                if isSteady { steadyReduction = timers.probedDownInterval - timers.steadyDownInterval }
                timeoutReduction = timers.activeDownInterval - timers.probedDownInterval + steadyReduction
            }
            activeDownDeadline = now.advanced(
                by: resigned ? timers.skewTime : timers.activeDownInterval - timeoutReduction)
            if margin > .zero {
                activeDownDeadline = activeDownDeadline.advanced(
                    by: (resigned ? .zero : margin) + Self.skew(margin, rank: rank))
            }
            (self.interval, self.margin) = (interval, margin)
            departure = resigned ? .resigned : .none
            lastAdvertisement = node.map { ($0, now) }
        }

        /// The extra time that a rank needs to hear those before it on a slow link; at most one margin.
        private static func skew(_ margin: Duration, rank: Int) -> Duration { margin * min(rank, 2) / 2 }

        /// When the next liveness probe is due; nil if probing is finished or pointless.
        ///
        /// Probing starts one interval and half the margin before the deadline. There are four probes in that time,
        /// because probes get lost too.
        var nextProbeAt: Instant? {
            guard departure == .none, let lastAdvertisement else { return nil }
            let interval = Timers.duration(of: interval)
            let window = margin > .zero ? interval + margin / 2 : interval
            switch probeState {
            // A high priority gives a short skew, so also allow for an advertisement that is just late.
            case .none:
                return max(
                    activeDownDeadline.advanced(by: .zero - window),
                    lastAdvertisement.at.advanced(by: interval + interval / (steadyReduction > .zero ? 4 : 2)))
            case .sent(let last):
                let next = last.advanced(by: window / 4)
                return next < activeDownDeadline ? next : nil
            case .answered, .unavailable: return nil
            }
        }

        func isProbeDue(at now: Instant) -> Bool { nextProbeAt.map { $0 <= now } ?? false }

        /// Records a probe, so that an answer counts from now on. The first probe gets at least half an interval.
        mutating func recordProbeSent(at now: Instant) {
            if probeState == .none {
                activeDownDeadline = max(activeDownDeadline, now.advanced(by: Timers.duration(of: interval) / 2))
            }
            probeState = .sent(now)
        }

        /// Stops tracking the Active node, because the advertisements now come from a node that is being preempted.
        mutating func forgetActive() {
            lastAdvertisement = nil
            disableProbing()
        }

        /// Moves the deadline back by `delay`, and stops probing.
        mutating func postpone(by delay: Duration) {
            forgetActive()
            activeDownDeadline = activeDownDeadline.advanced(by: delay)
        }

        /// Restores the full Active_Down_Interval, because without probes only a third missed advertisement shows a
        /// failure.
        mutating func disableProbing() {
            guard departure == .none, probeState != .answered else { return }
            probeState = .unavailable
            activeDownDeadline = activeDownDeadline.advanced(by: timeoutReduction)
            (timeoutReduction, steadyReduction) = (.zero, .zero)
        }

        /// How late an advertisement from `node` is. Nil if the previous one came from another node, or if a local
        /// stall may be the cause.
        func advertisementDelay(of node: TieBreaker, at now: Instant) -> Duration? {
            guard let lastAdvertisement, lastAdvertisement.node == node, lateTimerCount == 0 else { return nil }
            return lastAdvertisement.at.duration(to: now) - Timers.duration(of: interval)
        }

        /// Extends the deadline after an answered probe: the machine is up, and its process may only be delayed.
        mutating func recordProbeAnswer(extendingBy gracePeriod: Duration) {
            guard case .sent = probeState, departure == .none else { return }
            probeState = .answered
            activeDownDeadline = activeDownDeadline.advanced(by: steadyReduction + gracePeriod)
        }

        /// The reason to report if the Active_Down timer expires now.
        var takeoverReason: TransitionReason {
            switch departure {
            case .none: probeState == .answered ? .activeHung : .activeSilent
            case .resigned: .activeResigned
            case .exited: .activeExited
            }
        }

        /// Moves the deadline by the difference in Skew_Time, after the local priority or rank has changed.
        mutating func changeSkew(from previous: Timers, to current: Timers) {
            activeDownDeadline = activeDownDeadline.advanced(by: current.skewTime - previous.skewTime)
        }

        /// Shortens the wait to a delay that depends only on `rank` and the link.
        mutating func handleActiveExit(at now: Instant, rank: Int) {
            departure = .exited
            let step = max(Timers.duration(of: interval) / 4, Self.minDelayPerRank)
            let delay = step * min(rank, Timers.maxRank) + Self.skew(margin, rank: rank)
            activeDownDeadline = min(activeDownDeadline, now.advanced(by: delay))
        }

        /// Waits one more interval if the timer fired an interval late or more, because a local stall may explain the
        /// silence.
        mutating func extendIfTimerWasLate(at now: Instant) {
            let interval = Timers.duration(of: interval)
            guard departure == .none, lateTimerCount < Self.maxLateTimers,
                activeDownDeadline.advanced(by: interval) <= now
            else {
                return
            }
            lateTimerCount += 1
            activeDownDeadline = now.advanced(by: interval)
        }
    }

    struct Active: Sendable {
        /// When the last advertisement was sent.
        var lastAdvertisedAt: Instant
        var announcements: AnnouncementTimer
        /// When this node asked, after a stall, whether another node is Active; nil if no query is outstanding.
        var queriedAt: Instant?
        /// The target of a handover in progress.
        var successor: TieBreaker?
        /// The node that handed over to this one, and until when its advertisements are ignored.
        var predecessor: (node: TieBreaker, until: Instant)?
        /// After the interval has become longer: the old one, and how many advertisements are still sent at it.
        var previousInterval: (duration: Duration, remaining: Int)?

        init(at now: Instant, _ announcements: AnnouncementTimer) {
            lastAdvertisedAt = now
            self.announcements = announcements
        }

        /// When the next advertisement is due.
        func nextAdvertisementAt(interval: Duration) -> Instant {
            lastAdvertisedAt.advanced(by: min(interval, previousInterval?.duration ?? interval))
        }

        /// Records that an advertisement was sent.
        mutating func recordAdvertisement(at now: Instant) {
            lastAdvertisedAt = now
            previousInterval = previousInterval.flatMap { $0.remaining > 1 ? ($0.duration, $0.remaining - 1) : nil }
        }

        /// Ends the query once an interval has passed without a response: this node is still the only Active one.
        mutating func expireQuery(at now: Instant, interval: Duration) {
            if let sentAt = queriedAt, sentAt.advanced(by: interval) <= now { queriedAt = nil }
        }
    }
}
