public import Membership
public import Publishing
public import VRRP
public import Wire

/// An event for the operator, shown in the log or the status.
public enum Event: Equatable, Sendable {
    /// The log level of an event.
    public enum Level: Sendable { case info, notice, warning }

    /// A member's state changed. `before` is nil for a new member.
    case memberChanged(Member, before: Member.State?)
    /// A virtual router changed its state.
    case transition(FloatingAddress, from: RouterState, to: RouterState, TransitionReason)
    /// The holder of a floating address changed, as seen by this node. Nil means that no holder is known.
    case holderChanged(FloatingAddress, NodeID?)
    /// A machine that is not a known member holds a floating address (standard mode only).
    case externalHolder(FloatingAddress, IPAddress)
    /// The leader's VRRP configuration differs from this node's.
    case configurationMismatch(FloatingAddress, AdvertisementMismatch)
    /// Another session uses this node's ID, as proven by a challenge or reported by a member.
    case duplicateIdentity(Session, keepsIdentity: Bool)
    /// The node became able or unable to serve.
    case healthChanged(Health)
    /// This node cannot hold a floating address, or is eligible for it again (nil).
    case addressFault(FloatingAddress, Health.Reason?)
    /// Another program (named, if known) removed a floating address from its interface, and the node restores it.
    /// `times` counts the removals since the last such event.
    case addressRemoved(FloatingAddress, by: String? = nil, times: Int = 1)
    /// A foreign host claimed a floating address that this node holds, and the node defended it with one announcement.
    case addressDefended(FloatingAddress, macAddress: String)
    /// The foreign host that used the floating address has gone silent.
    case addressFreed(FloatingAddress)
    /// A foreign host uses the floating address.
    case addressConflict(FloatingAddress, macAddress: String)
    /// The node is handing a virtual router's addresses over to a member, or found no successor (nil).
    case handover(FloatingAddress, to: NodeID?)
    /// The network started or stopped dropping this node's packets from a floating address that another node holds.
    case sharingBlocked(IPAddress, isBlocked: Bool)
    /// An operator drained (true) or resumed (false) the node.
    case draining(Bool)
    /// An event about the cluster's DHCP lease.
    case lease(LeaseEvent)
    /// A problem between this node and others appeared. `name` is the affected member's name, if any.
    case problemDetected(ClusterProblem, name: String, ClusterProblem.Evidence)
    /// A problem disappeared.
    case problemResolved(ClusterProblem, name: String)
    /// An event about the cluster keys.
    case keys(KeyEvent)
    /// An event about pairing.
    case pairing(PairingEvent)
    /// An event about the node's button.
    case button(ButtonEvent)
    /// An operator asked this node to identify itself with its lights.
    case identify(until: Instant)
    /// An event about the site. `name` is the affected member's name, if any.
    case site(SiteEvent, name: String)

    /// The log level.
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
        case .button(let event): event.isWarning ? .warning : .notice
        case .site(let event, _): event.level
        case .handover(_, let successor): successor == nil ? .notice : .info
        }
    }

    /// The log message.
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
        case .externalHolder(let address, let source): return "\(address.ip): the device at \(source) has it"
        case .configurationMismatch(let address, let mismatch):
            return "\(address.ip): \(mismatch). Give both the same [floating] settings"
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
        case .addressRemoved(let address, let program, let times):
            let cause = program.map { "probably by \($0)" } ?? "by an unknown program"
            let repeats = times > 1 ? " \(times) times since the last message" : ""
            return "\(address.ip) was removed from the interface\(repeats), \(cause). This node puts it back"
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
                    + "until it leads. Firewalls such as ufw do that, some managed switches (\"IP source guard\"), "
                    + "and Wi-Fi next to a cable"
                : "the network lets this node answer for \(address) again"
        case .draining(let isDraining):
            return isDraining
                ? "this node is out of service until you run `bramble resume`" : "this node is back in service"
        case .lease(let event): return event.text
        case .problemDetected(let problem, let name, let evidence):
            return problem.text(memberName: name, evidence: evidence)
        case .problemResolved(let problem, let name): return "no longer the case: " + problem.summary(memberName: name)
        case .keys(let event): return event.text
        case .pairing(let event): return event.text
        case .button(let event): return event.text(node: "this node")
        case .site(let event, let name): return event.text(memberName: name)
        case .identify:
            return "identify: this node's lights are blinking"
        }
    }
}
