internal import ControlAPI
internal import FeatureKit
internal import HomeRecords
internal import Membership
internal import NodeCore
internal import Wire

/// Passes a request to the node that does a job's work. A request makes at most one hop in each home.
struct JobForwarder: Sendable {
    let daemonState: DaemonState

    private static let timeout = Duration.seconds(10)

    /// Returns the worker's reply; nil if this node has to execute the request.
    func forward(_ call: InProcessControl.Call, scope: JobScope) async -> ControlReply? {
        let (request, caller) = (call.request, call.caller)
        if scope == .allHomes, case .user = caller, let records = daemonState.snapshot.node?.records,
            let home = daemonState.homeLinks.otherWorkingHome(in: records)
        {
            return await send(request, to: home)
        }
        guard caller != .peer, !daemonState.worker.value.runsJobs else { return nil }
        let worker = daemonState.worker.value.jobWorker
        guard let node = daemonState.snapshot.node, worker != node.session.node,
            let member = node.members.first(where: { $0.id == worker })
        else { return .failure("no node is ready for this work yet. Try again in a minute") }
        switch await daemonState.nodeRPC.send(request, to: member.id, timeout: Self.timeout) {
        case .success(let reply): return reply
        case .failure(let error):
            return .failure("\(error.message(node: member.info.name)), and it does this work. Try again in a minute")
        }
    }

    /// Executes a linked home's request, and returns the encoded reply.
    func respond(to bytes: [UInt8]) async -> [UInt8] {
        let reply =
            await daemonState.control.respond(to: bytes, from: .home)
            ?? .failure("the home that does this work doesn't take this request from yours")
        return Array(reply.lineOrError.utf8)
    }

    private func send(_ request: some ControlOperation, to home: Home) async -> ControlReply {
        guard let line = try? request.line,
            let bytes = try? await daemonState.homeLinks.request(
                .job, Array(line.utf8), to: home.id, timeout: Self.timeout),
            var reply = try? type(of: request).decodeReply(bytes)
        else {
            return .failure(
                "\"\(home.name)\" does this work, and didn't answer. Try again in a minute, or there")
        }
        reply.error = reply.error.map { LogLine.sanitize($0) }
        return reply
    }
}
