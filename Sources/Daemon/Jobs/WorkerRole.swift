internal import ClusterState
internal import FeatureKit
internal import NodeCore
internal import Wire

/// Runs work on one node of the home, the worker, and hands it on when that node fails.
///
/// During a split or a takeover, two nodes may run the same work for a while.
extension RecordWriter {
    /// How long the worker may be unable to serve before another node replaces it. Longer than a restart.
    private static let takeoverDelay = Duration.seconds(20)
    /// How long a new worker waits at most for the shared records to be the same on all nodes.
    private static let recordsTimeout = Duration.seconds(3)

    func whileWorker(_ hasRole: @Sendable (WorkerStatus) -> Bool, body: @escaping @Sendable () async -> Void) async {
        await withDiscardingTaskGroup { group in
            group.addTask { await daemonState.worker.run(forEach: Self.claimDelay) { await claim(after: $0) } }
            await daemonState.worker.run(forEach: { hasRole($0) ? true : nil }) { _ in
                if await waitForRecords() { await body() }
            }
        }
    }

    /// A former worker that restarts still has its old claim, until the records of its peers arrive. Returns false if
    /// the task was cancelled meanwhile.
    private func waitForRecords() async -> Bool {
        let deadline = ContinuousClock.now + Self.recordsTimeout
        while daemonState.snapshot.node?.hasUnsyncedPeers == true, ContinuousClock.now < deadline {
            guard await sleepUnlessCancelled(.milliseconds(50)) else { return false }
        }
        return await sleepUnlessCancelled(.milliseconds(50))
    }

    /// Returns when this node should claim the role; nil if it shouldn't.
    private static func claimDelay(_ status: WorkerStatus) -> Duration? {
        if status.isWorker { return status.isClaimed ? nil : .zero }
        return status.mayTakeOver ? takeoverDelay : nil
    }

    private func claim(after delay: Duration) async {
        guard await sleepUnlessCancelled(delay), let node = daemonState.snapshot.node?.session.node else { return }
        mailbox.post(.updateRecords { $0.write(WorkerClaim(node), to: WorkerClaim.key) })
    }
}
