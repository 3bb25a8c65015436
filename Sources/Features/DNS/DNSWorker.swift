internal import Alerting
internal import ClusterState
internal import DNSFailover
internal import FeatureKit
internal import HomeRecords
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Synchronization
internal import Wire

/// Runs the `Failover` state machine on the home's worker: it passes events in, and executes the actions.
final class DNSWorker: Sendable {
    /// The shortest time between two writes of the shared report, which goes to the nodes' cards.
    private static let reportInterval = Duration.seconds(2)
    /// How often the shared report is compared, in case a second worker has overwritten it.
    private static let reportCheckInterval = Duration.seconds(60)
    /// How long the names may have no standby without a warning. A new standby is probed and listed within this time.
    private static let standbyGracePeriod = Duration.seconds(90)

    private let inputs: DNSInputs
    private let settings: FailoverSettings
    private let calls: ProviderCallRunner
    private let context: any FeatureContext
    private let machine: Mutex<Failover>
    private let actions = AsyncStream.makeStream(of: Failover.Action.self)

    /// Creates a worker; nil before the node has started.
    init?(_ inputs: DNSInputs, calls: ProviderCallRunner, _ context: any FeatureContext) {
        guard let node = context.node.view.node else { return nil }
        let settings = inputs.failoverSettings(on: node)
        (self.inputs, self.settings, self.calls, self.context) = (inputs, settings, calls, context)
        machine = Mutex(Failover(settings, seed: .random(in: 0 ... .max), at: MonotonicClock.now()))
    }

    /// Takes another home's report, and returns this home's.
    func exchange(_ bytes: [UInt8], with home: HomeID) -> [UInt8] {
        if let report = try? FailoverReport(decoding: bytes) { handle(.report(report, from: home)) }
        return machine.withLock { $0.report }.encoded
    }

    /// Works until the task is cancelled.
    func run() async {
        let owner = DNSOwner(settings.own)
        if context.node.view.node?.records[owner.key] == nil {
            context.changes.post { $0.write(owner, to: owner.key) }
        }
        await withDiscardingTaskGroup { group in
            group.addTask { await self.context.publicAddress.watch { self.handle(.addresses(AddressPair($0))) } }
            group.addTask {
                for await homes in self.context.homes.connected.values() { self.handle(.connected(homes)) }
            }
            group.addTask {
                repeat { self.tick() } while await sleepUnlessCancelled(FailoverTiming.tick)
            }
            group.addTask { await self.publishReports() }
            for await action in actions.stream { group.addTask { await self.execute(action) } }
        }
    }

    private func handle(_ event: Failover.Event) {
        for action in machine.withLock({ $0.handle(event, at: MonotonicClock.now()) }) {
            actions.continuation.yield(action)
        }
    }

    private func tick() {
        let members = context.node.view.node?.members ?? []
        let isServing = members.contains { $0.state.isPresent && $0.info.isServing && !$0.info.isDraining }
        handle(.canServe(isServing && !context.homes.awaitsFirstCopy.value))
    }

    private func execute(_ action: Failover.Action) async {
        switch action {
        case .call(let call):
            let result = await calls.run(call)
            guard !Task.isCancelled else { return }
            log(result, of: call)
            handle(.called(result))
        case .probe(let target):
            let works = await HomeProber(inputs: inputs).works(target)
            if !Task.isCancelled { handle(.probed(target, works: works)) }
        case .exchange(let home):
            let report = machine.withLock { $0.report }
            let response = try? await context.links.request(.dns, report.encoded, to: home, timeout: .seconds(5))
            if let response, let other = try? FailoverReport(decoding: response) { handle(.report(other, from: home)) }
        case .refreshAddresses: context.publicAddress.checkSoon()
        }
    }

    private func log(_ result: ProviderResult, of call: ProviderCall) {
        switch (call, result) {
        case (.write(let name, let texts, let addresses), .done):
            if let addresses, Set(addresses.old) != Set(addresses.new) {
                context.logger.notice("DNS: \(name) now points to \(AddressPair(addresses.new))")
            }
            if let text = texts?.new.last { context.logger.debug("DNS: the owner record of \(name) is now \(text)") }
        case (_, .failed(let reason)): context.logger.debug("DNS: \(reason)")
        default: break
        }
    }

    private func publishReports() async {
        var last: (report: DNSReport, at: Instant)?
        var noStandbySince: Instant?
        var hasHadStandby = false
        while await sleepUnlessCancelled(Self.reportInterval) {
            var report = DNSReporting.report(
                machine.withLock { $0.status }, settings, inputs, aliases: calls.aliases.value)
            let now = MonotonicClock.now()
            hasHadStandby = hasHadStandby || report.names.contains { !$0.standby.isEmpty }
            let standbyWarning = DNSReporting.standbyWarning(report, settings)
            noStandbySince = standbyWarning == nil ? nil : noStandbySince ?? now
            if let standbyWarning, let noStandbySince, noStandbySince.duration(to: now) >= Self.standbyGracePeriod {
                // A home that was never reachable may be meant only as a copy.
                report.add(
                    Condition(.dnsFailover, message: standbyWarning).with(\.severity, hasHadStandby ? .risk : .advice))
            }
            if let last, last.report == report, last.at.duration(to: now) < Self.reportCheckInterval { continue }
            for warning in report.warnings where last?.report.warnings.contains(warning) != true {
                context.logger.warning("\(warning)")
            }
            last = (report, now)
            guard context.node.view.node?.records[SharedDNSReport.key]?.report != report else { continue }
            let record = SharedDNSReport(report)
            context.changes.post { $0.write(record, to: SharedDNSReport.key) }
        }
    }
}
