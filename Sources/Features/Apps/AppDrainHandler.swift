internal import Balancing
internal import ControlAPI
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import ReverseProxy
internal import Settings
internal import Wire

/// Drains or resumes one app on one node.
struct AppDrainHandler {
    let context: any FeatureContext

    private static let unavailable = ControlReply.failure(
        "this node is starting or stopping. Try again, or ask another one")

    /// Drains or resumes an app on the node called `name`, or on this node if that is nil.
    func setDraining(_ draining: Bool, app: String, on name: String?) async throws -> ControlReply {
        guard let node = await context.changes.node(once: { _ in true }) else { return Self.unavailable }
        let members = node.members
        let id = try name.map { try NodeLookup.find($0, among: members.map(NodeLookup.Candidate.init)) }
        let target = id.flatMap(NodeID.init) ?? node.session.node
        let displayName =
            target == node.session.node
            ? "this node" : members.first { $0.id == target }?.info.name ?? target.short
        let appStates = context.apps.registry.statuses
        guard let appState = appStates.first(where: { $0.route.name == app }) else {
            let names = appStates.map(\.route.name)
            let hint =
                names.isEmpty ? "There is no [[app]] in the settings." : "The apps are \(HumanFormat.list(names))."
            return .failure("there is no app called \(TerminalText.escape(app)). \(hint)")
        }
        guard let delivery = await context.apps.setDraining(draining, app: app, on: target) else {
            return Self.unavailable
        }
        guard delivery != .undeliverable else {
            return .failure(
                "\(TerminalText.escape(displayName)) doesn't answer, so nothing was changed. It gets no requests anyway"
            )
        }
        let argument = name.map { " \(TerminalText.escape($0))" } ?? ""
        guard delivery == .immediate else {
            let outcome =
                draining
                ? "stays out of service there until you run `bramble resume --app \(app)\(argument)`"
                : "is in service there"
            return .success("\(TerminalText.escape(displayName)) doesn't answer. When it comes back, \(app) \(outcome)")
        }
        let isLastUpstream = !appState.upstreams.contains {
            $0.state.node != target && $0.state.problem == nil && !$0.state.isDraining
        }
        var text = "\(app) on \(TerminalText.escape(displayName)) is going back into service"
        if draining {
            text =
                "\(app) on \(TerminalText.escape(displayName)) is going out of service, until you run `bramble resume --app \(app)\(argument)`"
            if isLastUpstream { text += ". No other copy is in service, so drained copies still get requests" }
        }
        var reply = ControlReply.success(text)
        reply.node = "\(target)"
        return reply
    }
}
