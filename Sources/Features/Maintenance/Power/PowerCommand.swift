internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Settings
internal import Synchronization
internal import Wire

/// `bramble reboot` and `bramble poweroff`.
///
/// systemd stops the daemon before the apps and the network, and a graceful stop drains the node. That drain isn't
/// stored, so the node is in service again when it starts, unless an operator had drained it.
final class PowerCommand: Sendable {
    /// The time for the reply to reach the client, before the daemon is stopped.
    private static let replyDelay = Duration.milliseconds(500)

    private let context: any FeatureContext
    /// Whether a request has been accepted and not yet passed to the helper.
    private let isPending = Atomic(false)
    private let accepted = AsyncStream.makeStream(of: (PowerRequest.Action, PowerMessages).self)

    init(_ context: any FeatureContext) { self.context = context }

    /// Executes the request, or passes it to its node. Returns before the machine goes down.
    func execute(_ request: PowerRequest) async -> ControlReply {
        guard let node = context.node.view.node else { return .unavailable }
        let id: String
        do {
            let candidates = node.members.map(NodeLookup.Candidate.init)
            id = try NodeLookup.find(request.node ?? "\(node.session.node)", among: candidates)
        } catch {
            return .failure("\(error)")
        }
        guard let member = node.members.first(where: { "\($0.id)" == id }) else {
            return .unavailable
        }
        if member.id == node.session.node { return await executeLocally(request.action, as: member) }
        // Another node may have got the address of the one that was meant.
        guard request.isLocal != true else {
            return .failure(messages(request.action, member).refusal("another node has its address"))
        }
        return await forward(request.action, to: member)
    }

    private func messages(_ action: PowerRequest.Action, _ member: Member) -> PowerMessages {
        let isUpdating = context.rollingRestarts.contains { $0.busyNodes.contains(member.id) }
        return PowerMessages(
            isReboot: action == .reboot, member: member, isUpdating: isUpdating,
            jobs: context.jobs, node: context.node.view.node)
    }

    private func forward(_ action: PowerRequest.Action, to member: Member) async -> ControlReply {
        let messages = messages(action, member)
        let request = PowerRequest(action, node: "\(member.id)", isLocal: true)
        let timeout = PeerLimits.defaultTimeout + SystemHelper.timeout
        switch await context.peers.send(request, to: member.id, timeout: timeout) {
        case .success(let reply): return reply.ok ? messages.accepted : .failure(LogLine.sanitize(reply.error ?? ""))
        case .failure(.unreachable): return .failure(messages.unanswered)
        case .failure(let error): return .failure(messages.refusal(error.message(node: "it")))
        }
    }

    private func executeLocally(_ action: PowerRequest.Action, as member: Member) async -> ControlReply {
        let messages = messages(action, member)
        guard !isPending.exchange(true, ordering: .sequentiallyConsistent) else {
            return .failure(messages.refusal("it is already about to restart or switch off"))
        }
        do { try await SystemHelper.call("ping") } catch {
            isPending.store(false, ordering: .sequentiallyConsistent)
            return .failure(messages.refusal("\(error)"))
        }
        context.logger.notice("\(messages.event)")
        context.events.record(.action, messages.event, level: .info)
        accepted.continuation.yield((action, messages))
        return messages.accepted
    }

    /// Passes the accepted requests to the helper, until the task is cancelled.
    func run() async { for await (action, messages) in accepted.stream { await perform(action, messages) } }

    private func perform(_ action: PowerRequest.Action, _ messages: PowerMessages) async {
        defer { isPending.store(false, ordering: .sequentiallyConsistent) }
        // An accepted request is executed even if the daemon is stopping meanwhile.
        _ = await sleepUnlessCancelled(Self.replyDelay)
        for case let job as any HandoverJob in context.jobs { await job.handOver() }
        do { try await SystemHelper.call(action.rawValue) } catch {
            // The shutdown may end the helper before it has responded. Then the daemon is being stopped, too.
            if !error.isReported, !(await sleepUnlessCancelled(context.machine.maxShutdownDuration)) { return }
            let text = messages.refusal("\(error)")
            context.logger.error("\(text)")
            context.events.record(.action, text, level: .warning)
        }
    }
}

extension FeatureContext {
    /// The jobs' restarts of one node after the other.
    var rollingRestarts: [RollingRestart] { jobs.compactMap { $0.rollingRestart(node.view) } }
}

/// The user messages of `PowerCommand`.
private struct PowerMessages {
    let isReboot: Bool
    let member: Member
    /// An update drains the member too, but that drain isn't stored.
    let isUpdating: Bool
    let jobs: [any Job]
    let node: NodeSnapshot?

    private var name: String { TerminalText.escape(member.info.name) }

    var event: String { "\(name) was asked to \(isReboot ? "restart" : "switch off")." }

    var accepted: ControlReply {
        let afterwards =
            isUpdating
            ? "This interrupts its update. `bramble update status` says what becomes of that"
            : member.info.isDraining ? "It stays out of service afterwards" : "It comes back by itself"
        let off = "\(name) finishes its requests and switches off. To start it again, pull its plug and put it back"
        var reply = ControlReply.success(
            isReboot
                ? "\(name) finishes its requests and restarts. \(afterwards)"
                : jobs.addingCardWarning(for: member.id, at: node, to: off))
        reply.node = "\(member.id)"
        return reply
    }

    var unanswered: String {
        "\(name) didn't answer in time. It may still \(isReboot ? "restart" : "switch off"). If it doesn't, try again"
    }

    func refusal(_ reason: String) -> String {
        "\(name) can't be \(isReboot ? "restarted" : "switched off"): \(reason). Nothing was changed"
    }
}
