internal import DHCP
internal import Membership
internal import VRRP
public import Wire

/// Why visitors get nothing at a floating address, as far as one node can tell.
public enum AddressProblem: Hashable, Sendable {
    /// The cluster uses DHCP, and has no lease.
    case notLeased
    /// No router advertises the address. `rival` advertises other addresses under its VRID.
    case notHeld(IPAddress, rival: RivalRouter?)
    /// The holder doesn't serve the site.
    case holderNotServing(IPAddress, NodeID)
    /// The holder's web server has another port than this node's.
    case holderUsesOtherPort(IPAddress, NodeID, port: UInt16)

    /// The affected address; nil if there is none yet.
    public var address: IPAddress? {
        switch self {
        case .notLeased: nil
        case .notHeld(let ip, _), .holderNotServing(let ip, _), .holderUsesOtherPort(let ip, _, _): ip
        }
    }

    /// The warning for the operator, in whole sentences. `names` has the members' names.
    public func text(names: [NodeID: String]) -> String {
        func name(_ node: NodeID) -> String { names[node] ?? node.short }
        switch self {
        case .notLeased:
            return "The cluster has no address from a DHCP server yet. Each node serves the site at its own address."
        case .notHeld(let ip, nil):
            return "No node has \(ip), so visitors get nothing there. A node takes it as soon as one can."
        case .notHeld(let ip, let rival?):
            let sender =
                switch rival.sender {
                case .node(let node): name(node)
                case .external(let source): "the device at \(source)"
                }
            return "No node has \(ip), so visitors get nothing there: \(sender) has "
                + "\(rival.addresses.map(\.description).joined(separator: ", ")) instead, with the same router_id. Give "
                + "it the same floating addresses as this node, or another router_id."
        case .holderNotServing(let ip, let node):
            return "\(name(node)) has \(ip), but doesn't serve the site. Run `bramble status` there to see why."
        case .holderUsesOtherPort(let ip, let node, let port):
            return "\(name(node)) has \(ip), but serves the site on port \(port), unlike this node. Give it the same "
                + "[http] port."
        }
    }
}

extension Node {
    /// The reasons why visitors get nothing at the floating addresses. Empty only if each address has a holder that
    /// advertises it and, if it is a member, says that it serves the site.
    public var addressProblems: [AddressProblem] {
        var problems: [AddressProblem] = leaseManager != nil && usableLease == nil ? [.notLeased] : []
        for router in routers {
            for address in router.addresses {
                if let problem = problem(at: address.ip, of: router) { problems.append(problem) }
            }
        }
        return problems
    }

    private func problem(at ip: IPAddress, of router: FloatingRouter) -> AddressProblem? {
        guard router.isHeld(ip) else {
            return .notHeld(ip, rival: router.rival.flatMap { $0.addresses.contains(ip) ? nil : $0 })
        }
        guard let holder = router.holder else { return nil }
        if holder == session.node {
            return health.isServing && siteAccess == .open ? nil : .holderNotServing(ip, holder)
        }
        // `Diagnosis` reports a holder that isn't a present member.
        guard let info = membershipView.presentMembers.first(where: { $0.id == holder })?.info else { return nil }
        guard info.isServing else { return .holderNotServing(ip, holder) }
        return [0, configuration.live.httpPort].contains(info.httpPort)
            ? nil : .holderUsesOtherPort(ip, holder, port: info.httpPort)
    }
}
