internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Synchronization
internal import Wire

/// Sends the requests of the ``LANVisitPlan``, and keeps their results.
final class LANChecker: Sendable {
    /// A request, and its condition if it has failed.
    typealias Result = (visit: LANVisit, failure: Condition?)

    private struct Entry {
        var timing: VisitTiming
        var result: Result?
        var isRunning = false
    }

    private let context: any FeatureContext
    private let entries = Mutex<[LANVisit.ID: Entry]>([:])
    /// The ports at which any request has succeeded.
    private let workingPorts = Mutex<Set<UInt16>>([])

    /// The job state that is `[1]` while the holder answers at the floating address, but not at its own. The firewalls
    /// then admit only the floating address.
    static let firewallKey = "own-address-closed"

    init(_ context: any FeatureContext) { self.context = context }

    /// The last results. A failure only counts while its request is in the plan, so it ends with a takeover or a drain.
    func results(_ view: NodeView, at now: Instant) -> [Result] {
        let results = entries.withLock { $0.compactMapValues(\.result) }
        guard let node = view.node, results.values.contains(where: { $0.failure != nil }) else {
            return Array(results.values)
        }
        return LANVisitPlan(context, node, at: now).visits.compactMap { results[$0.id] }
    }

    /// Starts the planned requests once per interval. Each has its own task, so that a slow one delays no other.
    func run() async {
        await withDiscardingTaskGroup { group in
            while await sleepUnlessCancelled(VisitorJob.interval) {
                let due = markRunning(plan())
                for (index, visit) in due.enumerated() {
                    // Spread over a second, to stay below the server's limit of connections per client.
                    group.addTask { await self.retryUntilSuccess(visit, after: .seconds(1) * index / due.count) }
                }
            }
        }
    }

    /// Returns the visits that had no task, and removes the entries that are no longer planned.
    private func markRunning(_ visits: [LANVisit]) -> [LANVisit] {
        let planned = Set(visits.map(\.id))
        return entries.withLock { entries in
            entries = entries.filter { $0.value.isRunning || planned.contains($0.key) }
            var due: [LANVisit] = []
            for visit in visits where entries[visit.id]?.isRunning != true {
                entries[visit.id, default: Entry(timing: VisitTiming(for: visit.subject))].isRunning = true
                due.append(visit)
            }
            return due
        }
    }

    private func retryUntilSuccess(_ first: LANVisit, after firstDelay: Duration) async {
        defer { entries.withLock { $0[first.id]?.isRunning = false } }
        var (visit, delay, hasFailed) = (first, firstDelay, false)
        while await sleepUnlessCancelled(delay) {
            let start = ContinuousClock.now
            let result = await check(visit, hasFailed: hasFailed)
            guard !Task.isCancelled else { return }
            entries.withLock { $0[first.id]?.result = result }
            guard let result else { return }
            if result.failure == nil { break }
            (visit, hasFailed) = (result.visit, true)
            delay = max(VisitorJob.retryInterval - start.duration(to: .now), .milliseconds(500))
        }
        let pause = entries.withLock { $0[first.id]?.timing.pause } ?? .zero
        if pause > .seconds(1) { _ = await sleepUnlessCancelled(pause) }
    }

    private func send(_ visit: LANVisit, key: ClusterKey) async -> VisitRequest.Outcome {
        let timing = entries.withLock { $0[visit.id]?.timing } ?? VisitTiming(for: visit.subject)
        let start = ContinuousClock.now
        let outcome = await visit.request.send(key: key, timeout: timing.timeout)
        entries.withLock { $0[visit.id]?.timing.record(outcome, latency: start.duration(to: .now)) }
        return outcome
    }

    private func plan() -> [LANVisit] {
        context.node.view.node.map { LANVisitPlan(context, $0, at: MonotonicClock.now()).visits } ?? []
    }

    /// Returns nil if the outcome says nothing about visitors.
    private func check(_ visit: LANVisit, hasFailed: Bool) async -> Result? {
        guard let key = context.node.view.node?.keyRing.newest.key else { return nil }
        var outcome = await send(visit, key: key)
        if visit.condition(for: outcome) == nil {
            workingPorts.withLock { _ = $0.insert(visit.request.address.port) }
            return (visit, nil)
        }
        if outcome.isClosed, mayBeClosed(visit) { return nil }
        guard await isListening(visit) else { return nil }
        if !hasFailed, outcome != .timedOut, await sleepUnlessCancelled(.seconds(1)) {
            outcome = await send(visit, key: key)
        }
        if outcome.isClosed, mayBeClosed(visit) { return nil }
        // A takeover or a deployment may have happened meanwhile.
        let current = plan().first { $0.id == visit.id }
        return current.map { ($0, $0.condition(for: outcome)) }
    }

    /// Whether a closed port is the owner's intention.
    private func mayBeClosed(_ visit: LANVisit) -> Bool {
        let address = visit.request.address
        if visit.isOptional, !workingPorts.withLock({ $0.contains(address.port) }) { return true }
        guard let node = context.node.view.node, !node.floatingAddresses.isEmpty else { return false }
        return !node.isFloating(address.ip) && context.node.state(Self.firewallKey) == [1]
    }

    /// Updates the state under `firewallKey`. The holder can't test its own firewall.
    func testHolderAddress() async {
        guard let node = context.node.view.node,
            let holder = LANVisitPlan(context, node, at: MonotonicClock.now()).holderAddresses
        else { return }
        let isFiltered = await VisitRequest.connect(to: holder.own).isClosed
        guard isFiltered != (context.node.state(Self.firewallKey) == [1]),
            await !VisitRequest.connect(to: holder.floating).isClosed,
            context.node.view.node?.floatingAddresses.map(\.holder) == node.floatingAddresses.map(\.holder)
        else { return }
        await context.node.setState([isFiltered ? 1 : 0], for: Self.firewallKey)
    }

    /// Whether a peer's own settings have the address and the port.
    private func isListening(_ visit: LANVisit) async -> Bool {
        guard let node = context.node.view.node, visit.node != node.session.node else { return true }
        let address = visit.request.address
        let isFloating = node.isFloating(address.ip)
        let output = await context.peers.output(of: GetWebAddresses(), on: visit.node, timeout: .seconds(1))
        guard let settings = output else {
            // A firewall may block this request, too.
            return isFloating || context.node.view.configuration.http.addresses.isEmpty
        }
        var http = context.node.view.configuration.http
        http.addresses = settings.addresses.compactMap { IPAddress($0) }
        return (isFloating || http.listens(at: address.ip))
            && (!visit.request.isSecure || settings.httpsPort == address.port)
    }
}
