public import ClusterState
public import Wire

/// A node as membership describes it.
public struct RolloutMember: Hashable, Sendable {
    /// Whether a member responds.
    public enum Presence: Sendable {
        /// It responds.
        case alive
        /// It has missed a probe.
        case suspect
        /// It is dead or has left.
        case gone
    }

    /// The node's ID.
    public let id: NodeID
    /// The node's name, for messages.
    public var name: String
    /// Whether it responds.
    public var presence: Presence
    /// Whether it can serve the site, drained or not: `MemberInfo.isServing`.
    public var isHealthy: Bool
    /// Whether it is drained, by the owner or for an update: `MemberInfo.isDraining`.
    public var isDraining: Bool

    /// Creates a member.
    public init(id: NodeID, name: String, presence: Presence, isHealthy: Bool, isDraining: Bool) {
        (self.id, self.name, self.presence) = (id, name, presence)
        (self.isHealthy, self.isDraining) = (isHealthy, isDraining)
    }

    var isInService: Bool { presence == .alive && isHealthy && !isDraining }
}

/// All that a node knows at one moment. `members`, `records` and `isSynced` must come from the same snapshot.
public struct RolloutView: Sendable {
    /// This node.
    public var node: NodeID
    /// All members that aren't forgotten, including this node. It is only healthy if its network works.
    public var members: [RolloutMember]
    /// The shared records.
    public var records: SharedRecords
    /// Whether the node has finished looking for its peers after its start, and every live peer has these records.
    public var isSynced: Bool
    /// The node that runs the jobs. It hands out the turns, unless its program is too old.
    public var worker: NodeID?
    /// The root helper's last status; nil only if this node isn't a card.
    public var system: SlotStatus?
    /// When the root helper ends the running trial.
    public var trialEndsAt: Instant?
    /// Whether the node is drained, and its requests have finished.
    public var isDrainFinished = false
    /// The names of the apps whose checks pass on this node.
    public var healthyApps: Set<String> = []
    /// The progress of the running ``RolloutTask``, from 0 to 100.
    public var percent = 0
    /// The reports of the homes; nil if no other home is linked.
    public var homes: HomeReports?
    /// Whether the owner has asked for unattended updates (`[update] install`), and their window is open.
    public var mayInstallUnattended = false

    /// Creates a view. Set the other properties afterwards.
    public init(
        node: NodeID, members: [RolloutMember], records: SharedRecords, isSynced: Bool, worker: NodeID?,
        system: SlotStatus?
    ) {
        (self.node, self.members, self.records) = (node, members, records)
        (self.isSynced, self.worker, self.system) = (isSynced, worker, system)
    }
}
