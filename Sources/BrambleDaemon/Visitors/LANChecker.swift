internal import Alerting
internal import ControlAPI
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Outside
internal import Settings
internal import Synchronization
internal import Wire

/// Sends the requests of the ``LANVisitPlan``, and keeps their results.
final class LANChecker: Sendable {
    /// A request, and its condition if it has failed.
    typealias Result = (visit: LANVisit, failure: Condition?)

    private let context: JobContext
    private let latest = Mutex<[Result]>([])
    /// The ports at which any request has succeeded.
    private let workingPorts = Mutex<Set<UInt16>>([])

    /// The job state that is `[1]` while the holder answers at the floating address, but not at its own. The firewalls
    /// then admit only the floating address.
    static let firewallKey = "own-address-closed"
    /// With the interval and the default delay of alerts, an alert arrives within a minute.
    private static let timeout = Duration.seconds(8)

    init(_ context: JobContext) { self.context = context }

    private var daemonState: DaemonState { context.daemonState }

    /// The last results. A failure only counts while its request is in the plan, so it ends with a takeover or a drain.
    func results(_ snapshot: DaemonState.Snapshot, at now: Instant) -> [Result] {
        let results = latest.withLock { $0 }
        guard let node = snapshot.node, results.contains(where: { $0.failure != nil }) else { return results }
        let planned = LANVisitPlan(snapshot, node, at: now).visits
        return results.filter { result in
            planned.contains { $0.request == result.visit.request && $0.node == result.visit.node }
        }
    }

    /// Runs one round, and returns whether all requests have succeeded.
    /// - Parameter isRetry: Whether to repeat only the requests that have failed.
    func check(isRetry: Bool) async -> Bool {
        let failed = Set(latest.withLock { $0 }.filter { $0.failure != nil }.map(\.visit.request))
        let kept = isRetry ? latest.withLock { $0 }.filter { $0.failure == nil } : []
        let visits = plan().filter { !isRetry || failed.contains($0.request) }
        let results = await Array(visits.indices).concurrentMap { index -> Result? in
            // Spread over a second, to stay below the server's limit of connections per client.
            guard await sleepUnlessCancelled(.seconds(1) * index / visits.count) else { return nil }
            return await self.check(visits[index], hasFailed: failed.contains(visits[index].request))
        }.compactMap { $0 }
        if !Task.isCancelled { latest.withLock { $0 = kept + results } }
        return results.allSatisfy { $0.failure == nil }
    }

    private func plan() -> [LANVisit] {
        let snapshot = daemonState.snapshot
        return snapshot.node.map { LANVisitPlan(snapshot, $0, at: MonotonicClock.now()).visits } ?? []
    }

    /// Returns nil if the outcome says nothing about visitors.
    private func check(_ visit: LANVisit, hasFailed: Bool) async -> Result? {
        guard let key = daemonState.snapshot.node?.keyRing.newest.key else { return nil }
        var outcome = await visit.request.send(key: key, timeout: Self.timeout)
        if visit.condition(for: outcome) == nil {
            workingPorts.withLock { _ = $0.insert(visit.request.address.port) }
            return (visit, nil)
        }
        if outcome.isClosed, mayBeClosed(visit) { return nil }
        guard await isListening(visit) else { return nil }
        if !hasFailed, outcome != .timedOut, await sleepUnlessCancelled(.seconds(1)) {
            outcome = await visit.request.send(key: key, timeout: Self.timeout)
        }
        if outcome.isClosed, mayBeClosed(visit) { return nil }
        // A takeover or a deployment may have happened meanwhile.
        let current = plan().first { $0.request == visit.request && $0.node == visit.node }
        return current.map { ($0, $0.condition(for: outcome)) }
    }

    /// Whether a closed port is the owner's intention.
    private func mayBeClosed(_ visit: LANVisit) -> Bool {
        let address = visit.request.address
        if visit.isOptional, !workingPorts.withLock({ $0.contains(address.port) }) { return true }
        guard let node = daemonState.snapshot.node, !node.floatingAddresses.isEmpty else { return false }
        return !node.isFloating(address.ip) && context.state(Self.firewallKey) == [1]
    }

    /// Updates the state under `firewallKey`. The holder can't test its own firewall.
    func testHolderAddress() async {
        let snapshot = daemonState.snapshot
        guard let node = snapshot.node,
            let holder = LANVisitPlan(snapshot, node, at: MonotonicClock.now()).holderAddresses
        else { return }
        let isFiltered = await VisitRequest.connect(to: holder.own).isClosed
        guard isFiltered != (context.state(Self.firewallKey) == [1]),
            await !VisitRequest.connect(to: holder.floating).isClosed,
            daemonState.snapshot.node?.floatingAddresses.map(\.holder) == node.floatingAddresses.map(\.holder)
        else { return }
        await context.setState([isFiltered ? 1 : 0], for: Self.firewallKey)
    }

    /// Whether a peer's own settings have the address and the port.
    private func isListening(_ visit: LANVisit) async -> Bool {
        guard let node = daemonState.snapshot.node, visit.node != node.session.node else { return true }
        let address = visit.request.address
        let isFloating = node.isFloating(address.ip)
        let reply = await daemonState.nodeRPC.send(.update(UpdateRequest(.local)), to: visit.node, timeout: .seconds(1))
        guard let settings = (try? reply.get())?.update, let addresses = settings.webAddresses else {
            // A firewall may block this request, too.
            return isFloating || daemonState.snapshot.configuration.http.addresses.isEmpty
        }
        var http = daemonState.snapshot.configuration.http
        http.addresses = addresses.compactMap { IPAddress($0) }
        return (isFloating || http.listens(at: address.ip))
            && (!visit.request.isSecure || settings.httpsPort == address.port)
    }
}
