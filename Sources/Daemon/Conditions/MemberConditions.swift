internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Wire

/// The conditions of the members, of the network between them, and of nodes that want to join.
struct MemberConditions {
    private let node: NodeSnapshot
    private let known: [KnownNode]
    private let others: [Condition]
    private let now: Instant

    /// - Parameter others: The conditions of the features and of the peers, which may explain a member's state.
    init(_ node: NodeSnapshot, others: [Condition], at now: Instant) {
        (self.node, self.others, self.now) = (node, others, now)
        known = KnownNode.all(node.members, unseen: node.unseenPeers, records: node.records)
    }

    var all: [Condition] {
        isolation + presence + serving + joinRequests
            + node.problems.filter { !isAboutAbsentMember($0.problem) }.compactMap(network)
    }

    /// The diagnosis is silent while the link is down.
    private var isolation: [Condition] {
        guard known.count > 1, node.health.reasons.contains(where: \.isLinkDown),
            known.count(where: \.state.isPresent) == 1
        else { return [] }
        return [node.condition(.isolated, "Check its cable, its switch port or its Wi-Fi.").withoutWarning]
    }

    private var presence: [Condition] {
        let presentCount = known.count { $0.state.isPresent }
        return known.filter { !hasBeenAdmittedElsewhere($0) }.flatMap { member in
            let diagnosis = node.problems.filter { $0.problem.node == member.id }.map {
                $0.text.asSentence
            }
            return member.conditions(presentCount: presentCount, diagnosis: diagnosis).map {
                $0.with(\.isExpected, $0.code == .nodeGone && has(member.id, [.updating]))
            }
        }
    }

    private var serving: [Condition] {
        // A node of an older version doesn't tell its reason. Others may be starting, or are about to tell it.
        let unexplained = node.members.filter {
            $0.state == .alive && !$0.info.isServing && !$0.info.isDraining && $0.id != node.session.node
                && !has($0.id, [.notServing, .releaseBehind, .settingsBehind, .settingsDamaged, .stateLost])
        }
        var found = unexplained.map {
            node.condition(.notServing, of: $0.id, "Its log says why.").with(\.isExpected, true)
        }
        if !node.members.contains(where: { $0.state.isPresent && $0.info.isServing && !$0.info.isDraining }) {
            found.append(Condition(.noNodeServes, message: "Each one is off, out of service or has a problem."))
        }
        return found.map(\.withoutWarning)
    }

    private var joinRequests: [Condition] {
        // A keyless cluster of one requests admission too, but the new node is the one that should join.
        guard let status = node.pairing, !status.isWaitingForAdmission || status.closesAt == nil else { return [] }
        return [PairingReport(status, at: now).condition].compactMap { $0 }
    }

    /// Returns the condition for a problem that isn't about an absent member.
    private func network(_ report: NodeSnapshot.ProblemReport) -> Condition? {
        let message = report.text.asSentence
        switch report.problem {
        case .isolated: return node.condition(.isolated, message)
        case .duplicateIdentity: return Condition(.duplicateCard, message: message)
        case .pathFault, .unanswered: return Condition(.networkFault, message: message)
        case .badLink(let id): return node.condition(.badLink, of: id, message)
        case .versionMismatch: return Condition(.oldVersion, message: message)
        case .releaseMismatch(let id, _): return node.condition(.releaseBehind, of: id, message)
        // The member is back or forgotten, and the next diagnosis drops these.
        case .dead, .hung, .udpBlocked, .keyMismatch: return nil
        case .unreadable(.otherKey):
            if node.pairing?.isWaitingForAdmission == true { return Condition(.awaitingAdmission, message: message) }
            // A node that has peers has the right key, so the datagrams are from another cluster.
            return known.count > 1 ? nil : Condition(.foreignTraffic, message: message)
        // Anybody can send these, so they must not alert.
        case .unreadable: return Condition(.foreignTraffic, message: message)
        }
    }

    /// A provisional group has nothing to lose, and its members leave it one by one.
    private func hasBeenAdmittedElsewhere(_ member: KnownNode) -> Bool {
        node.pairing?.isWaitingForAdmission == true
            && node.problems.contains { $0.problem == .keyMismatch(member.id, isDropped: false) }
    }

    private func isAboutAbsentMember(_ problem: ClusterProblem) -> Bool {
        // Each outage of a flapping link would restart the delay of its alert.
        if case .badLink = problem { return false }
        return known.contains { $0.id == problem.node && !$0.state.isPresent }
    }

    private func has(_ id: NodeID, _ codes: [Condition.Code]) -> Bool {
        others.contains { codes.contains($0.code) && $0.subject == "\(id)" }
    }
}
