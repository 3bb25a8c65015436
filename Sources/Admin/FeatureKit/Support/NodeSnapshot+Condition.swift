package import Alerting
internal import Membership
package import NodeCore
internal import Settings
package import Wire

extension NodeSnapshot {
    /// The name of each member.
    package var memberNames: [NodeID: String] {
        Dictionary(members.map { ($0.id, $0.info.name) }, uniquingKeysWith: { first, _ in first })
    }

    /// Returns a condition about a member, by default this node.
    package func condition(_ code: Condition.Code, of member: NodeID? = nil, _ message: String) -> Condition {
        let id = member ?? session.node
        let name = members.first { $0.id == id }?.info.name ?? id.short
        return Condition(code, "\(id)", name: TerminalText.escape(name), message: message)
    }
}
