internal import ControlAPI
internal import Membership
internal import NodeCore
internal import Wire

/// Passes a request to the node that does a job's work. A request makes at most one hop in each home.
struct JobForwarder: Sendable {
    let daemonState: DaemonState

    /// Returns the worker's reply; nil if this node has to execute the request.
    func forward(_ request: ControlRequest, from caller: JobCaller, scope: JobScope, timeout: Duration) async
        -> ControlReply?
    {
        guard caller != .node, !daemonState.worker.value.runsJobs else { return nil }
        let worker = daemonState.worker.value.jobWorker
        guard let node = daemonState.snapshot.node, worker != node.session.node,
            let member = node.members.first(where: { $0.id == worker })
        else { return .failure("no node is ready for this work yet. Try again in a minute") }
        switch await daemonState.nodeRPC.send(request, to: member.id, timeout: timeout) {
        case .success(let reply): return reply
        case .failure(let error):
            return .failure("\(error.message(node: member.info.name)), and it does this work. Try again in a minute")
        }
    }
}
