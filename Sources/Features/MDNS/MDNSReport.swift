internal import Settings

/// The state of the cluster's mDNS name, as one node sees it.
struct MDNSReport: Codable, Hashable, Sendable {
    /// The publishing state of the name.
    enum State: String, CaseIterable, Codable, Sendable {
        /// The node is checking whether another device has the name.
        case starting
        /// The node publishes the name.
        case published
        /// The node holds no floating address and leaves publishing to the holder.
        case watching
        /// A device outside the cluster has the name.
        case taken
        /// The node can't publish the name.
        case unavailable
    }

    /// The name, such as `bramble.local`.
    var name: String
    /// The publishing state.
    var state: State
    /// The known addresses that the name resolves to; the other device's if the name is taken.
    var addresses: [String] = []
    /// The problem, its impact and how to fix it; nil if there is none.
    var problem: String?

    /// A one-line summary for display.
    var text: String {
        let list = HumanFormat.list(addresses)
        switch state {
        case .starting: return "\(name): checking whether another device has this name"
        case .published: return "\(name) leads to \(list), published by this node"
        case .watching:
            return addresses.isEmpty
                ? "\(name): no node publishes it right now" : "\(name) leads to \(list), published by the leader"
        case .taken: return "\(name) is the name of another device (\(list))"
        case .unavailable: return "this node can't publish \(name): \(problem ?? "no reason given")"
        }
    }
}
