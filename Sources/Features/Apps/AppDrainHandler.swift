internal import Balancing
internal import ControlAPI
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import ReverseProxy
internal import Settings
internal import Wire

/// The commands that drain or resume one app on one node.
struct AppCommands {
    let driver: NodeDriver
    let daemonState: DaemonState

    /// Drains or resumes an app on the node called `name`, or on this node if that is nil.
    func setDraining(_ draining: Bool, app: String, on name: String?, at now: Instant) throws -> ControlReply {
        let members = driver.node.snapshot.members
        let id = try name.map { try NodeLookup.find($0, among: members.map(NodeLookup.Candidate.init)) }
        let target = id.flatMap(NodeID.init) ?? driver.node.session.node
        let displayName =
            target == driver.node.session.node
            ? "this node" : members.first { $0.id == target }?.info.name ?? target.short
        let appStates = daemonState.snapshot.apps.statuses
        guard let appState = appStates.first(where: { $0.route.name == app }) else {
            let names = appStates.map(\.route.name)
            let hint =
                names.isEmpty ? "There is no [[app]] in the settings." : "The apps are \(HumanFormat.list(names))."
            return .failure("there is no app called \(TerminalText.escape(app)). \(hint)")
        }
        let (delivery, actions) = driver.node.setAppDraining(draining, of: app, on: target, at: now)
        guard delivery != .undeliverable else {
            return .failure(
                "\(TerminalText.escape(displayName)) doesn't answer, so nothing was changed. It gets no requests anyway"
            )
        }
        driver.perform(actions)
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
