internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Synchronization
internal import Wire

/// Starts drills, and replicates their report.
///
/// The runner sends the report to all nodes twice a second. Whoever holds an address hands it to the node whose turn
/// it is. Nothing is stored: when the reports stop, each address goes back to its first holder.
final class DrillJob: Job, BrowserProbe {
    private let context: any FeatureContext
    private let report = LatestValue<DrillReport?>(nil)
    private let lastSync = Mutex(ContinuousClock.now)

    private static let syncInterval = Duration.milliseconds(500)
    /// How long a node follows a silent runner.
    private static let lease = Duration.seconds(8)

    init(_ context: any FeatureContext) { self.context = context }

    private var visitor: DrillVisitor { DrillVisitor(context: context) }
    private var ownID: NodeID? { context.node.view.node?.session.node }

    var handlers: [OperationHandler] { [OperationHandler(DrillRequest.self) { try await self.respond(to: $0) }] }
    var routes: [Route] { DrillRoutes.all }

    /// Nil for IPv6, which a Content-Security-Policy can't name.
    var probeURL: String? { visitor.probeURL }

    private func respond(to request: DrillRequest) async throws(Refusal) -> DrillRequest.Output {
        switch request {
        case .start(let plug):
            let previous = await latest()
            if previous?.isRunning == true { return .init(drill: previous) }
            guard let new = makeReport(after: previous, plug: plug) else {
                throw Refusal(
                    "No Pi has a floating address, so there is nothing to test. `bramble status` shows what is wrong.")
            }
            await announce(new)
            return .init(drill: report.value)
        case .show: return .init(drill: await latest())
        case .stop:
            let previous = await latest()
            guard var ended = previous, ended.isRunning else { return .init(drill: previous) }
            if ended.phase == .plug {
                ended.phase = .done
            } else {
                ended.interrupt("The drill was stopped on request.")
            }
            await announce(ended)
            return .init(drill: ended)
        case .sync(let offered):
            if let offered { follow(offered) }
            return .init(drill: report.value)
        case .describe:
            return .init(message: (MachineDescription.read() + ["Bramble \(Version.full)"]).joined(separator: ", "))
        case .visit(let address, let holder): return .init(message: try await visitor.visit(address, of: holder))
        case .visitOutside: return .init(message: try await visitor.visitOutside())
        }
    }

    func run() async {
        await report.run(forEach: { $0.map { "\($0.number) \($0.runner) \($0.phase.rawValue)" } }) { [self] _ in
            guard var current = report.value else { return }
            switch current.phase {
            case .moving where NodeID(current.runner) == ownID: await lead(current)
            case .moving:
                repeat {
                    guard await sleepUnlessCancelled(.seconds(1)) else { return }
                } while lastSync.withLock({ $0.duration(to: .now) }) < Self.lease
                let cause = DrillTour.lostContact(with: current.steps.filter { $0.id == current.runner })
                report.update { if $0?.phase == .moving { $0?.interrupt(cause) } }
            case .plug:
                await OutageProber(context: context).complete(&current)
                if !Task.isCancelled { merge(current) }
            case .interrupted where current.current != nil || current.steps.last?.state == .waiting:
                // Repeated, because a handover may be in flight.
                for _ in 0..<4 where await sleepUnlessCancelled(Self.syncInterval) {
                    steer(current)
                }
            case .interrupted, .done: break
            }
        }
    }

    private func makeReport(after previous: DrillReport?, plug: Bool) -> DrillReport? {
        guard let node = context.node.view.node, let floating = visitor.address,
            let holder = node.members.first(where: { $0.id == floating.holder })
        else { return nil }
        let others = node.knownMembers.filter { $0.id != holder.id }
            .sorted { NameOrder.isBefore($0.info.name, $1.info.name) }
        var new = DrillReport(
            number: (previous?.number ?? 0) &+ 1, runner: "\(node.session.node)", address: "\(floating.address.ip)",
            plug: plug, steps: (others + [holder]).map { .init(id: "\($0.id)", name: $0.info.name) })
        new.started = UInt32(clamping: WallClock.uncheckedMilliseconds / 1000)
        return new
    }

    private func lead(_ first: DrillReport) async {
        let result = await withDiscardingTaskGroup { group in
            group.addTask { [self] in
                while await sleepUnlessCancelled(Self.syncInterval), let current = report.value {
                    follow(current)
                    for copy in await exchange(current) { merge(copy) }
                }
            }
            defer { group.cancelAll() }
            var tour = DrillTour(context: context, report: first) { self.merge($0) }
            return await tour.run()
        }
        if !Task.isCancelled { await announce(result) }
    }

    /// The best copy of all nodes. This one may have been unplugged.
    private func latest() async -> DrillReport? {
        if let own = report.value, own.isRunning { return own }
        return await exchange(nil).reduce(report.value) { $1.supersedes($0) ? $1 : $0 }
    }

    /// Enters a phase. The peers come first, because the local change cancels the task of the previous phase.
    private func announce(_ new: DrillReport) async {
        for copy in await exchange(new) + [new] { merge(copy) }
    }

    private func exchange(_ offered: DrillReport?) async -> [DrillReport] {
        await context.peers.broadcast(DrillRequest.sync(report: offered), timeout: .seconds(2)) { $0.id != ownID }
            .compactMap(\.output?.drill)
    }

    private func merge(_ copy: DrillReport) { report.update { if copy.supersedes($0) { $0 = copy } } }

    private func follow(_ offered: DrillReport) {
        lastSync.withLock { $0 = .now }
        merge(offered)
        guard let current = report.value, current.phase == .moving else { return }
        steer(current)
    }

    private func steer(_ report: DrillReport) {
        for (address, node) in report.targets {
            if let ip = IPAddress(address), let target = NodeID(node) { context.service.handOver(ip, to: target) }
        }
    }
}

extension PeerResponse {
    var output: DrillRequest.Output? { reply.flatMap(DrillRequest.output) }
}
