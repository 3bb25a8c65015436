internal import ClusterState
internal import ControlAPI
internal import HomeLink
internal import Homes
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
        if scope == .allHomes, case .user = caller, let records = daemonState.snapshot.node?.records,
            let home = JobHomes.otherWorkingHome(daemonState.homeLinks.homes, records)
        {
            return await send(request, to: home, timeout: timeout)
        }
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

    /// Executes a linked home's request, and returns the encoded reply.
    func respond(to bytes: [UInt8], from home: Home) async -> [UInt8] {
        var reply = ControlReply.failure("the home that does this work doesn't take this request from yours")
        if let request = try? ControlRequest(line: String(decoding: bytes, as: UTF8.self)),
            let job = daemonState.snapshot.jobs.first(where: { $0.handles(request) }), job.allows(request, from: home)
        {
            reply = await job.respond(to: request, from: .home)
        }
        return Array(reply.lineOrError.utf8)
    }

    private func send(_ request: ControlRequest, to home: Home, timeout: Duration) async -> ControlReply {
        guard let line = try? request.line,
            let bytes = try? await daemonState.homeLinks.request(.job, Array(line.utf8), to: home.id, timeout: timeout),
            var reply = try? JSONCoding.decode(ControlReply.self, from: bytes)
        else {
            return .failure(
                "\"\(home.name)\" does this work, and didn't answer. Try again in a minute, or there")
        }
        reply.error = reply.error.map { LogLine.sanitize($0) }
        return reply
    }
}
