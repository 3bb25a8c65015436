internal import ControlAPI
internal import Membership
internal import NodeCore
internal import Publishing
internal import VRRP
internal import Wire

/// Picks the events of the node's state machine that belong in the event log, and words them for the whole cluster.
struct NodeEventTranslator: Sendable {
    /// The result for one event.
    enum Output: Hashable, Sendable {
        /// Only this node knows of it, so it has to tell its peers.
        case own(LoggedEvent)
        /// Every node sees it, and derives the same ID.
        case observed(LoggedEvent)
    }

    /// Why a member is absent.
    private struct Absence {
        /// Names the member and the incarnation in which it went away, on which all nodes agree.
        let key: String
        /// Whether this node had no link or saw at most half of the members, so that it may be the one that is cut off.
        let isInDoubt: Bool
        /// The key that it shares with other doubtful absences of the same time, which are one event.
        var outage: String?
    }

    /// How far apart the doubtful absences of one outage may begin.
    private static let outageWindow = Duration.seconds(30)

    /// The last doubtful absence: when it began, and its outage.
    private var lastDoubt: (at: Instant, outage: String?)?
    private var absences: [NodeID: Absence] = [:]
    /// The last known holder of each floating address.
    private var holders: [IPAddress: NodeID] = [:]

    /// Translates an event of the node `own`. `newID` identifies it if nothing else does.
    mutating func translate(
        _ event: Event, own: NodeID, name: String, members: [Member], isLinkDown: Bool = false, newID: UInt64
    ) -> Output? {
        switch event {
        case .memberChanged(let member, let before):
            return translate(member, before: before, observer: name, members: members, isLinkDown: isLinkDown)
                .map(Output.observed)
        case .holderChanged(let address, let holder?) where holder != own:
            holders[address.ip] = holder
            return nil
        case .transition(let address, _, .active, let reason):
            let previous = holders.removeValue(forKey: address.ip).flatMap { id in members.first { $0.id == id } }
            guard let previous else {
                return .own(LoggedEvent(id: newID, .takeover, node: name, text: "\(name) has taken \(address.ip)."))
            }
            let failure = Self.failure(reason)
            let text = "\(name) has taken over \(address.ip) from \(previous.info.name)\(failure ?? "")."
            return .own(
                LoggedEvent(id: newID, .takeover, level: failure == nil ? .info : .warning, node: name, text: text))
        case .draining(let isDraining):
            let text = "\(name) is \(isDraining ? "out of service" : "back in service")."
            return .own(LoggedEvent(id: newID, .drain, node: name, text: text))
        case .button(let event):
            let level: ClusterEvent.Level = event.isWarning ? .warning : .info
            return .own(LoggedEvent(id: newID, .action, level: level, node: name, text: event.text(node: name)))
        case .site(.live(let release), _) where release.edition.publisher == own && release.edition.number > 0:
            // Other nodes may get the release much later. This one reports it again after a restart.
            let site = release.site.map(AppSite.displayName) ?? "the site"
            let id = LoggedEvent.id(of: "release \(site) \(release.edition) \(own)")
            let text = "Release \(release.edition) of \(site) is live."
            return .own(LoggedEvent(id: id, .release, node: name, text: text))
        default: return nil
        }
    }

    private static func failure(_ reason: TransitionReason) -> String? {
        switch reason {
        case .activeSilent: ", which had gone silent"
        case .activeHung: ", whose program didn't answer"
        case .activeExited: ", whose program had ended"
        default: nil
        }
    }

    private mutating func translate(
        _ member: Member, before: Member.State?, observer: String, members: [Member], isLinkDown: Bool
    ) -> LoggedEvent? {
        let name = member.info.name
        guard !member.state.isPresent else {
            guard let absence = absences.removeValue(forKey: member.id) else { return nil }
            lastDoubt = nil
            if let outage = absence.outage {
                let text = "\(observer) reaches other nodes again."
                return LoggedEvent(id: LoggedEvent.id(of: "back " + outage), .nodeBack, node: observer, text: text)
            }
            let text = absence.isInDoubt ? "\(observer) reaches \(name) again." : "\(name) is back."
            return LoggedEvent(id: LoggedEvent.id(of: "back " + absence.key), .nodeBack, node: name, text: text)
        }
        defer { if member.info.isForgotten { absences[member.id] = nil } }
        guard absences[member.id] == nil else { return nil }
        let others = members.filter { $0.id != member.id }
        let isOutnumbered = others.count { $0.state == .alive } * 2 <= others.count + 1
        var absence = Absence(
            key: "\(member.id) \(member.incarnation.salt) \(member.incarnation)",
            isInDoubt: member.state == .dead && (isLinkDown || isOutnumbered))
        if absence.isInDoubt, before?.isPresent == true {
            let recent = lastDoubt.flatMap { $0.at.duration(to: member.since) < Self.outageWindow ? $0 : nil }
            if recent != nil || others.contains(where: { $0.state == .suspect }) {
                absence.outage = recent?.outage ?? "\(observer) \(absence.key)"
            }
            lastDoubt = (member.since, absence.outage)
        }
        absences[member.id] = absence
        guard before?.isPresent == true else { return nil }
        let id = LoggedEvent.id(of: "gone " + (absence.outage ?? absence.key))
        if absence.outage != nil {
            let text = "\(observer) can't reach several nodes."
            return LoggedEvent(id: id, .nodeGone, level: .warning, node: observer, text: text)
        }
        if member.state == .left { return LoggedEvent(id: id, .nodeGone, node: name, text: "\(name) has stopped.") }
        let text = absence.isInDoubt ? "\(observer) can't reach \(name)." : "\(name) no longer answers."
        return LoggedEvent(id: id, .nodeGone, level: .warning, node: name, text: text)
    }
}
