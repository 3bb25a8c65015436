internal import Wire

/// The states, and what exists in them alone.
extension VirtualRouter {
    enum Phase: Sendable {
        case initialize
        case backup(Backup)
        case active(Active)
    }

    struct Backup: Sendable {
        /// How the Active node went, if it did not just fall silent.
        enum Departure: Sendable { case none, resigned, exited }
        /// Whether the kernel of the Active node's machine has been asked for a sign of life, and when last; whether it has
        /// given one, or can't be asked.
        enum ProbeState: Sendable, Equatable { case none, sent(Instant), answered, unavailable }

        /// When the Active node counts as gone.
        private(set) var activeDownDeadline: Instant
        /// Who is Active and was heard last, and when; nil if that is not known.
        private(set) var lastHeard: (node: TieBreaker, at: Instant)?
        private var probeState = ProbeState.none
        /// By how much it waits less than Active_Down, because it can ask: an interval, or nothing.
        private var timeoutReduction = Duration.zero
        /// The Active node's interval in centiseconds.
        let interval: UInt16
        private var departure: Departure
        private var lateTimerCount = 0

        /// Less than this apart, Backups that see the end each by a lifeline of its own might claim at once.
        private static let minDelayPerRank = Duration.milliseconds(5)
        /// Beyond this number of late looks a Backup that can hardly run takes over all the same.
        private static let maxLateTimers = 2

        init(
            waitingFrom now: Instant, interval: UInt16, priority: UInt8, rank: Int, resigned: Bool = false,
            lastHeard node: TieBreaker? = nil, canProbe: Bool = false
        ) {
            let timers = Timers(interval: interval, priority: priority, rank: rank)
            if canProbe, !resigned, node != nil {
                timeoutReduction = timers.activeDownInterval - timers.probedDownInterval
            }
            activeDownDeadline = now.advanced(
                by: resigned ? timers.skewTime : timers.activeDownInterval - timeoutReduction)
            self.interval = interval
            departure = resigned ? .resigned : .none
            lastHeard = node.map { ($0, now) }
        }

        /// When to ask for a sign of life: an interval before the Active node counts as gone, and four times in it, for
        /// questions get lost as advertisements do. Nil if that is done, or of no use.
        var nextProbeAt: Instant? {
            guard departure == .none, let lastHeard else { return nil }
            let interval = Timers.duration(of: interval)
            switch probeState {
            // A high priority makes for a short skew, in which an advertisement may well be late.
            case .none:
                return max(
                    activeDownDeadline.advanced(by: .zero - interval), lastHeard.at.advanced(by: interval * 3 / 2))
            case .sent(let last):
                let next = last.advanced(by: interval / 4)
                return next < activeDownDeadline ? next : nil
            case .answered, .unavailable: return nil
            }
        }

        /// Whether it is time for that.
        func isProbeDue(at now: Instant) -> Bool { nextProbeAt.map { $0 <= now } ?? false }

        /// From now on an answer counts. To the first question it has half an interval at least.
        mutating func recordProbeSent(at now: Instant) {
            if probeState == .none {
                activeDownDeadline = max(activeDownDeadline, now.advanced(by: Timers.duration(of: interval) / 2))
            }
            probeState = .sent(now)
        }

        /// Another than the one it waits for is Active, whose advertisements mean nothing.
        mutating func forgetActive() {
            lastHeard = nil
            disableProbing()
        }

        /// There is no way to ask: then only the third advertisement that stays away says that the Active node is gone.
        mutating func disableProbing() {
            guard departure == .none, probeState != .answered else { return }
            probeState = .unavailable
            activeDownDeadline = activeDownDeadline.advanced(by: timeoutReduction)
            timeoutReduction = .zero
        }

        /// How much later than it should a node's advertisement has come; nil if nothing follows from that: another was
        /// heard before, or it may have been here that nothing was heard.
        func advertisementDelay(of node: TieBreaker, at now: Instant) -> Duration? {
            guard let lastHeard, lastHeard.node == node, lateTimerCount == 0 else { return nil }
            return lastHeard.at.duration(to: now) - Timers.duration(of: interval)
        }

        /// The machine answers: what is silent is the process, which may be held up.
        mutating func recordProbeAnswer(extendingBy gracePeriod: Duration) {
            guard case .sent = probeState, departure == .none else { return }
            probeState = .answered
            activeDownDeadline = activeDownDeadline.advanced(by: gracePeriod)
        }

        /// Why it takes over when the time has come.
        var takeoverReason: TransitionReason {
            switch departure {
            case .none: probeState == .answered ? .activeHung : .activeSilent
            case .resigned: .activeResigned
            case .exited: .activeEnded
            }
        }

        mutating func changeSkew(from before: Timers, to after: Timers) {
            activeDownDeadline = activeDownDeadline.advanced(by: after.skewTime - before.skewTime)
        }

        mutating func handleActiveExit(at now: Instant, rank: Int) {
            departure = .exited
            let step = max(Timers.duration(of: interval) / 4, Self.minDelayPerRank)
            activeDownDeadline = min(activeDownDeadline, now.advanced(by: step * min(rank, Timers.maxRank)))
        }

        /// If the deadline is seen so late that what was not heard may just not have been listened to, it waits anew.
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
        /// When the last advertisement went out.
        var lastAdvertisedAt: Instant
        var announcements: AnnouncementTimer
        /// When it asked, after having been late, whether another leads.
        var queriedAt: Instant?
        /// To whom it hands over.
        var successor: TieBreaker?
        /// From whom it took over, and until when that one's advertisements mean nothing.
        var predecessor: (node: TieBreaker, until: Instant)?

        init(at now: Instant, _ announcements: AnnouncementTimer) {
            lastAdvertisedAt = now
            self.announcements = announcements
        }

        /// Nobody has answered within an interval: it leads.
        mutating func expireQuery(at now: Instant, interval: Duration) {
            if let sentAt = queriedAt, sentAt.advanced(by: interval) <= now { queriedAt = nil }
        }
    }
}
