internal import ControlAPI
internal import FeatureKit
internal import Logging
internal import ServiceLifecycle
internal import Synchronization

/// Executes the requests for logs, visits and the support file, and to restart or switch off. Idle without a request.
///
/// Requests run concurrently, because one about all nodes sends another to this node.
final class MaintenanceService: Service {
    /// The kinds of requests, each with its own concurrency limit so that none starves another.
    private enum Queue {
        case localLogs, mergedLogs, power, support, visits

        var maxConcurrent: Int {
            switch self {
            case .localLogs: 8
            case .mergedLogs, .power: 4
            case .support: 2
            // The control socket and the dashboard limit them.
            case .visits: .max
            }
        }
    }

    private struct Job: Sendable {
        let queue: Queue
        let work: @Sendable (Respond) async -> Void
        let respond: Respond
    }

    private let logs: LogCollector
    private let power: PowerCommand
    private let support: SupportFileBuilder
    private let jobs = AsyncStream.makeStream(of: Job.self)
    private let running = Mutex([Queue: Int]())

    init(history: LogHistory, daemonState: DaemonState, logger: Logger) {
        logs = LogCollector(history: history, daemonState: daemonState)
        power = PowerCommand(daemonState: daemonState, logger: logger)
        support = SupportFileBuilder(daemonState: daemonState)
    }

    static let routes: [OperationRoute] = [
        .init(LogRequest.self) { request, _, setup, respond in
            setup.maintenance.enqueue(request.isLocal == true ? .localLogs : .mergedLogs, respond) { respond in
                respond(await setup.maintenance.logs.reply(to: request))
            }
        },
        .init(PowerRequest.self) { $2.maintenance.enqueue($0, respond: $3) },
        .init(GetVisits.self) { _, _, setup, respond in
            setup.maintenance.enqueue(.visits, respond) { respond in
                respond(GetVisits.reply(await VisitCollector.report(setup.daemonState)))
            }
        },
        .init(GetSupportFile.self) { _, _, setup, respond in
            setup.maintenance.enqueue(.support, respond) { respond in respond(await setup.maintenance.support.reply()) }
        },
    ]

    /// Queues a request. Doesn't block.
    func enqueue(_ request: PowerRequest, respond: @escaping Respond) {
        enqueue(.power, respond) { [power] in await power.execute(request, respond: $0) }
    }

    private func enqueue(
        _ queue: Queue, _ respond: @escaping Respond, work: @escaping @Sendable (Respond) async -> Void
    ) {
        let isAdmitted = running.withLock { running in
            guard running[queue, default: 0] < queue.maxConcurrent else { return false }
            running[queue, default: 0] += 1
            return true
        }
        guard isAdmitted else {
            return respond(.failure("the node is busy with other requests like this one. Try again in a moment"))
        }
        if case .terminated = jobs.continuation.yield(Job(queue: queue, work: work, respond: respond)) {
            respond(InProcessControl.unavailable)
        }
    }

    func run() async {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                for await job in self.jobs.stream {
                    group.addTask {
                        await job.work(job.respond)
                        self.running.withLock { $0[job.queue, default: 0] -= 1 }
                    }
                }
            }
        }
    }
}
