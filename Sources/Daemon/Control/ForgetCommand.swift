internal import ControlAPI
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// `bramble forget`: removing members that won't come back.
extension NodeCommands {
    /// Removes a dead or departed member from the member list on every node.
    func forget(_ name: String) throws -> ControlReply {
        let members = driver.node.snapshot.members
        // These peers aren't listed as members, but `bramble key drop` may ask the user to forget them.
        let unseen = driver.node.unseenPeers.map(NodeLookup.Candidate.init)
        let absent = members.filter { !$0.state.isPresent }.map(NodeLookup.Candidate.init) + unseen
        // If a live node has the same name, the departed one is meant.
        let isAbsent = absent.contains { $0.name == name }
        let candidates = isAbsent ? absent : members.map(NodeLookup.Candidate.init) + unseen
        let foundID = try NodeLookup.find(name, among: candidates)
        let displayName = TerminalText.escape(
            candidates.first { $0.id == foundID }?.displayName(among: candidates) ?? name)
        if let member = members.first(where: { "\($0.id)" == foundID }), member.state.isPresent {
            return .failure(forgetRejectionMessage(of: member, displayName))
        }
        guard let id = NodeID(foundID), let actions = driver.node.forget(id, at: now) else {
            return .failure("can't forget \(displayName): this node is stopping; ask another one")
        }
        driver.perform(actions)
        let text =
            "\(displayName) is forgotten. The other nodes hear of it in a moment. If it ever comes back, it becomes a "
            + "member again"
        var reply = ControlReply.success(
            daemonState.snapshot.jobs.addingCardWarning(for: id, at: driver.node.snapshot, to: text))
        reply.node = foundID
        return reply
    }

    private func forgetRejectionMessage(of member: Member, _ displayName: String) -> String {
        if member.id == driver.node.session.node {
            return "can't forget \(displayName): it's the node that you're asking. Nothing was changed"
        }
        guard member.state == .alive else {
            return
                "\(displayName) stopped answering only a moment ago and may still be there. Nothing was changed; try again "
                + "in a few seconds"
        }
        let candidates = driver.node.snapshot.members.map(NodeLookup.Candidate.init)
        let name = NodeLookup.Candidate(member).argument(among: candidates)
        return
            "\(displayName) is running, so it stays a member. Nothing was changed. To take it out of service, run "
            + "`bramble drain \(name)`. To forget it, stop bramble there first"
    }
}
