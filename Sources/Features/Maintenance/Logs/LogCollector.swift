internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Settings
internal import Synchronization
internal import Wire

/// Answers a `LogRequest`: for this node, or by asking the nodes and merging their lines.
struct LogCollector: Sendable {
    let context: any FeatureContext

    func report(_ request: LogRequest) async throws -> LogReport {
        if let problem = unknownProgram(in: request) { throw Refusal(problem) }
        return try await request.isLocal == true ? localReport(request) : mergedReport(request)
    }

    /// Only names from the settings reach the helper.
    private func unknownProgram(in request: LogRequest) -> String? {
        let configuration = context.node.view.configuration
        let (kind, names) =
            request.app == nil
            ? ("tunnel", configuration.ingress.connectors.map(\.name)) : ("app", configuration.programs.map(\.name))
        guard let name = request.app ?? request.tunnel, !names.contains(name) else { return nil }
        let known = names.isEmpty ? "This cluster has none" : "This cluster has " + HumanFormat.list(names)
        return "no \(kind) is called \(TOMLNode.quoted(name)). \(known)"
    }

    private func localReport(_ request: LogRequest) async throws -> LogReport {
        let boot = LogClock.bootMilliseconds
        let lines: [LogLine]
        if let program = request.app.map({ "app \($0)" }) ?? request.tunnel.map({ "tunnel \($0)" }) {
            // The filters look at all lines that the helper can give.
            let isFiltered = request.level != nil || request.text != nil
            let count = isFiltered ? LogRequest.maxLimit : request.limit ?? LogRequest.defaultLimit
            let maxAge = request.maxAgeSeconds.map { " \($0)" } ?? ""
            lines = try await SystemHelper.call("log \(program) \(count)\(maxAge)") {
                JournalEntry.logLine($0, bootMilliseconds: boot)
            }
        } else {
            lines = context.machine.logLines(bootMilliseconds: boot)
        }
        let now = LogClock.nowMilliseconds
        return LogReport(lines: request.select(from: lines, nowMilliseconds: now), nowMilliseconds: now)
    }

    private func mergedReport(_ request: LogRequest) async throws -> LogReport {
        var members = context.node.view.node?.knownMembers ?? []
        if let name = request.node {
            let id = try NodeLookup.find(name, among: members.map(NodeLookup.Candidate.init))
            members = members.filter { "\($0.id)" == id }
        }
        var local = request
        (local.node, local.isLocal) = (nil, true)
        let needsHelper = request.app != nil || request.tunnel != nil
        let timeout = PeerLimits.defaultTimeout + (needsHelper ? SystemHelper.timeout : .zero)
        // Merging each reply at once keeps the memory independent of the number of nodes.
        let merge = SharedMerge(limit: request.limit ?? LogRequest.defaultLimit)
        let failures = await members.concurrentMap(limit: PeerLimits.maxConcurrentRequests) {
            [local] member -> NodeFailure? in
            let asked = LogClock.nowMilliseconds
            let result = await context.peers.send(local, to: member.id, timeout: timeout)
            let (response, answered) = (PeerResponse(member: member, result: result), LogClock.nowMilliseconds)
            guard let report = response.reply.flatMap(LogRequest.output) else { return response.failure }
            merge.value.withLock {
                $0.add(report, node: member.info.name, nodeID: "\(member.id)", asked: asked, answered: answered)
            }
            return nil
        }
        return merge.value.withLock { $0 }
            .report(missing: failures.compactMap { $0 }, nowMilliseconds: LogClock.nowMilliseconds)
    }

    private final class SharedMerge: Sendable {
        let value: Mutex<LogMerge>

        init(limit: Int) { value = Mutex(LogMerge(limit: limit)) }
    }
}

/// The wall clock for log lines. It needn't be right.
private enum LogClock {
    /// The Unix time in milliseconds.
    static var nowMilliseconds: Int64 { Int64(clamping: WallClock.uncheckedMilliseconds) }

    /// The Unix time in milliseconds at which the monotonic clock was zero.
    static var bootMilliseconds: Int64 { nowMilliseconds - MonotonicClock.now().nanoseconds / 1_000_000 }
}
