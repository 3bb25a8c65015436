internal import ClusterState
internal import ControlAPI
internal import Deploying
internal import NodeCore
internal import ServiceLifecycle
internal import Settings

/// Runs the jobs, and passes control requests to them. It is idle while no job is enabled.
final class Jobs: Service, SettingsSubscriber {
    /// Creates all jobs.
    private static func makeJobs(_ context: JobContext) -> [any Job] {
        [
            SourceJob(context),
            MirrorJob(context),
            BackupJob(context),
            CardStateJob(context),
            StateDeletionJob(context),
            RestoreJob(context),
            RecoveryJob(context),
            NightlyJob(context),
            BundleService(context),
            UpdateFeedJob(context),
            UpdateJob(context),
            ConditionJob(context),
            VisitorJob(context),
            DrillJob(context),
            OfflineJob(context),
            ForwardingAdviceJob(context),
        ]
    }

    private typealias Call = (job: any Job, call: InProcessControl.Call)

    /// All jobs.
    let all: [any Job]
    private let context: JobContext
    private let homes: JobHomes
    /// The indices of the enabled jobs.
    private let enabled = LatestValue(Set<Int>())
    private let calls = AsyncStream.makeStream(of: Call.self)

    init(_ context: JobContext) {
        let homes = JobHomes(context)
        let all = Self.makeJobs(context) + [homes, context.webhooks]
        (self.all, self.context, self.homes) = (all, context, homes)
        context.daemonState.update { $0.jobs = all }
        apply(context.daemonState.snapshot.configuration)
    }

    var subscriptions: [SettingsSubscription] {
        all.flatMap(\.subscriptions) + [SettingsSubscription(to: \.self) { self.apply($0) }]
    }

    /// Queues a request for its job. Returns false if no job handles it. Doesn't block.
    func enqueue(_ call: InProcessControl.Call) -> Bool {
        guard let job = all.first(where: { $0.handles(call.request) }) else { return false }
        if case .terminated = calls.continuation.yield((job, call)) { call.respond(InProcessControl.unavailable) }
        return true
    }

    func run() async {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                for (index, job) in self.all.enumerated() {
                    group.addTask { await job.run() }
                    group.addTask {
                        await self.enabled.run(forEach: { $0.contains(index) ? true : nil }) { _ in
                            await self.work(on: job)
                        }
                    }
                }
                // The control socket and the dashboard limit the number of calls.
                for await (job, call) in self.calls.stream {
                    group.addTask { call.respond(await job.respond(to: call.request, from: .user(call.userID))) }
                }
            }
        }
    }

    private func work(on job: any Job) async {
        let role = WorkerRole(daemonState: context.daemonState, mailbox: context.mailbox)
        await role.whileWorker(\.runsJobs) { [homes] in
            guard job.scope == .allHomes else { return await job.work() }
            await homes.mayWork.run(forEach: { $0 ? true : nil }) { _ in await job.work() }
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
