public import Membership
public import Publishing
public import VRRP
public import Wire

/// Something that people are told: a line of the log, a row of the status.
public enum Event: Equatable, Sendable {
    /// How loud an event is.
    public enum Level: Sendable { case info, notice, warning }

    /// A member's state changed; `before` is nil for one just met.
    case member(Member, before: Member.State?)
    /// A virtual router changed its state.
    case transition(FloatingAddress, from: RouterState, to: RouterState, TransitionReason)
    /// The node that holds a floating address changed, as seen from here; nil: no one is heard.
    case holder(FloatingAddress, NodeID?)
    /// A machine at an address that no member is known to have holds a floating address: in standard mode.
    case outsider(FloatingAddress, IPAddress)
    /// The leader is configured otherwise than this node.
    case disagreement(FloatingAddress, Disagreement)
    /// Another run, which is proven or which a member knows, uses this node's ID.
    case duplicateIdentity(Session, keepsIdentity: Bool)
    /// The node may serve again, or may not.
    case health(Health)
    /// The node cannot hold a floating address here, or may run for it again (nil).
    case obstacle(FloatingAddress, Health.Reason?)
    /// The floating address was taken from the interface by another program, whose name may be known, and is put back.
    /// So many times since this was told last.
    case addressStripped(FloatingAddress, by: String? = nil, times: Int = 1)
    /// Someone who is no member claims the floating address that this node holds, and has been contradicted once.
    case addressDefended(FloatingAddress, owner: String)
    /// The stranger who had the floating address is no longer heard.
    case addressFreed(FloatingAddress)
    /// Someone who is no member has the floating address.
    case addressConflict(FloatingAddress, owner: String)
    /// The node hands the addresses of a virtual router over to a member, or finds no one who takes them (nil).
    case handover(FloatingAddress, to: NodeID?)
    /// The network drops what this node sends from this address while another node holds it, or does so no more.
    case share(IPAddress, isRefused: Bool)
    /// The node was taken out of service by a person, or put back.
    case draining(Bool)
    /// Something about the address that a DHCP server gives.
    case lease(LeaseEvent)
    /// Something is wrong between this node and others; the name is that of the member, if it is about one.
    case trouble(Trouble, name: String, Trouble.Evidence)
    /// It is so no more.
    case troubleOver(Trouble, name: String)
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
        case .duplicateIdentity, .addressStripped, .addressDefended, .addressConflict, .disagreement: .warning
        case .trouble(let trouble, _, _): trouble.level
        case .troubleOver: .info
        case .member(let member, _): member.state == .dead ? .warning : .info
        case .health(let health): health.isServing ? .notice : .warning
        case .obstacle(_, let obstacle): obstacle == nil ? .notice : .warning
        case .transition, .draining, .addressFreed, .share: .notice
        case .holder, .outsider, .identify: .info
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
        case .member(let member, let before):
            let place = member.address.map { ", \($0)" } ?? ""
            let name = "\(member.info.name) (\(member.id.short)\(place))"
            if member.info.isForgotten {
                return "member \(name): forgotten, because another node took its place or someone ran `bramble forget`"
            }
            return before.map { "member \(name): \($0) → \(member.state)" } ?? "member \(name): new, \(member.state)"
        case .transition(let address, let from, let to, let reason):
            return "\(address.ip): \(from) → \(to): \(reason)"
        case .holder(let address, let holder):
            return holder.map { "\(address.ip): node \($0.short) has it" } ?? "\(address.ip): no node seems to have it"
        case .outsider(let address, let outsider): return "\(address.ip): the device at \(outsider) has it"
        case .disagreement(let address, let disagreement):
            return "\(address.ip): \(disagreement). Use the same settings on every node"
        case .duplicateIdentity(let other, let keeps):
            return "another node has the same identity as this one (\(other)): a card was copied, or an old copy was "
                + "put back. "
                + (keeps ? "This node keeps it; the other one takes a new identity" : "This node takes a new identity")
        case .health(let health):
            guard !health.isServing else { return "this node can serve the site" }
            return "this node can't serve the site: " + health.reasons.map(\.text).joined(separator: "; ")
        case .obstacle(let address, let obstacle):
            guard let obstacle else { return "\(address.ip): this node can take it again" }
            return "\(address.ip) is left to other nodes: \(obstacle.text)"
        case .addressStripped(let address, let culprit, let times):
            let who = culprit.map { "probably by \($0)" } ?? "by an unknown program"
            let often = times > 1 ? " \(times) times since the last message" : ""
            return "\(address.ip) was removed from the interface\(often), \(who). This node puts it back"
        case .addressDefended(let address, let owner):
            return
                "another device on this network (\(owner)) is using \(address.ip) too. This node has announced "
                + "the address again; if the other device keeps using it, this node gives it up"
        case .addressFreed(let address):
            return "\(address.ip): the other device no longer uses it"
        case .addressConflict(let address, let owner):
            return "another device on this network (\(owner)) is using \(address.ip), so this node doesn't take it. "
                + "Give the cluster or that device another address"
        case .handover(let address, let successor):
            return successor.map { "\(address.ip): handing over to node \($0.short)" }
                ?? "\(address.ip): no other node takes it over"
        case .share(let address, let isRefused):
            return isRefused
                ? "this node's packets for \(address) get lost while another node holds that address, so it gets no visitors "
                    + "until it leads. Firewalls such as ufw do that, and some managed switches (\"IP source guard\")"
                : "the network lets this node answer for \(address) again"
        case .draining(let isDraining):
            return isDraining
                ? "this node is out of service until you run `bramble resume`" : "this node is back in service"
        case .lease(let event): return event.text
        case .trouble(let trouble, let name, let evidence): return trouble.text(naming: name, by: evidence)
        case .troubleOver(let trouble, let name): return "no longer the case: " + trouble.fact(naming: name)
        case .keys(let event): return event.text
        case .pairing(let event): return event.text
        case .site(let event, let name): return event.text(naming: name)
        case .identify:
            return "identify: this node's lights are blinking"
        }
    }
}
