internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// The conditions of the floating addresses, and of the cluster's mDNS name.
enum AddressReporting {
    static func conditions(_ snapshot: DaemonState.Snapshot, _ node: NodeSnapshot, at now: Instant) -> [Condition] {
        let names = node.memberNames
        // The lease of a former subnet keeps its virtual router until it is replaced. `noLease` covers it.
        func isObsolete(_ ip: IPAddress) -> Bool {
            ip == node.lease?.previousAddress && !snapshot.configuration.floating.addresses.contains(ip)
        }
        var found = node.floatingAddresses.filter { !isObsolete($0.address.ip) }.compactMap { obstacle(to: $0, node) }
        for problem in node.addressProblems {
            let message = problem.text(names: names)
            guard let ip = problem.address else {
                found.append(
                    Condition(.noLease, message: LeaseReporting.report(node, names, at: now)?.problem ?? message))
                continue
            }
            if isObsolete(ip) { continue }
            let isExplained = node.floatingAddresses.contains {
                problem == .notHeld($0.address.ip, rival: nil) && ($0.conflictingMAC != nil || $0.fault == .starting)
            }
            // The holder answers ARP, and only its advertisements don't arrive.
            if isExplained, hasOneWayPath(node) { continue }
            found.append(
                Condition(.addressDown, "\(ip)", message: message).with(\.warnings, isExplained ? [] : [message]))
        }
        return found
    }

    private static func hasOneWayPath(_ node: NodeSnapshot) -> Bool {
        node.problems.contains {
            switch $0.problem {
            case .pathFault(_, let fault): fault != .mtuTooSmall
            case .unanswered, .udpBlocked: true
            default: false
            }
        }
    }

    /// Why this node can't hold an address.
    private static func obstacle(to floating: NodeSnapshot.AddressStatus, _ node: NodeSnapshot) -> Condition? {
        let ip = "\(floating.address.ip)"
        if let owner = floating.conflictingMAC {
            // A node that is alone may simply not have joined the cluster that owns the address.
            let isAlone = !node.members.contains { $0.id != node.session.node && $0.state.isPresent }
            let effect =
                isAlone
                ? "this node doesn't take it. If that device is one of your nodes, let this node join its cluster. "
                    + "Otherwise, give" : "no node takes it. Give"
            // Nodes that don't hear each other take each other for strangers.
            if hasOneWayPath(node) {
                return Condition(.networkFault, message: "Two devices claim \(ip). The other one is \(owner).")
            }
            return Condition(
                .addressConflict, ip,
                message: "Another device on this network (\(owner)) is using \(ip), so \(effect) the cluster or that "
                    + "device another address.")
        }
        guard let fault = floating.fault else { return nil }
        let message =
            fault == .starting
            ? "\(ip): checking whether another device has this address."
            : "\(ip) is left to other nodes: \(fault.text)."
        return Condition(.addressUnusable, ip, message: message)
    }
}

extension DaemonState.Snapshot {
    /// Whether the node thread hangs. It publishes its state at least twice a second.
    func isNodeStale(at now: Instant) -> Bool { nodeUpdatedAt.duration(to: now) > .seconds(2) }
}
