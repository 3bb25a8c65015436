internal import FeatureKit
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import WebServer
internal import Wire

/// The result of one round of the self-check.
struct SelfCheckResult: Hashable, Sendable {
    /// Why the node can't serve; empty if it is healthy.
    var reasons: [Health.Reason]
    /// Whether a condition switches the attention light on.
    var needsAttention = false
    /// Whether the node has started without its data directory's earlier contents, for example after a card failure.
    var hasLostData = false
    /// Whether the data directory is read-only or full.
    var cannotWrite = false
    /// The short ID of the served release; 0 for none.
    var release: UInt64
    /// Whether the round shows that the daemon isn't hung, so that the watchdog may be fed. A failed disk read or a
    /// missing address still counts, because a restart wouldn't fix it; a hung web server doesn't.
    var provesLiveness: Bool
}

/// The thread that checks the node's health with a real request to its web server and a real read from its store.
///
/// The read runs on another thread (`StoreProbe`), so that a slow SD card neither delays the HTTP check nor triggers a
/// watchdog restart.
final class SelfCheckLoop: ThreadService {
    private let nodeName: String
    private let probe: StoreProbe?
    private let notices = SystemNotices()
    private let daemonState: DaemonState
    private let mailbox: Mailbox
    private let stopSignal: EventFD
    private let conditions: ConditionMonitor?

    /// The interval between rounds after startup; short, so that a recovered node soon serves again.
    static let interval = Duration.seconds(1)
    /// The interval between rounds during startup, when the result changes quickly.
    static let startupInterval = Duration.milliseconds(50)

    private static let stopToken = Poller.Token(0)
    private static let readFinishedToken = Poller.Token(1)

    init(
        nodeName: String, probe: StoreProbe?, conditions: ConditionMonitor? = nil, daemonState: DaemonState,
        mailbox: Mailbox
    ) throws(SystemError) {
        self.conditions = conditions
        self.nodeName = nodeName
        self.probe = probe
        self.daemonState = daemonState
        self.mailbox = mailbox
        stopSignal = try EventFD()
    }

    let threadName = "bramble-check"

    func requestStop() { stopSignal.signal() }

    /// Runs checks until a stop is requested.
    func threadMain() {
        defer { probe?.stop() }
        do throws(SystemError) {
            let poller = try Poller()
            try poller.add(stopSignal.descriptor, token: Self.stopToken)
            if let probe { try poller.add(probe.readFinished.descriptor, token: Self.readFinishedToken) }
            var nextRead = Instant.zero
            var floating: [IPAddress] = []
            while true {
                // The watchdog is fed by a worker, also while others hang on the card.
                Worker.replenishPool()
                let now = MonotonicClock.now()
                if nextRead <= now, probe?.startRead() == true {
                    nextRead = now.advanced(by: Self.interval)
                    // Wait briefly, so that a normal read finishes within this round.
                    _ = try poller.wait(until: now.advanced(by: Self.startupInterval))
                }
                probe?.readFinished.clear()
                let isDiskReadable = probe?.isDiskAtFault(at: now) != true
                daemonState.snapshot.hardware?.tick(isDiskReadable: isDiskReadable, at: MonotonicClock.now())
                conditions?.tick(at: MonotonicClock.now())
                let result = runChecks(floating: &floating)
                mailbox.post(.selfCheckFinished(result))
                // A slow read wakes the thread when it finishes.
                let ready = try poller.wait(until: MonotonicClock.now().advanced(by: Self.delay(after: result)))
                if ready.contains(where: { $0.token == Self.stopToken }) { return }
            }
        } catch { return }
    }

    /// Returns the delay before the next round.
    static func delay(after result: SelfCheckResult) -> Duration {
        result.reasons.contains(.starting) ? startupInterval : interval
    }

    /// Runs one round. `floating` collects the listen addresses that have been floating addresses: one that is removed
    /// from the settings doesn't become an address of this machine.
    func runChecks(floating: inout [IPAddress]) -> SelfCheckResult {
        let hasLostData = notices.reportsDataLoss
        let notices = notices.read()
        let isSerious = !notices.isEmpty && self.notices.isSerious
        daemonState.update { ($0.systemNotices, $0.hasSeriousNotice) = (notices, isSerious) }
        let state = daemonState.snapshot
        var reasons: [Health.Reason] = []
        var provesLiveness = true
        let current = state.configuration.floating.addresses + (state.node?.floatingAddresses.map(\.address.ip) ?? [])
        floating = state.configuration.http.addresses.filter { floating.contains($0) || current.contains($0) }
        switch state.httpListener {
        case .closed: reasons.append(state.httpProblem.map { .httpUnanswered($0) } ?? .starting)
        case .changingPort: break
        case .open(let port, _):
            let trafficBefore = state.readTraffic?()
            var check = SelfCheck(state.configuration.http, floating: floating, nodeName: nodeName)
            check.address.port = port
            let outcome = check.run()
            // The server may have left the port during the request.
            guard daemonState.snapshot.httpListener == state.httpListener else { break }
            switch outcome {
            case .responded: break
            // The server is busy but making progress. Another leader would get the same load.
            case .timedOut
            where trafficBefore.map { state.readTraffic?().hasProgressedOnAllLoops(since: $0) ?? false } ?? false: break
            case .addressNotLocal(let problem): reasons.append(.httpUnanswered(problem))
            case .timedOut(let problem), .failed(let problem):
                reasons.append(.httpUnanswered(problem))
                // The server's threads may be blocked on the SD card too, which a restart wouldn't fix.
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
            reasons: reasons,
            needsAttention: state.needsAttention,
            hasLostData: hasLostData,
            cannotWrite: probe?.isWritable == false, release: state.site?.shortRelease ?? 0,
            provesLiveness: provesLiveness)
    }
}
