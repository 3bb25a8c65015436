internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Settings
internal import Visitors
internal import Wire

/// The runner's part of a drill: gives each node its turn, and collects the checks for `DrillRules`.
struct DrillTour {
    let context: any FeatureContext
    var report: DrillReport
    /// Replicates the report, which moves the addresses.
    let publish: @Sendable (DrillReport) -> Void

    private static let moveTimeout = Duration.seconds(6)
    private static let checkTimeout = Duration.seconds(11)
    /// The min time for the checks, so that the owner sees the lights and a browser can send its request.
    private static let dwellTime = Duration.seconds(3)
    /// Longer than an address lingers with the default `drain_timeout`.
    private static let releaseTimeout = Duration.seconds(12)
    /// The report only gets their titles, because the details can have MAC addresses.
    private static let networkCodes: Set<Condition.Code> = [
        .networkFault, .badLink, .interfaceDown, .noLease, .addressConflict, .macConflict, .addressUnusable, .nameTaken,
    ]

    private var members: [Member] { context.node.view.node?.members ?? [] }

    /// Returns the report for the next phase.
    mutating func run() async -> DrillReport {
        let nodes = await Self.ask(.describe, context, timeout: PeerLimits.defaultTimeout)
        let view = context.node.view
        let rules = DrillRules(
            nodes: nodes, leader: report.steps.last.flatMap { NodeID($0.id) },
            isStandardMode: view.configuration.floating.mode == .standard)
        let turns = report.steps.compactMap { step in nodes.first { "\($0.member.id)" == step.id } }
        guard let rules, let own = view.node, turns.count == report.steps.count else {
            report.interrupt("The list of Pis changed while the drill started. Start it again.")
            return report
        }
        for (index, node) in turns.enumerated() where rules.obstacle(for: node.member) == nil {
            // Peers can't check an off-link address.
            let held = own.webAddresses(view.configuration).filter {
                $0.holder == node.member.id && context.service.isOnLink($0.address.ip)
            }
            let others = held.map { "\($0.address.ip)" }.filter { $0 != report.address }
            report.steps[index].otherAddresses = others
        }
        for (index, node) in turns.enumerated() {
            let member = members.first { $0.id == node.member.id } ?? node.member
            report.steps[index].machine = node.message
            await Self.blink("\(member.id)", seconds: 20, context)
            let verdict: DrillRules.Verdict
            if let obstacle = rules.obstacle(for: member) {
                if member.state.isPresent {
                    commit()
                    _ = await sleepUnlessCancelled(Self.dwellTime)
                }
                verdict = obstacle
            } else {
                verdict = await test(index, member.id, rules: rules)
            }
            await Self.blink("\(member.id)", seconds: 0, context)
            let present = members.filter(\.state.isPresent).map(\.id)
            let gone = rules.participants.filter { !present.contains($0) }.map { "\($0)" }
            guard !Task.isCancelled, gone.isEmpty else {
                report.interrupt(Self.lostContact(with: report.steps.filter { gone.contains($0.id) }))
                return report
            }
            (report.steps[index].state, report.steps[index].findings) = verdict
            // Back to the first holders. After a failure, the next node may not take the addresses either.
            if verdict.state == .failed || index == turns.count - 1 { _ = await moveAddresses() }
        }
        (report.phase, report.conditions) = (rules.phase(after: report), networkConditions)
        return report
    }

    static func lostContact(with steps: [DrillReport.Step]) -> String {
        "The drill ended early, because it lost contact with \(HumanFormat.list(steps.map(\.name))). "
            + "Check the power and the cables, and start it again."
    }

    private var networkConditions: [String] {
        let all = context.reports.conditions(at: MonotonicClock.now())?.shown ?? []
        return all.filter { Self.networkCodes.contains($0.code) && !$0.isDismissed }.prefix(16).map(\.title)
    }

    private mutating func test(_ index: Int, _ id: NodeID, rules: DrillRules) async -> DrillRules.Verdict {
        report.steps[index].state = .moving
        let missing = await moveAddresses()
        guard missing.isEmpty else {
            return (.failed, ["It didn't take \(HumanFormat.list(missing)). Run `bramble status` on it."])
        }
        // The former holder keeps an address for a moment.
        _ = await sleepUnlessCancelled(.seconds(1))
        report.steps[index].state = .checking
        commit()
        let context = context
        let isPublic = context.node.view.node.map { !context.sites.visitorNames(on: $0).publicNames.isEmpty } == true
        async let dwell = sleepUnlessCancelled(Self.dwellTime)
        async let remote = isPublic ? Self.ask(.visitOutside, context) : nil
        let deadline = ContinuousClock.now + Self.releaseTimeout
        var inside: [[DrillRules.Response]]
        repeat {
            inside = await report.targets.map(\.address).concurrentMap {
                await Self.ask(.visit(address: $0, holder: "\(id)"), context, only: rules.visitors(of: id))
            }
            guard DrillRules.needsRetry(on: id, inside: inside), ContinuousClock.now < deadline else { break }
        } while await sleepUnlessCancelled(.milliseconds(500))
        let (outside, _) = await (remote, dwell)
        return rules.verdict(on: id, inside: inside, outside: outside, lost: misplacedAddresses)
    }

    private static func ask(
        _ request: DrillRequest, _ context: any FeatureContext, only ids: [NodeID]? = nil,
        timeout: Duration = checkTimeout
    ) async -> [DrillRules.Response] {
        await context.peers.broadcast(request, timeout: timeout) { ids?.contains($0.id) ?? true }
            .map { .init(member: $0.member, message: $0.output?.message, failure: $0.failure) }
    }

    private var misplacedAddresses: [String] {
        let all = context.node.view.node?.floatingAddresses ?? []
        return report.targets.filter { address, node in
            !all.contains { "\($0.address.ip)" == address && $0.holder == NodeID(node) }
        }.map(\.address)
    }

    /// Publishes the report, and returns the addresses that haven't reached their targets in time.
    private mutating func moveAddresses() async -> [String] {
        commit()
        let deadline = ContinuousClock.now + Self.moveTimeout
        while !misplacedAddresses.isEmpty, ContinuousClock.now < deadline, await sleepUnlessCancelled(.milliseconds(50))
        {}
        return misplacedAddresses
    }

    static func blink(_ id: String, seconds: UInt16, _ context: any FeatureContext) async {
        _ = await context.operations.execute(IdentifyNode(node: id, seconds: seconds), as: .user(nil))
    }

    private mutating func commit() {
        report.revision &+= 1
        publish(report)
    }
}
