internal import ClusterState
internal import ControlAPI
internal import Deploying
internal import FeatureKit
internal import JobCoordination
internal import NodeCore
internal import ServiceLifecycle
internal import Settings

/// Runs the jobs, and passes control requests to them. It is idle while no job is enabled.
final class Jobs: Service, SettingsSubscriber {
    /// Creates the jobs that belong to no feature.
    private static func makeJobs(_ context: JobContext) -> [any Job] {
        [
            BackupJob(context),
            CardStateJob(context),
            StateDeletionJob(context),
            RestoreJob(context),
            RecoveryJob(context),
            NightlyJob(context),
            ConditionJob(context),
            VisitorJob(context),
            DrillJob(context),
            OfflineJob(context),
            ForwardingAdviceJob(context),
        ]
    }

    /// All jobs.
    let all: [any Job]
    /// The daemon's own jobs, and then each feature's, in the order of their dependencies.
    private let groups: [(name: String, jobs: Range<Int>)]
    private let context: JobContext
    private let homes: JobHomes
    /// The indices of the enabled jobs.
    private let enabled = LatestValue(Set<Int>())
    private let userCalls = AsyncStream.makeStream(of: InProcessControl.Call.self)
    private let remoteCalls = AsyncStream.makeStream(of: InProcessControl.Call.self)

    init(_ context: JobContext) {
        let homes = JobHomes(context)
        var all = Self.makeJobs(context) + [homes]
        var groups = [(name: "jobs", jobs: all.indices)]
        for feature in Features.all {
            let start = all.count
            all += feature.makeJobs(context.forFeatures)
            groups.append((feature.name, start..<all.count))
        }
        (self.all, self.groups, self.context, self.homes) = (all, groups, context, homes)
        context.daemonState.update { [all] in $0.jobs = all }
        context.daemonState.control.register(all.flatMap(\.handlers).map(\.type))
        apply(context.daemonState.snapshot.configuration)
    }

    var subscriptions: [SettingsSubscription] {
        all.flatMap(\.subscriptions) + [SettingsSubscription(to: \.self) { self.apply($0) }]
    }

    /// Queues a request for its job. Doesn't block.
    func submit(_ call: InProcessControl.Call) {
        let calls = if case .user = call.caller { userCalls } else { remoteCalls }
        if case .terminated = calls.continuation.yield(call) { call.respond(InProcessControl.unavailable) }
    }

    func run() async {
        let tasks = groups.map { group in Task { await self.run(group.jobs, of: group.name) } }
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                // The control socket and the dashboard limit the number of calls.
                for await call in self.userCalls.stream { group.addTask { call.respond(await self.execute(call)) } }
                for task in tasks.reversed() {
                    task.cancel()
                    await task.value
                }
            }
        }
    }

    /// Executes the requests of peers and homes. It outlasts `run`, because they ask a node until it has left.
    struct RemoteCallService: Service {
        let jobs: Jobs

        func run() async {
            await cancelWhenGracefulShutdown {
                await withDiscardingTaskGroup { group in
                    for await call in jobs.remoteCalls.stream {
                        group.addTask { call.respond(await jobs.execute(call)) }
                    }
                }
            }
        }
    }

    private func run(_ indices: Range<Int>, of feature: String) async {
        await withDiscardingTaskGroup { [all, enabled, context] group in
            for index in indices {
                let supervisor = JobSupervisor(
                    feature: feature, daemonState: context.daemonState, logger: context.logger)
                group.addTask { await supervisor.run { try await all[index].run() } }
                group.addTask {
                    await enabled.run(forEach: { $0.contains(index) ? true : nil }) { _ in
                        await self.work(on: all[index], under: supervisor)
                    }
                }
            }
        }
    }

    private func execute(_ call: InProcessControl.Call) async -> ControlReply {
        for job in all {
            guard let handler = job.handlers.first(where: { $0.type == type(of: call.request) }) else { continue }
            if let refusal = handler.refusal(call.request) { return .failure(refusal) }
            if call.request.placement == .worker,
                let reply = await JobForwarder(daemonState: context.daemonState).forward(call, scope: job.scope)
            {
                return reply
            }
            return await handler.execute(call.request)
        }
        return .failure("nothing on this node handles this request")
    }

    private func work(on job: any Job, under supervisor: JobSupervisor) async {
        let role = WorkerRole(daemonState: context.daemonState, mailbox: context.mailbox)
        await role.whileWorker(\.runsJobs) { [homes] in
            guard job.scope == .allHomes else { return await supervisor.run { try await job.work() } }
            await homes.mayWork.run(forEach: { $0 ? true : nil }) { _ in await supervisor.run { try await job.work() } }
        }
    }

    private func apply(_ configuration: Configuration) {
        let indices = all.indices.filter { all[$0].isEnabled(in: configuration) }
        homes.setNeeded(indices.contains { all[$0].scope == .allHomes })
        enabled.publish(Set(indices))
        guard context.daemonState.worker.value.runsJobs else { return }
        let used = Set(all.flatMap { $0.stateKeys(in: configuration) })
        let unused = context.records.records.values(of: JobState.self).map(\.key).filter { !used.contains($0.id) }
        guard !unused.isEmpty else { return }
        context.mailbox.post(.updateRecords { replica in for key in unused { replica.write(nil, to: key) } })
    }
}
