internal import LinuxPlatform
internal import NodeCore
internal import WebServer
internal import Wire

/// What one round of the self-check found.
struct CheckResult: Hashable, Sendable {
    /// What stands against serving.
    var reasons: [Health.Reason]
    /// Whether something else here needs a person.
    var wantsAttention = false
    /// Whether the node goes on without the data that it had.
    var lacksData = false
    /// The release that is served; 0 for none.
    var release: UInt64
    /// Whether every step came to an end that leaves the daemon in charge: only then may the watchdog be fed. A
    /// refused read is an end, for no restart mends a card, and so is an address that is not here; a web server that
    /// hangs is not.
    var isFullTurn: Bool
}

/// A thread that looks at the node as its users do: a real request to its web server, a real read from its store.
///
/// The read is another thread's (`StoreProbe`): a slow card is no reason to ask the web server less often, nor to take the
/// daemon for hung and start it anew.
final class CheckLoop: ThreadService {
    private let check: SelfCheck
    private let probe: StoreProbe?
    private let notices = SystemNotices()
    private let facts: Facts
    private let mailbox: Mailbox
    private let ended: WakeUp

    /// Between two rounds of a node that has started; the page must be back soon after the reason has gone.
    static let interval = Duration.seconds(1)
    /// Between two rounds while the node starts: only then does anything change that soon.
    static let impatience = Duration.milliseconds(50)

    private static let ending = Poller.Token(0)
    private static let answered = Poller.Token(1)

    init(check: SelfCheck, probe: StoreProbe?, facts: Facts, mailbox: Mailbox) throws(SystemError) {
        self.check = check
        self.probe = probe
        self.facts = facts
        self.mailbox = mailbox
        ended = try WakeUp()
    }

    let threadName = "bramble-check"

    func end() { ended.signal() }

    /// Checks until it is asked to end.
    func work() {
        defer { probe?.stop() }
        do throws(SystemError) {
            let poller = try Poller()
            try poller.add(ended.descriptor, token: Self.ending)
            if let probe { try poller.add(probe.answered.descriptor, token: Self.answered) }
            var nextRead = Instant.zero
            while true {
                let now = MonotonicClock.now()
                if nextRead <= now, probe?.begin() == true {
                    nextRead = now.advanced(by: Self.interval)
                    // An ordinary read has its answer in this round.
                    _ = try poller.wait(until: now.advanced(by: Self.impatience))
                }
                probe?.answered.clear()
                let result = round()
                mailbox.post(.checked(result))
                // Slow ones wake the thread when they come.
                let ready = try poller.wait(until: MonotonicClock.now().advanced(by: Self.pause(after: result)))
                if ready.contains(where: { $0.token == Self.ending }) { return }
            }
        } catch { return }
    }

    /// How long to wait after a round that found this.
    static func pause(after result: CheckResult) -> Duration {
        result.reasons.contains(.starting) ? impatience : interval
    }

    private func round() -> CheckResult {
        let lacksData = notices.tellOfLostData
        let notices = notices.read()
        facts.update { $0.systemNotices = notices }
        let known = facts.now
        var reasons: [Health.Reason] = []
        var isFullTurn = true
        if let problem = known.httpProblem {
            reasons.append(.httpUnanswered(problem))
        } else if !known.isListening {
            reasons.append(.starting)
        } else {
            let before = known.traffic?()
            let outcome = check.avoiding(known.node?.floating.map(\.address.ip) ?? []).run()
            switch outcome {
            case .answered: break
            // It has so much to do that the check waits its turn. Another leader would get the same visitors.
            case .late where before.map { known.traffic?().isMoving(since: $0) ?? false } ?? false: break
            case .addressNotHere(let problem): reasons.append(.httpUnanswered(problem))
            case .late(let problem), .failed(let problem):
                reasons.append(.httpUnanswered(problem))
                // Its threads may be waiting for the card, too, and no restart mends that.
                isFullTurn = probe?.isSlow(at: MonotonicClock.now()) == true
            }
        }
        if let problem = known.siteProblem {
            reasons.append(.noSite(problem))
        } else if known.site == nil {
            reasons.append(.starting)
        }
        if let reason = probe?.reason(at: MonotonicClock.now()) { reasons.append(reason) }
        return CheckResult(
            reasons: reasons, wantsAttention: known.fileIsRefused || !notices.isEmpty || known.lacksApp,
            lacksData: lacksData,
            release: known.site?.shortRelease ?? 0, isFullTurn: isFullTurn)
    }
}
