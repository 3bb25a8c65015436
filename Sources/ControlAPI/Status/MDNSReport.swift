internal import Settings

/// How it stands with the cluster's name on the LAN, as one node sees it.
public struct MDNSReport: Codable, Hashable, Sendable {
    /// How it stands.
    public enum State: String, Codable, Sendable {
        /// The node looks whether anyone has the name.
        case starting
        /// It publishes the name.
        case published
        /// It holds no floating address, and leaves the name to who does.
        case watching
        /// A machine that is none of the cluster's has the name.
        case taken
        /// It cannot publish the name.
        case unavailable
    }

    /// The name, such as `bramble.local`.
    public var name: String
    /// How it stands.
    public var state: State
    /// The addresses that the name leads to, as far as the node knows: of a stranger's name, the stranger's.
    public var addresses: [String]
    /// What is in the way, what is unaffected and what to do; nil if nothing is.
    public var problem: String?

    /// All of it.
    public init(name: String, state: State, addresses: [String] = [], problem: String? = nil) {
        self.name = name
        self.state = state
        self.addresses = addresses
        self.problem = problem
    }

    /// A line for people.
    public var text: String {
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
