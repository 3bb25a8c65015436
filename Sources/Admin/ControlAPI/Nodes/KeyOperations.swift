/// Generates a new cluster key and distributes it to every member.
package struct RotateKey: ControlOperation {
    package static let signature = Signature.flat("rotate_key")

    package init() {}

    package var permissions: [Permission] { [.group] }
}

/// Drops every cluster key but the newest.
package struct DropKeys: ControlOperation {
    package static let signature = Signature.flat("drop_key")

    /// Whether to do so even if that locks members out.
    package var force: Bool?

    package init(force: Bool? = nil) { self.force = force }

    package var permissions: [Permission] { [.group] }
}

/// Admits a node that is requesting to join.
package struct AdmitNode: ControlOperation {
    package static let signature = Signature.flat("admit")

    /// Five groups of four hexadecimal digits, as the other node shows them.
    package var fingerprint: String

    package init(fingerprint: String) { self.fingerprint = fingerprint }

    package var permissions: [Permission] { [.groupWithoutSSHKeys] }

    package mutating func validate() throws(Refusal) { fingerprint = try RequestArgument.fingerprint(fingerprint) }
}

/// Opens or closes the pairing window, or requests to join another cluster.
package struct ChangePairing: ControlOperation {
    package enum Action: String, CaseIterable, Codable, Sendable {
        /// Opens the pairing window, in which nodes without a key can join.
        case open
        /// Closes the pairing window.
        case close
        /// Requests that this node and its whole cluster join another cluster.
        case join
    }

    package static let signature = Signature.flat("pair")

    package var action: Action
    /// For `join`: a node of the other cluster.
    package var fingerprint: String?

    package init(_ action: Action, fingerprint: String? = nil) {
        (self.action, self.fingerprint) = (action, fingerprint)
    }

    enum CodingKeys: String, CodingKey {
        case action = "wish"
        case fingerprint
    }

    package var permissions: [Permission] { [action == .close ? .group : .groupWithoutSSHKeys] }
    package var persistence: Persistence { action == .close ? .nodeFiles : .none }

    package mutating func validate() throws(Refusal) {
        if action == .join { fingerprint = try RequestArgument.fingerprint(fingerprint) }
    }
}
