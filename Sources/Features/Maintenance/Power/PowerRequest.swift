internal import ControlAPI

/// A request to restart a node's machine, or to switch it off.
struct PowerRequest: Codable, Hashable, Sendable {
    /// What to do. The raw value is also the command for the helper.
    enum Action: String, Codable, Hashable, Sendable {
        /// Restarts the machine.
        case reboot
        /// Switches the machine off.
        case poweroff
    }

    /// How long a client should wait.
    static let timeout = Duration.seconds(30)

    /// What to do.
    var action: Action
    /// The node (given by ID, ID prefix or name); nil for the local one.
    var node: String?
    /// True if the request must not be passed on. Nodes set this when they ask each other.
    var isLocal: Bool?

    /// Creates a request.
    init(_ action: Action, node: String? = nil, isLocal: Bool? = nil) {
        (self.action, self.node, self.isLocal) = (action, node, isLocal)
    }

    enum CodingKeys: String, CodingKey {
        case action, node
        case isLocal = "local"
    }
}

extension PowerRequest: ControlOperation {
    static let signature = Signature.nested("power")

    var permissions: [Permission] {
        let refusal = "Nothing was changed. Only root may restart a machine or switch it off. Use sudo."
        return [.daemonUser(otherwise: refusal)] + (isLocal == true ? [.peers] : [])
    }

    func validate() throws(Refusal) { try RequestArgument.check(node: node) }
}
