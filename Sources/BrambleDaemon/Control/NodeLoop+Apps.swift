internal import Balancing
internal import ControlAPI
internal import Membership
internal import NodeCore
internal import Settings
internal import WebServer
internal import Wire

/// Taking one app on one node out of service, and putting it back.
extension NodeLoop {
    /// `name`: the node; nil for this one.
    func setDraining(_ draining: Bool, app: String, on name: String?) throws -> ControlReply {
        let members = node.snapshot.members
        let id = try name.map { try NodeLookup.find($0, among: members.map(NodeLookup.Candidate.init)) }
        let target = id.flatMap(NodeID.init) ?? node.session.node
        let title =
            target == node.session.node ? "this node" : members.first { $0.id == target }?.info.name ?? target.short
        let standings = setup.facts.now.apps.standings
        guard let standing = standings.first(where: { $0.route.name == app }) else {
            let names = standings.map(\.route.name)
            let rest =
                names.isEmpty ? "There is no [[app]] in the settings." : "The apps are \(PlainNumbers.list(names))."
            return .failed("there is no app called \(VisibleText.of(app)). \(rest)")
        }
        guard let actions = node.setAppDraining(draining, of: app, on: target) else {
            return .failed(
                "\(VisibleText.of(title)) doesn't answer, so nothing was changed. It gets no requests anyway")
        }
        perform(actions)
        let isLast = !standing.copies.contains {
            $0.copy.node != target && $0.copy.problem == nil && !$0.copy.isResting
        }
        let argument = name.map { " \(VisibleText.of($0))" } ?? ""
        var text = "\(app) on \(VisibleText.of(title)) is going back into service"
        if draining {
            text =
                "\(app) on \(VisibleText.of(title)) is going out of service, until you run `bramble resume --app \(app)\(argument)`"
            if isLast { text += ". No other copy can answer, so it still gets requests" }
        }
        var reply = ControlReply.done(text)
        reply.node = "\(target)"
        return reply
    }
}
