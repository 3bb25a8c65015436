internal import LinuxPlatform
internal import NodeCore
internal import WebServer
internal import Wire

/// What one round of the self-check found.
struct SelfCheckResult: Hashable, Sendable {
    /// What stands against serving.
    var reasons: [Health.Reason]
    /// Whether something else here needs a person.
    var needsAttention = false
    /// Whether the node goes on without the data that it had.
    var hasLostData = false
    /// The release that is served; 0 for none.
    var release: UInt64
    /// Whether every step came to an end that leaves the daemon in charge: only then may the watchdog be fed. A
    /// refused read is an end, for no restart mends a card, and so is an address that is not here; a web server that
    /// hangs is not.
    var provesLiveness: Bool
}

/// A thread that looks at the node as its users do: a real request to its web server, a real read from its store.
///
/// The read is another thread's (`StoreProbe`): a slow card is no reason to ask the web server less often, nor to take the
/// daemon for hung and start it anew.
final class SelfCheckLoop: ThreadService {
    private let check: SelfCheck
    private let probe: StoreProbe?
    private let notices = SystemNotices()
    private let daemonState: DaemonState
    private let mailbox: Mailbox
    private let stopSignal: EventFD

    /// Between two rounds of a node that has started; the page must be back soon after the reason has gone.
    static let interval = Duration.seconds(1)
    /// Between two rounds while the node starts: only then does anything change that soon.
    static let startupInterval = Duration.milliseconds(50)

    private static let stopToken = Poller.Token(0)
    private static let readFinishedToken = Poller.Token(1)

    init(check: SelfCheck, probe: StoreProbe?, daemonState: DaemonState, mailbox: Mailbox) throws(SystemError) {
        self.check = check
        self.probe = probe
        self.daemonState = daemonState
        self.mailbox = mailbox
        stopSignal = try EventFD()
    }

    let threadName = "bramble-check"

    func requestStop() { stopSignal.signal() }

    /// Checks until it is asked to end.
    func threadMain() {
        defer { probe?.stop() }
        do throws(SystemError) {
            let poller = try Poller()
            try poller.add(stopSignal.descriptor, token: Self.stopToken)
            if let probe { try poller.add(probe.readFinished.descriptor, token: Self.readFinishedToken) }
            var nextRead = Instant.zero
            while true {
                let now = MonotonicClock.now()
                if nextRead <= now, probe?.startRead() == true {
                    nextRead = now.advanced(by: Self.interval)
                    // An ordinary read has its answer in this round.
                    _ = try poller.wait(until: now.advanced(by: Self.startupInterval))
                }
                probe?.readFinished.clear()
                let result = runChecks()
                mailbox.post(.selfCheckFinished(result))
                // Slow ones wake the thread when they come.
                let ready = try poller.wait(until: MonotonicClock.now().advanced(by: Self.delay(after: result)))
                if ready.contains(where: { $0.token == Self.stopToken }) { return }
            }
        } catch { return }
    }

    /// How long to wait after a round that found this.
    static func delay(after result: SelfCheckResult) -> Duration {
        result.reasons.contains(.starting) ? startupInterval : interval
    }

    private func runChecks() -> SelfCheckResult {
        let hasLostData = notices.reportsDataLoss
        let notices = notices.read()
        daemonState.update { $0.systemNotices = notices }
        let state = daemonState.snapshot
        var reasons: [Health.Reason] = []
        var provesLiveness = true
        if let problem = state.httpProblem {
            reasons.append(.httpUnanswered(problem))
        } else if !state.isListening {
            reasons.append(.starting)
        } else {
            let trafficBefore = state.readTraffic?()
            let outcome = check.excluding(state.node?.floatingAddresses.map(\.address.ip) ?? []).run()
            switch outcome {
            case .responded: break
            // It has so much to do that the check waits its turn. Another leader would get the same visitors.
            case .timedOut
            where trafficBefore.map { state.readTraffic?().hasProgressedOnAllLoops(since: $0) ?? false } ?? false: break
            case .addressNotLocal(let problem): reasons.append(.httpUnanswered(problem))
            case .timedOut(let problem), .failed(let problem):
                reasons.append(.httpUnanswered(problem))
                // Its threads may be waiting for the card, too, and no restart mends that.
                provesLiveness = probe?.isSlow(at: MonotonicClock.now()) == true
            }
        }
        if let problem = state.siteProblem {
            reasons.append(.noSite(problem))
        } else if state.site == nil {
            reasons.append(.starting)
        }
        if let reason = probe?.unhealthyReason(at: MonotonicClock.now()) { reasons.append(reason) }
        return SelfCheckResult(
            reasons: reasons, needsAttention: state.isConfigRejected || !notices.isEmpty || state.hasAppOutage,
            hasLostData: hasLostData,
            release: state.site?.shortRelease ?? 0, provesLiveness: provesLiveness)
    }
}
