package import Alerting
package import NodeCore
package import Wire

/// A job that knows what a new card would erase.
package protocol CardAdvisor: Sendable {
    /// Returns what to know before a member's card is replaced, in full sentences; nil if nothing would be lost.
    func cardWarning(for id: NodeID, at node: NodeSnapshot) -> String?
}

extension [any Job] {
    /// Appends the warning about a member's card to a command's message, which has no final period.
    package func addingCardWarning(for id: NodeID, at node: NodeSnapshot?, to message: String) -> String {
        let warning = node.flatMap { first((any CardAdvisor).self)?.cardWarning(for: id, at: $0) }
        return warning.map { "\(message). \($0.dropLast())" } ?? message
    }

    /// Appends that warning to a condition that may make the owner replace a card.
    package func addingCardWarning(to condition: Condition, at node: NodeSnapshot) -> Condition {
        guard
            ["node_gone", "drained", "card_full", "card_failing", "card_read_only"].contains(condition.code.rawValue),
            let id = NodeID(condition.subject), let text = first((any CardAdvisor).self)?.cardWarning(for: id, at: node)
        else { return condition }
        return condition.with(\.details, condition.details.isEmpty ? text : "\(condition.details) \(text)")
    }
}
