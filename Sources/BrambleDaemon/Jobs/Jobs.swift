internal import ControlAPI
internal import NodeCore
internal import ServiceLifecycle
internal import Settings

/// Runs the jobs, and passes control requests to them. It is idle while no job is enabled.
final class Jobs: Service, SettingsSubscriber {
    /// Creates all jobs.
    private static func makeJobs(_ context: JobContext) -> [any Job] {
        [
            MirrorJob(context),
            BackupJob(context),
        ]
    }

    private typealias Call = (job: any Job, call: InProcessControl.Call)

    /// All jobs.
    let all: [any Job]
    private let context: JobContext
    /// The indices of the enabled jobs.
    private let enabled: LatestValue<Set<Int>>
    private let calls = AsyncStream.makeStream(of: Call.self)

    init(_ context: JobContext) {
        let all = Self.makeJobs(context)
        (self.all, self.context) = (all, context)
        enabled = LatestValue(Self.enabledIndices(of: all, in: context.daemonState.snapshot.configuration))
        context.daemonState.update { $0.jobs = all }
    }

    var subscriptions: [SettingsSubscription] {
        all.flatMap(\.subscriptions) + [
            SettingsSubscription(to: \.self) { self.enabled.publish(Self.enabledIndices(of: self.all, in: $0)) }
        ]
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
        await WorkerRole(daemonState: context.daemonState, mailbox: context.mailbox).whileWorker(\.runsJobs) {
            await job.work()
        }
    }

    private static func enabledIndices(of jobs: [any Job], in configuration: Configuration) -> Set<Int> {
        Set(jobs.indices.filter { jobs[$0].isEnabled(in: configuration) })
    }
}
