internal import Wire

/// What a node does with its own etcd.
enum EtcdAction: Equatable {
    /// Start a new cluster with this node as its only member.
    case found
    /// Start as a member, with the stored data or, if there is none, as a new one among these.
    case run(members: [NodeID])
    /// Stop, and delete etcd's data.
    case reset
    /// Remove this node's member, so that it is added again.
    case leave(Placement.Member)
    case wait

    /// How long the local etcd may be down beside a working majority, before its data counts as damaged.
    static let maxDowntime = Duration.seconds(120)

    /// - Parameters:
    ///   - placement: What a majority has just confirmed; nil without one.
    ///   - mayFound: Whether this node is the founder, and no etcd of this generation has ever run.
    ///   - downtime: How long the local etcd has been down beside a working majority.
    init(on node: NodeID, placement: Placement?, hasData: Bool, mayFound: Bool, downtime: Duration) {
        guard let placement else {
            self = hasData ? .run(members: [node]) : mayFound ? .found : .wait
            return
        }
        guard let own = placement.members.first(where: { $0.node == node }) else {
            self = .reset
            return
        }
        // A member that has lost its log must not vote again under the same ID.
        let isBroken = own.hasStarted && !hasData || downtime > Self.maxDowntime
        self = isBroken ? .leave(own) : .run(members: placement.members.map(\.node))
    }
}
