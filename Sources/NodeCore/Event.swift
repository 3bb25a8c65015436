public import Membership
public import Publishing
public import VRRP
public import Wire

/// Something that people are told: a line of the log, a row of the status.
public enum Event: Equatable, Sendable {
    /// How loud an event is.
    public enum Level: Sendable { case info, notice, warning }

    /// A member's state changed; `before` is nil for one just met.
    case memberChanged(Member, before: Member.State?)
    /// A virtual router changed its state.
    case transition(FloatingAddress, from: RouterState, to: RouterState, TransitionReason)
    /// The node that holds a floating address changed, as seen from here; nil: no one is heard.
    case holderChanged(FloatingAddress, NodeID?)
    /// A machine at an address that no member is known to have holds a floating address: in standard mode.
    case externalHolder(FloatingAddress, IPAddress)
    /// The leader is configured otherwise than this node.
    case configurationMismatch(FloatingAddress, AdvertisementMismatch)
    /// Another run, which is proven or which a member knows, uses this node's ID.
    case duplicateIdentity(Session, keepsIdentity: Bool)
    /// The node may serve again, or may not.
    case healthChanged(Health)
    /// The node cannot hold a floating address here, or may run for it again (nil).
    case addressFault(FloatingAddress, Health.Reason?)
    /// The floating address was taken from the interface by another program, whose name may be known, and is put back.
    /// So many times since this was told last.
    case addressRemoved(FloatingAddress, by: String? = nil, times: Int = 1)
    /// Someone who is no member claims the floating address that this node holds, and has been contradicted once.
    case addressDefended(FloatingAddress, macAddress: String)
    /// The stranger who had the floating address is no longer heard.
    case addressFreed(FloatingAddress)
    /// Someone who is no member has the floating address.
    case addressConflict(FloatingAddress, macAddress: String)
    /// The node hands the addresses of a virtual router over to a member, or finds no one who takes them (nil).
    case handover(FloatingAddress, to: NodeID?)
    /// The network drops what this node sends from this address while another node holds it, or does so no more.
    case sharingBlocked(IPAddress, isBlocked: Bool)
    /// The node was taken out of service by a person, or put back.
    case draining(Bool)
    /// Something about the address that a DHCP server gives.
    case lease(LeaseEvent)
    /// Something is wrong between this node and others; the name is that of the member, if it is about one.
    case problemDetected(ClusterProblem, name: String, ClusterProblem.Evidence)
    /// It is so no more.
    case problemResolved(ClusterProblem, name: String)
    /// Something about the cluster's keys.
    case keys(KeyEvent)
    /// Something about nodes that have no key in common with this one.
    case pairing(PairingEvent)
    /// A person asked this node to show itself.
    case identify(until: Instant)
    /// Something about the site; the name is that of the member, if it is about one.
    case site(SiteEvent, name: String)

    /// How loud it is.
    public var level: Level {
        switch self {
        case .duplicateIdentity, .addressRemoved, .addressDefended, .addressConflict, .configurationMismatch: .warning
        case .problemDetected(let problem, _, _): problem.level
        case .problemResolved: .info
        case .memberChanged(let member, _): member.state == .dead ? .warning : .info
        case .healthChanged(let health): health.isServing ? .notice : .warning
        case .addressFault(_, let fault): fault == nil ? .notice : .warning
        case .transition, .draining, .addressFreed, .sharingBlocked: .notice
        case .holderChanged, .externalHolder, .identify: .info
        case .lease(let event): event.level
        case .keys(let event): event.level
        case .pairing(let event): event.level
        case .site(let event, _): event.level
        case .handover(_, let successor): successor == nil ? .notice : .info
        }
    }

    /// The line that a person reads.
    public var text: String {
        switch self {
        case .memberChanged(let member, let before):
            let addressSuffix = member.address.map { ", \($0)" } ?? ""
            let name = "\(member.info.name) (\(member.id.short)\(addressSuffix))"
            if member.info.isForgotten {
                return "member \(name): forgotten, because another node took its place or someone ran `bramble forget`"
            }
            return before.map { "member \(name): \($0) → \(member.state)" } ?? "member \(name): new, \(member.state)"
        case .transition(let address, let from, let to, let reason):
            return "\(address.ip): \(from) → \(to): \(reason)"
        case .holderChanged(let address, let holder):
            return holder.map { "\(address.ip): node \($0.short) has it" } ?? "\(address.ip): no node seems to have it"
        case .externalHolder(let address, let outsider): return "\(address.ip): the device at \(outsider) has it"
        case .configurationMismatch(let address, let mismatch):
            return "\(address.ip): \(mismatch). Use the same settings on every node"
        case .duplicateIdentity(let other, let keeps):
            return "another node has the same identity as this one (\(other)): a card was copied, or an old copy was "
                + "put back. "
                + (keeps ? "This node keeps it; the other one takes a new identity" : "This node takes a new identity")
        case .healthChanged(let health):
            guard !health.isServing else { return "this node can serve the site" }
            return "this node can't serve the site: " + health.reasons.map(\.text).joined(separator: "; ")
        case .addressFault(let address, let fault):
            guard let fault else { return "\(address.ip): this node can take it again" }
            return "\(address.ip) is left to other nodes: \(fault.text)"
        case .addressRemoved(let address, let culprit, let times):
            let who = culprit.map { "probably by \($0)" } ?? "by an unknown program"
            let often = times > 1 ? " \(times) times since the last message" : ""
            return "\(address.ip) was removed from the interface\(often), \(who). This node puts it back"
        case .addressDefended(let address, let macAddress):
            return
                "another device on this network (\(macAddress)) is using \(address.ip) too. This node has announced "
                + "the address again; if the other device keeps using it, this node gives it up"
        case .addressFreed(let address):
            return "\(address.ip): the other device no longer uses it"
        case .addressConflict(let address, let macAddress):
            return
                "another device on this network (\(macAddress)) is using \(address.ip), so this node doesn't take it. "
                + "Give the cluster or that device another address"
        case .handover(let address, let successor):
            return successor.map { "\(address.ip): handing over to node \($0.short)" }
                ?? "\(address.ip): no other node takes it over"
        case .sharingBlocked(let address, let isBlocked):
            return isBlocked
                ? "this node's packets for \(address) get lost while another node holds that address, so it gets no visitors "
                    + "until it leads. Firewalls such as ufw do that, and some managed switches (\"IP source guard\")"
                : "the network lets this node answer for \(address) again"
        case .draining(let isDraining):
            return isDraining
                ? "this node is out of service until you run `bramble resume`" : "this node is back in service"
        case .lease(let event): return event.text
        case .problemDetected(let problem, let name, let evidence): return problem.text(naming: name, by: evidence)
        case .problemResolved(let problem, let name): return "no longer the case: " + problem.summary(naming: name)
        case .keys(let event): return event.text
        case .pairing(let event): return event.text
        case .site(let event, let name): return event.text(naming: name)
        case .identify:
            return "identify: this node's lights are blinking"
        }
    }
}
