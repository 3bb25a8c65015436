internal import ControlAPI
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// The decisions of a drill: which nodes take part, and what the checks of a turn mean.
struct DrillRules: Sendable {
    /// The result of a turn.
    typealias Verdict = (state: DrillReport.State, findings: [String])

    /// One node's response to a request of the drill.
    struct Response: Sendable {
        /// The node.
        let member: Member
        /// Its message; nil if it has failed or can't tell.
        let message: String?
        let failure: NodeFailure?
    }

    private let nodes: [Response]
    private let leader: Response
    private let isStandardMode: Bool

    private static let maxVisitors = 8

    /// Takes all members' responses to `describe`; nil if the first holder isn't among them.
    init?(nodes: [Response], leader id: NodeID?, isStandardMode: Bool) {
        guard let leader = nodes.first(where: { $0.member.id == id }) else { return nil }
        (self.nodes, self.leader, self.isStandardMode) = (nodes, leader, isStandardMode)
    }

    /// The nodes that follow the drill. It is interrupted if one of them goes away.
    var participants: [NodeID] { nodes.filter { $0.failure == nil }.map(\.member.id) }

    /// The nodes that check the site during a node's turn.
    func visitors(of id: NodeID) -> [NodeID] { participants.filter { $0 != id }.prefix(Self.maxVisitors) + [id] }

    /// Why a node can't have its turn; nil if it can.
    func obstacle(for member: Member) -> Verdict? {
        let failure = nodes.first { $0.member.id == member.id }?.failure
        if member.id == leader.member.id { return nil }
        if member.state == .left { return (.skipped, ["Bramble is stopped on it."]) }
        if member.info.isDraining { return (.skipped, ["It is drained, and stays so."]) }
        if failure?.reason == .olderVersion {
            return (.skipped, ["Its older version of Bramble couldn't pass the address on. Update it."])
        }
        if failure != nil { return (.failed, ["It doesn't answer. Check its power, its cable and its firewall."]) }
        if !member.info.isServing { return (.failed, ["It can't serve. `bramble status` says why."]) }
        if isStandardMode { return (.skipped, ["In standard mode, the address can't be handed to a chosen Pi."]) }
        return leader.failure.map { (.skipped, ["\($0.message), and keeps the address. Run `bramble resign` there."]) }
    }

    /// Whether nothing has failed, but an address still lacks a peer's check. A former holder can't check an address
    /// while that lingers there.
    static func needsRetry(on id: NodeID, inside: [[Response]]) -> Bool {
        inside.joined().allSatisfy { $0.failure?.reason != .failed }
            && inside.contains { responses in
                let peers = responses.filter { $0.member.id != id }
                return !peers.isEmpty && peers.allSatisfy { $0.message == nil }
            }
    }

    private static func names(_ responses: [Response]) -> String {
        HumanFormat.list(Set(responses.map(\.member.info.name)).sorted(by: NameOrder.isBefore))
    }

    /// Judges a node's turn.
    /// - Parameters:
    ///   - inside: The visitors' responses, for each address.
    ///   - outside: The responses to the check of the public names; nil if there are no such names.
    ///   - lost: The addresses that the node no longer has.
    func verdict(on id: NodeID, inside: [[Response]], outside: [Response]?, lost: [String]) -> Verdict {
        var problems = (inside + [outside ?? []]).compactMap { responses -> String? in
            let failed = responses.filter { $0.failure?.reason == .failed }
            return failed.first?.failure.map { "Seen from \(Self.names(failed)): \($0.message)" }
        }
        if !lost.isEmpty { problems.append("It lost \(HumanFormat.list(lost)) during the test.") }
        guard problems.isEmpty else { return (.failed, problems) }
        // A node's requests to itself don't cross its link or its firewall.
        let checks = inside.map { $0.filter { $0.member.id != id || nodes.count == 1 } }
        guard let first = checks.first, !first.isEmpty else { return (.skipped, ["No other Pi can check it."]) }
        guard checks.allSatisfy({ $0.contains { $0.message != nil } }) else {
            let advice = "Is the floating address in the Pis' network? If so, close connections to it and try again."
            return (.failed, ["\(Self.names(first)) couldn't check the site in time.", advice])
        }
        var local = "The site works from \(Self.names(first.filter { $0.message != nil }))."
        let missing = first.filter { $0.message == nil }
        if !missing.isEmpty {
            local += " \(Self.names(missing)) couldn't try, which is normal just after having the address."
        }
        guard let outside else { return (.passed, [local]) }
        let unknown = "It couldn't be checked from outside. Try it on a phone without Wi-Fi."
        return (.passed, [local, outside.compactMap(\.message).first ?? unknown])
    }

    /// The phase after the last turn. The owner is only asked to pull a plug if the site should survive that.
    func phase(after report: DrillReport) -> DrillReport.Phase {
        let hasSuccessor = nodes.contains {
            $0.member.id != leader.member.id && $0.failure == nil && !$0.member.info.isDraining
        }
        return report.plug && hasSuccessor && !report.hasFailed ? .plug : .done
    }
}
