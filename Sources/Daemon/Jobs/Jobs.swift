internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import JobCoordination
internal import NodeCore
internal import ServiceLifecycle
internal import Settings

/// Runs the jobs, and passes control requests to them. It is idle while no job is enabled.
final class Jobs: SettingsSubscriber {
    /// Creates the jobs that belong to no feature.
    private static func makeJobs(_ context: JobContext) -> [any Job] {
        [
            RecoveryJob(context),
            ConditionJob(context),
            VisitCollector(daemonState: context.daemonState),
        ]
    }

    /// All jobs.
    let all: [any Job]
    /// The jobs that the node thread calls.
    let observers: [any NodeObserver]
    /// The job to which the node thread passes the tunnels' reports. It is looked up once, because casts are slow.
    let connectors: (any ConnectorManager)?
    /// The daemon's own jobs, and then each feature's, in the order of their dependencies.
    private let groups: [(name: String, jobs: Range<Int>)]
    /// Each operation's handler, with its job.
    private let handlers: [ObjectIdentifier: (handler: OperationHandler, job: any Job)]
    private let context: JobContext
    /// The indices of the enabled jobs.
    private let enabled = LatestValue(Set<Int>())
    private let earlyCalls = AsyncStream.makeStream(of: InProcessControl.Call.self)
    private let lateCalls = AsyncStream.makeStream(of: InProcessControl.Call.self)

    init(_ context: JobContext) {
        var all = Self.makeJobs(context)
        var groups = [(name: "jobs", jobs: all.indices)]
        for feature in Features.all {
            let start = all.count
            all += feature.makeJobs(DaemonInterfaces(parts: context))
            groups.append((feature.name, start..<all.count))
            context.daemonState.update { [all] in $0.jobs = all }
        }
        let handlers = all.flatMap { job in job.handlers.map { (handler: $0, job: job) } }
        self.handlers = Dictionary(uniqueKeysWithValues: handlers.map { (ObjectIdentifier($0.handler.type), $0) })
        observers = all.compactMap { $0 as? any NodeObserver }
        connectors = all.first((any ConnectorManager).self)
        (self.all, self.groups, self.context) = (all, groups, context)
        context.daemonState.control.register(handlers.map(\.handler.type))
        let forwarder = JobForwarder(daemonState: context.daemonState)
        context.homeLinks.onRequest(.job) { await forwarder.respond(to: $1) }
        apply(context.daemonState.snapshot.configuration)
    }

    var subscriptions: [SettingsSubscription] {
        all.flatMap(\.subscriptions) + [SettingsSubscription(to: \.self) { self.apply($0) }]
    }

    /// Executes users' requests for the jobs that stop before the node.
    var earlyCallService: CallService { CallService(jobs: self, calls: earlyCalls.stream) }
    /// Executes all other requests, until the node has left. Peers and homes ask it that long.
    var lateCallService: CallService { CallService(jobs: self, calls: lateCalls.stream) }

    /// Queues a request for its job. Doesn't block.
    func submit(_ call: InProcessControl.Call) {
        let stopsEarly = handlers[ObjectIdentifier(type(of: call.request))]?.job.stopStage == .beforeNode
        let calls = if case .user = call.caller, stopsEarly { earlyCalls } else { lateCalls }
        if case .terminated = calls.continuation.yield(call) { call.respond(ControlReply.unavailable) }
    }

    /// Returns the service that runs the jobs which stop at a stage.
    func runner(stopping stage: StopStage) -> JobRunner {
        JobRunner(
            features: groups.map { name, indices in
                indices.filter { all[$0].stopStage == stage }.map { index in
                    JobRunner.Entry(job: all[index]) { await self.run(index, of: name) }
                }
            })
    }

    /// Executes each request in a task of its own. The control socket and the dashboard limit their number.
    struct CallService: Service {
        let jobs: Jobs
        let calls: AsyncStream<InProcessControl.Call>

        func run() async {
            await cancelWhenGracefulShutdown {
                await withDiscardingTaskGroup { group in
                    for await call in calls { group.addTask { call.respond(await jobs.execute(call)) } }
                }
            }
        }
    }

    private func run(_ index: Int, of feature: String) async {
        let job = all[index]
        let supervisor = JobSupervisor(feature: feature, daemonState: context.daemonState, logger: context.logger)
        async let always: Void = supervisor.run { try await job.run() }
        await enabled.run(forEach: { $0.contains(index) ? true : nil }) { _ in
            await self.work(on: job, under: supervisor)
        }
        await always
    }

    private func execute(_ call: InProcessControl.Call) async -> ControlReply {
        guard let (handler, job) = handlers[ObjectIdentifier(type(of: call.request))] else {
            return .failure("nothing on this node handles this request")
        }
        if let refusal = handler.refusal(call.request) { return .failure(refusal) }
        if call.request.placement == .worker,
            let reply = await JobForwarder(daemonState: context.daemonState).forward(call, scope: job.scope)
        {
            return reply
        }
        return await handler.execute(call.request)
    }

    private func work(on job: any Job, under supervisor: JobSupervisor) async {
        await context.records.whileWorker(\.runsJobs) { [mayWork = context.homeLinks.mayWorkForAll] in
            guard job.scope == .allHomes else { return await supervisor.run { try await job.work() } }
            await mayWork.run(forEach: { $0 ? true : nil }) { _ in await supervisor.run { try await job.work() } }
        }
    }

    private func apply(_ configuration: Configuration) {
        let indices = all.indices.filter { all[$0].isEnabled(in: configuration) }
        context.homeLinks.hasWorkForAll.publish(indices.contains { all[$0].scope == .allHomes })
        enabled.publish(Set(indices))
        guard context.daemonState.worker.value.runsJobs else { return }
        let used = Set(all.flatMap { $0.stateKeys(in: configuration) })
        let unused = context.records.records.values(of: JobState.self).map(\.key).filter { !used.contains($0.id) }
        guard !unused.isEmpty else { return }
        context.mailbox.post(.updateRecords { replica in for key in unused { replica.write(nil, to: key) } })
    }
}
