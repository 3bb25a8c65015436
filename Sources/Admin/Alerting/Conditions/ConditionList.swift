public import Wire

/// The cluster's conditions at one moment, as one node sees them.
public struct ConditionList: Sendable {
    /// What the owner is told, worst first.
    public internal(set) var shown: [Condition] = []
    /// The consequences of those in `shown`.
    package var hidden: [Condition] = []
    /// Those that are still normal.
    package var expected: [Condition] = []
    /// What this node sees itself, before causes are applied.
    public internal(set) var own: [Condition] = []

    /// Whether visitors are affected.
    public var hasOutage: Bool { shown.first?.severity == .outage }

    /// The status's `warnings`. They include consequences, because programs look for their texts.
    public var warnings: [String] { (shown + hidden).filter { !$0.isDismissed }.flatMap(\.warnings) }

    /// Whether a node's attention light is on: for a problem of that node, or of the whole cluster.
    public func needsAttention(on node: NodeID) -> Bool {
        (shown + hidden).contains { condition in
            let definition = condition.code.definition
            let isSerious = condition.severity != .advice || definition.traits.contains(.light)
            return isSerious && !condition.isDismissed && !definition.traits.contains(.noLight)
                && (!definition.traits.contains(.lateLight) || condition.sinceSeconds >= 30)
                && (definition.subjectKind != .node || condition.subject == "\(node)")
        }
    }
}
