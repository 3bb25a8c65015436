public import ClusterState
public import Membership
public import Wire

/// A node that belongs to the cluster, whether or not it has been seen since this one started.
public struct KnownNode: Sendable {
    /// The node's ID.
    public let id: NodeID
    /// Its name, or else the start of its ID.
    public let name: String
    /// Its state. One that hasn't been seen counts as having left.
    public let state: Member.State
    /// Whether the owner has taken it out of service.
    public let isDrained: Bool
    private let hardwareProblems: [HardwareProblem]

    /// The delay factor for a node that was stopped gracefully or hasn't started yet. It allows for a restart.
    private static let restartFactor = 10

    /// Returns all nodes that aren't forgotten.
    /// - Parameter unseen: The peers of an earlier run that haven't been seen in this one.
    public static func all(_ members: [Member], unseen: [KnownPeer], records: SharedRecords) -> [Self] {
        let nodes: [(id: NodeID, name: String, state: Member.State)] =
            members.filter { !$0.info.isForgotten }.map { ($0.id, $0.info.name, $0.state) }
            + unseen.map { ($0.id, $0.name, .left) }
        return nodes.map { id, name, state in
            Self(
                id: id, name: name.isEmpty ? id.short : PlainText.line(name, maxLength: 64), state: state,
                isDrained: records[.drain(of: id)]?.isDrained == true,
                hardwareProblems: records.hardwareProblems(of: id))
        }
    }

    /// Returns a condition about this node.
    public func condition(_ code: Condition.Code, _ message: String) -> Condition {
        Condition(code, "\(id)", name: name, message: message)
    }

    /// Returns the conditions about the node's presence and hardware.
    /// - Parameters:
    ///   - presentCount: How many nodes are present.
    ///   - diagnosis: What is known about why it is away, in full sentences.
    public func conditions(presentCount: Int, diagnosis: [String] = []) -> [Condition] {
        let drained = isDrained ? [condition(.drained, "It gets no visitors until you resume it.")] : []
        if state.isPresent {
            let hardware = hardwareProblems.map { problem in
                var found = condition(problem.code, problem.message(node: name))
                if isDrained, found.fix.action == .drain {
                    found.fix = Fix(.identify, page: found.page, subject: "\(id)", name: name)
                }
                return found
            }
            return hardware + drained.map { $0.with(\.warnings, []) }
        }
        guard !isDrained else { return drained.map { $0.with(\.warnings, diagnosis) } }
        let remaining = presentCount == 1 ? "Only one node is left." : "\(presentCount) nodes are left."
        let sentences =
            [remaining, "Check the power and the cable of \(name)."] + diagnosis + ["Forget it if it's gone for good."]
        var gone = condition(.nodeGone, sentences.joined(separator: " "))
        gone.warnings = diagnosis.isEmpty ? [gone.text] : diagnosis
        if state == .left { gone.delayFactor = Self.restartFactor }
        return [gone]
    }
}

extension HardwareProblem {
    fileprivate var code: Condition.Code {
        switch self {
        case .undervoltage: .undervoltage
        case .heat: .heat
        case .cardFull: .cardFull
        case .cardFailing: .cardFailing
        }
    }

    fileprivate func message(node name: String) -> String { "\(summary(node: name)) \(advice)" }
}
