package import Alerting
internal import Membership
package import NodeCore
internal import Settings
package import Wire

extension NodeSnapshot {
    /// Returns a condition about a member, by default this node.
    package func condition(_ code: Condition.Code, of member: NodeID? = nil, _ message: String) -> Condition {
        let id = member ?? session.node
        let name = members.first { $0.id == id }?.info.name ?? id.short
        return Condition(code, "\(id)", name: TerminalText.escape(name), message: message)
    }
}
