internal import ClusterState
internal import FeatureKit
internal import NodeCore
internal import Publishing
internal import Wire

/// Changes the shared records from a task, and waits for the result.
struct RecordWriter: NodeAccess {
    let daemonState: DaemonState
    let mailbox: Mailbox

    var view: NodeView { daemonState.snapshot.view }

    @discardableResult
    func update(
        _ change: @escaping @Sendable (inout RecordReplica) -> Void, until isApplied: (SharedRecords) -> Bool
    ) async -> Bool {
        mailbox.post(.updateRecords(change))
        for _ in 0..<100 {
            if isApplied(records) { return true }
            guard await sleepUnlessCancelled(.milliseconds(100)) else { break }
        }
        return false
    }

    func waitForPeers() async {
        for _ in 0..<25 {
            guard await sleepUnlessCancelled(.milliseconds(200)), daemonState.snapshot.node?.hasUnsyncedPeers == true
            else { return }
        }
    }
}

extension RecordWriter: NodeChanges {
    var worker: WorkerStatus { daemonState.worker.value }
    var publishedAt: Instant { daemonState.snapshot.nodeUpdatedAt }

    func observeWorker(_ handler: () -> Void) async { for await _ in daemonState.worker.values() { handler() } }

    func observeRecords(_ handler: (SharedRecords) -> Void) async { await daemonState.recordFeed.observe(handler) }

    func post(_ change: @escaping @Sendable (inout RecordReplica) -> Void) { mailbox.post(.updateRecords(change)) }

    func postSiteChange(_ change: @escaping @Sendable (inout SiteReplication, Instant) -> [SiteReplication.Action]) {
        mailbox.post(.updateSite(change))
    }

    func updateSite<Value: Sendable>(
        _ body: @escaping @Sendable (inout SiteReplication, Instant) -> (Value, [SiteReplication.Action])
    ) async -> Value? {
        await mailbox.updateSite(body)
    }

    func node(once isReady: @Sendable (NodeSnapshot) -> Bool) async -> NodeSnapshot? {
        await daemonState.node(once: isReady)
    }
}
