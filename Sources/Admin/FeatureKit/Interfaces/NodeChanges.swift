package import ClusterState
package import NodeCore
package import Publishing
package import Wire

/// Follows this node's state, for a job that reacts to changes instead of polling.
package protocol NodeChanges: Sendable {
    /// Which node does the home's outside work.
    var worker: WorkerStatus { get }
    /// When the node thread has last published its state.
    var publishedAt: Instant { get }

    /// Calls `handler` now and after each change of `worker`, until the task is cancelled.
    func observeWorker(_ handler: () -> Void) async
    /// Runs `body` whenever this node has the role, and cancels it when the node loses it. Returns when the task is
    /// cancelled. Call it only while there is work: it writes a shared record. Most jobs use `Job.work` instead.
    func whileWorker(_ hasRole: @Sendable (WorkerStatus) -> Bool, body: @escaping @Sendable () async -> Void) async
    /// Calls `handler` with the records now and after each change, until the task is cancelled. `NodeAccess.view` can
    /// lag behind them.
    func observeRecords(_ handler: (SharedRecords) -> Void) async
    /// Queues a change of the shared records. Doesn't block.
    func post(_ change: @escaping @Sendable (inout RecordReplica) -> Void)
    /// Queues a change of the sites and the shared records. Doesn't block.
    func postSiteChange(_ change: @escaping @Sendable (inout SiteReplication, Instant) -> [SiteReplication.Action])
    /// Runs `body` on the node thread, with the sites and the shared records. Returns its result; nil on cancellation.
    @discardableResult
    func updateSite<Value: Sendable>(
        _ body: @escaping @Sendable (inout SiteReplication, Instant) -> (Value, [SiteReplication.Action])
    ) async -> Value?
    /// Lets a command wait for a node that has just started. Returns nil after 15 seconds, or on cancellation.
    func node(once isReady: @Sendable (NodeSnapshot) -> Bool) async -> NodeSnapshot?
}
