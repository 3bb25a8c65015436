internal import ControlAPI
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Settings
internal import VRRP
internal import Wire

/// The commands that drain or resume a node, or make it resign its addresses.
extension NodeCommands {
    /// Drains or resumes the node called `name`, or this node if that is nil.
    func setDraining(_ draining: Bool, _ name: String?) throws -> ControlReply {
        let members = driver.node.snapshot.knownMembers
        let id = try name.map { try NodeLookup.find($0, among: members.map(NodeLookup.Candidate.init)) }
        let target = id.flatMap(NodeID.init) ?? driver.node.session.node
        let name = members.first { $0.id == target }?.info.name
        let displayName = target == driver.node.session.node ? "this node" : name ?? target.short
        // Only checked for this node, because the known state of another may be stale.
        let isUnchanged = target == driver.node.session.node && driver.node.isDrainedByOperator == draining
        let (delivery, actions) = driver.node.setDraining(draining, of: target, at: now)
        driver.perform(actions)
        switch delivery {
        case .immediate: break
        case .deferred:
            return .success(DrainMessages.deferred(draining, members.first { $0.id == target }, among: members))
        case .undeliverable:
            return .failure(
                "\(displayName) runs an older version of Bramble and can't be reached, so it can't be "
                    + "\(draining ? "taken out of service" : "put back into service"). The other nodes carry on without it. "
                    + "Start it, then try again.")
        }
        if !draining, target == driver.node.session.node, driver.node.isDraining {
            return .success("this node is being updated. It goes back into service when that is done")
        }
        let text =
            isUnchanged
            ? "\(displayName) is already \(draining ? "out of service" : "in service"); nothing was changed"
            : draining ? drainStartedMessage(displayName, target, members) : "\(displayName) is going back into service"
        var reply = ControlReply.success(
            draining
                ? daemonState.snapshot.jobs.addingCardWarning(for: target, at: driver.node.snapshot, to: text) : text)
        reply.node = "\(target)"
        return reply
    }

    private func drainStartedMessage(_ displayName: String, _ target: NodeID, _ members: [Member]) -> String {
        let candidates = members.map(NodeLookup.Candidate.init)
        let remoteNode = target == driver.node.session.node ? nil : candidates.first { $0.id == "\(target)" }
        let nodeArgument = remoteNode.map { " " + $0.argument(among: candidates) } ?? ""
        let text =
            "\(displayName) is going out of service. It stays out of service until you run `bramble resume\(nodeArgument)`, even if it "
            + "restarts"
        let servingMembers = members.filter {
            $0.id != target && $0.state == .alive && $0.info.isServing && !$0.info.isDraining
        }
        return servingMembers.isEmpty && !driver.floatingAddresses.isEmpty
            ? text + ". No other node serves the site: until one does, no node has a floating address" : text
    }

    /// Hands one floating address, or all if `address` is nil, to other nodes. This node stays in service.
    func resign(_ address: String?) -> ControlReply {
        let ip = address.flatMap(IPAddress.init)
        if let address, ip == nil {
            return .failure("\(TerminalText.escape(address)) isn't an IP address; nothing was changed")
        }
        let held = driver.node.snapshot.floatingAddresses.filter { $0.state == .active }.map(\.address.ip)
        let toResign = address == nil ? held : held.filter { $0 == ip }
        guard !toResign.isEmpty else {
            let subject = address.map { "the floating address \(TerminalText.escape($0))" } ?? "any floating address"
            return .failure("this node doesn't have \(subject), so there is nothing to give up. \(holdersHint)")
        }
        let successors = driver.node.snapshot.members.filter {
            $0.id != driver.node.session.node && $0.state == .alive && $0.info.isServing && !$0.info.isDraining
        }
        guard !successors.isEmpty else {
            return .failure(
                "no other node serves the site, so none could take over; nothing was changed. `bramble status` shows "
                    + "the other nodes")
        }
        if let rejection = preemptionRejection(toResign, among: successors) { return .failure(rejection) }
        driver.perform(driver.node.resign(ip, at: now) ?? [])
        return .success("this node is giving up \(HumanFormat.list(toResign.map(\.description))) and stays in service")
    }

    /// A hint that names the current holders, where the command should be run instead.
    private var holdersHint: String {
        let own = driver.node.snapshot.floatingAddresses.filter { $0.state == .active }.map(\.address.ip.description)
        let names = driver.node.snapshot.floatingAddresses.compactMap { status -> String? in
            guard let holder = status.holder, holder != driver.node.session.node else { return nil }
            let name = driver.node.snapshot.members.first { $0.id == holder }?.info.name ?? holder.short
            return "\(TerminalText.escape(name)) has \(status.address.ip)"
        }
        if names.isEmpty { return own.isEmpty ? "No node has one right now" : "It has \(HumanFormat.list(own))" }
        return "\(names.joined(separator: ", ")): run this there"
    }

    /// Returns an error message if this node would take the addresses straight back, because preemption is on and it
    /// has the highest priority.
    private func preemptionRejection(_ toResign: [IPAddress], among successors: [Member]) -> String? {
        guard driver.configuration.floating.preempt else { return nil }
        let highestOtherPriority = successors.map(\.info.priority).max() ?? 0
        let kept = driver.node.snapshot.floatingAddresses.filter {
            toResign.contains($0.address.ip) && $0.priority > highestOtherPriority
        }
        guard let priority = kept.first?.priority else { return nil }
        return
            "with [floating] preempt = true, the node with the highest priority leads. This node has \(priority), so "
            + "it would take \(HumanFormat.list(kept.map(\.address.ip.description))) back at once. Nothing was "
            + "changed. To let another node lead, take this one out of service with `bramble drain`, and put it back "
            + "with `bramble resume`"
    }
}

/// The user messages of `bramble drain` and `bramble resume`.
enum DrainMessages {
    /// The message for an offline node, which applies the change when it returns.
    static func deferred(_ draining: Bool, _ member: Member?, among members: [Member]) -> String {
        guard let member else { return "" }
        let candidates = members.map(NodeLookup.Candidate.init)
        let (displayName, name) = (
            TerminalText.escape(member.info.name), NodeLookup.Candidate(member).argument(among: candidates)
        )
        let cause = member.state == .left ? "bramble is stopped on \(displayName)" : "\(displayName) doesn't answer"
        return draining
            ? "\(cause). When it comes back, it stays out of service until you run `bramble resume \(name)`"
            : "\(cause). When it comes back, it's in service"
    }
}
