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

    private let daemonState: DaemonState
    private let logger: Logger
    /// Whether a request has been accepted and not yet passed to the helper.
    private let isPending = Atomic(false)

    init(daemonState: DaemonState, logger: Logger) { (self.daemonState, self.logger) = (daemonState, logger) }

    /// Executes the request, or passes it to its node. Responds before the machine goes down.
    func execute(_ request: PowerRequest, respond: (ControlReply) -> Void) async {
        guard let node = daemonState.snapshot.node else { return respond(InProcessControl.unavailable) }
        let id: String
        do {
            let candidates = node.members.map(NodeLookup.Candidate.init)
            id = try NodeLookup.find(request.node ?? "\(node.session.node)", among: candidates)
        } catch {
            return respond(.failure("\(error)"))
        }
        guard let member = node.members.first(where: { "\($0.id)" == id }) else {
            return respond(InProcessControl.unavailable)
        }
        if member.id == node.session.node { return await executeLocally(request.action, as: member, respond: respond) }
        // Another node may have got the address of the one that was meant.
        guard request.isLocal != true else {
            return respond(.failure(messages(request.action, member).refusal("another node has its address")))
        }
        respond(await forward(request.action, to: member))
    }

    private func messages(_ action: PowerRequest.Action, _ member: Member) -> PowerMessages {
        let isUpdating = daemonState.snapshot.rollingRestarts.contains { $0.busyNodes.contains(member.id) }
        return PowerMessages(
            isReboot: action == .reboot, member: member, isUpdating: isUpdating,
            jobs: daemonState.snapshot.jobs, node: daemonState.snapshot.node)
    }

    private func forward(_ action: PowerRequest.Action, to member: Member) async -> ControlReply {
        let messages = messages(action, member)
        let request = PowerRequest(action, node: "\(member.id)", isLocal: true)
        let timeout = NodeRPC.defaultTimeout + SystemHelper.timeout
        switch await daemonState.nodeRPC.send(request, to: member.id, timeout: timeout) {
        case .success(let reply): return reply.ok ? messages.accepted : .failure(LogLine.sanitize(reply.error ?? ""))
        case .failure(.unreachable): return .failure(messages.unanswered)
        case .failure(let error): return .failure(messages.refusal(error.message(node: "it")))
        }
    }

    private func executeLocally(_ action: PowerRequest.Action, as member: Member, respond: (ControlReply) -> Void) async
    {
        let messages = messages(action, member)
        guard !isPending.exchange(true, ordering: .sequentiallyConsistent) else {
            return respond(.failure(messages.refusal("it is already about to restart or switch off")))
        }
        defer { isPending.store(false, ordering: .sequentiallyConsistent) }
        do { try await SystemHelper.call("ping") } catch { return respond(.failure(messages.refusal("\(error)"))) }
        logger.notice("\(messages.event)")
        daemonState.events.record(.action, messages.event, level: .info)
        respond(messages.accepted)
        // An accepted request is executed even if the daemon is stopping meanwhile.
        _ = await sleepUnlessCancelled(Self.replyDelay)
        do { try await SystemHelper.call(action.rawValue) } catch {
            // The shutdown may end the helper before it has responded. Then the daemon is being stopped, too.
            let shutdownDuration = daemonState.snapshot.configuration.maxShutdownDuration
            if !error.isReported, !(await sleepUnlessCancelled(shutdownDuration)) { return }
            let text = messages.refusal("\(error)")
            logger.error("\(text)")
            daemonState.events.record(.action, text, level: .warning)
        }
    }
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
