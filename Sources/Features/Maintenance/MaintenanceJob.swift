internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import Synchronization

/// Executes the requests for logs and the support file, and to restart or switch off. Idle without a request.
final class MaintenanceJob: Job {
    /// The kinds of requests, each with its own concurrency limit so that none starves another.
    private enum Queue {
        case localLogs, mergedLogs, power, support

        var maxConcurrent: Int {
            switch self {
            case .localLogs: 8
            case .mergedLogs, .power: 4
            case .support: 2
            }
        }
    }

    private let context: any FeatureContext
    private let power: PowerCommand
    private let running = Mutex([Queue: Int]())

    init(context: any FeatureContext, power: PowerCommand) { (self.context, self.power) = (context, power) }

    /// Peers may ask for a restart until the node has left.
    var stopStage: StopStage { .afterNode }
    var routes: [Route] { MaintenanceRoutes.all }

    var handlers: [OperationHandler] {
        [
            .init(LogRequest.self) { [self] request in
                try await admit(to: request.isLocal == true ? .localLogs : .mergedLogs) {
                    try await LogCollector(context: context).report(request)
                }
            },
            .init(PowerRequest.self) { [self] request in try await admit(to: .power) { await power.execute(request) } },
            .init(GetSupportFile.self) { [self] _ in
                try await admit(to: .support) { try await SupportFileBuilder(context: context).make() }
            },
        ]
    }

    func run() async { await power.run() }

    private func admit<Value>(to queue: Queue, _ work: () async throws -> Value) async throws -> Value {
        let isAdmitted = running.withLock { running in
            guard running[queue, default: 0] < queue.maxConcurrent else { return false }
            running[queue, default: 0] += 1
            return true
        }
        guard isAdmitted else {
            throw Refusal("the node is busy with other requests like this one. Try again in a moment")
        }
        defer { running.withLock { $0[queue, default: 0] -= 1 } }
        return try await work()
    }
}
