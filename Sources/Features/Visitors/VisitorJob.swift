internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import NodeCore
internal import Settings
internal import Synchronization
internal import Tunnels
internal import Wire

/// Checks what visitors get: every node in its own network, and the worker also from outside.
final class VisitorJob: Job {
    private let context: any FeatureContext
    private let lan: LANChecker
    /// Why public names are down. Only the worker has entries.
    private let publicProblems = Mutex<[HostName: String]>([:])

    /// The time between the starts of two rounds, and before the first one.
    static let interval = Duration.seconds(10)
    /// The same after a failure.
    static let retryInterval = Duration.seconds(3)
    /// The state has the public names that work.
    private static let stateKey = "working-names"

    init(_ context: any FeatureContext) { (self.context, lan) = (context, LANChecker(context)) }

    func stateKeys(in configuration: Configuration) -> [String] {
        [
            Self.stateKey, LANChecker.firewallKey, VisitorNames.tunneledKey, PublicChecker.knownKey,
            PublicChecker.hairpinKey, VisitorNames.unresolvedKey,
        ]
    }

    func run() async {
        async let local: Void = lan.run()
        // It starts earlier, because the checks depend on its result.
        async let firewall: Void = Self.repeatRounds(after: Self.interval / 2) {
            await self.lan.testHolderAddress()
            return true
        }
        let checker = PublicChecker(context)
        var previous: [HostName: PublicEvidence.Verdict] = [:]
        await Self.repeatRounds { await checkPublicNames(with: checker, &previous) }
        _ = await (local, firewall)
    }

    /// Calls `round`, which returns false to run again soon, until the task is cancelled.
    private static func repeatRounds(after firstDelay: Duration = interval, _ round: () async -> Bool) async {
        var delay = firstDelay
        while await sleepUnlessCancelled(max(delay, .milliseconds(500))) {
            let start = ContinuousClock.now
            delay = (await round() ? interval : retryInterval) - start.duration(to: .now)
        }
    }

    /// A verdict counts once two rounds agree on it, so that a lost packet changes nothing. Returns false until then.
    private func checkPublicNames(with checker: PublicChecker, _ previous: inout [HostName: PublicEvidence.Verdict])
        async -> Bool
    {
        // The stored names stay as they are while a connector doesn't answer.
        if context.changes.worker.runsJobs,
            let names = await context.jobs.first((any ConnectorManager).self)?.fetchHostNames()
        {
            await context.node.setNames(Array(names.prefix(VisitorNames.maxPublicCount)), for: VisitorNames.tunneledKey)
        }
        guard let node = context.node.view.node else { return true }
        let names = context.sites.visitorNames(on: node)
        let reported = context.peers.conditions.filter { $0.code == .publicDown }.compactMap { HostName($0.subject) }
        await checker.reviewHairpin(down: reported + publicProblems.withLock { Array($0.keys) }, names)
        guard context.changes.worker.runsJobs else {
            previous = [:]
            publicProblems.withLock { $0 = [:] }
            return true
        }
        let verdicts = await checker.check(names, on: node)
        guard !Task.isCancelled else { return true }
        let pending = Set(verdicts.filter { $1 != .works && $1.state != previous[$0]?.state }.keys)
        previous = verdicts
        publicProblems.withLock { problems in
            problems = problems.filter { pending.contains($0.key) }
            for (name, verdict) in verdicts where !pending.contains(name) { problems[name] = verdict.problem }
        }
        let old = node.records.names(for: Self.stateKey)
        let working = verdicts.filter { pending.contains($0) ? old.contains($0) : $1 == .works }.keys.sorted()
        await context.node.setNames(working, for: Self.stateKey)
        return pending.isEmpty
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        let failures = lan.results(view, at: now).compactMap(\.failure)
        let problems = publicProblems.withLock { $0 }
        guard !problems.isEmpty, let node = view.node else { return failures }
        return failures
            + context.sites.visitorNames(on: node).publicNames.compactMap { name in
                problems[name].map { Condition(.publicDown, "\(name)", message: $0) }
            }
    }

    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        guard let node = view.node else { return }
        let answering = lan.results(view, at: now).filter { $0.failure == nil }.map(\.visit.request.address.ip)
        // The report leaves out conditions that a cause hides.
        let conditions = conditions(view, at: now) + context.peers.conditions + (report.conditions ?? [])
        let builder = VisitorAddressBuilder(
            context: context, names: context.sites.visitorNames(on: node), node: node, conditions: conditions)
        report[.addresses] =
            builder.lan(answering: answering) + builder.publicNames(working: node.records.names(for: Self.stateKey))
            + builder.tunnels(report[.tunnels] ?? []) + builder.homes(context.homes.linked)
    }
}
