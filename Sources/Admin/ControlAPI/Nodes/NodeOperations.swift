internal import Settings

/// Blinks a node's lights.
package struct IdentifyNode: ControlOperation {
    package static let signature = Signature.flat("identify")

    /// The node's ID, the first digits of that, or its name.
    package var node: String
    /// For how long: nil for the default, 0 to stop.
    package var seconds: UInt16?

    package init(node: String, seconds: UInt16? = nil) { (self.node, self.seconds) = (node, seconds) }

    package var permissions: [Permission] { [.group] }

    /// Parses a duration such as "60s" or "5min"; nil unless it is 1 to 3600 whole seconds.
    package static func parseSeconds(_ text: String) -> UInt16? {
        guard let duration = DurationFormat.parse(text), duration.components.attoseconds == 0,
            (1...3600).contains(duration.components.seconds)
        else { return nil }
        return UInt16(duration.components.seconds)
    }

    package func validate() throws(Refusal) { try RequestArgument.check(node: node) }
}

/// Returns whether another node has confirmed an ``IdentifyNode``.
package struct GetIdentifyResult: ControlOperation {
    package static let signature = Signature.flat("identified")

    /// The number in ``ControlReply/pending``.
    package var number: UInt32

    package init(number: UInt32) { self.number = number }

    package var permissions: [Permission] { [.group] }
    package var isWatchable: Bool { true }
}

/// Takes a node out of service without failing requests.
package struct DrainNode: ControlOperation {
    package static let signature = Signature.flat("drain")
    package static let endpoints: [Endpoint<ControlReply>] = [
        .action(.post, "/api/nodes/{node}/drain", "Takes a node out of service until it is resumed.")
    ]

    /// The node's ID, the first digits of that, or its name; nil for the receiver.
    package var node: String?

    package init(node: String? = nil) { self.node = node }

    package var permissions: [Permission] { [.group] }
    package var persistence: Persistence { .records }

    package func validate() throws(Refusal) { try RequestArgument.check(node: node) }
}

/// Puts a drained node back into service.
package struct ResumeNode: ControlOperation {
    package static let signature = Signature.flat("resume")
    package static let endpoints: [Endpoint<ControlReply>] = [
        .action(.post, "/api/nodes/{node}/resume", "Puts a drained node back into service.")
    ]

    /// The node's ID, the first digits of that, or its name; nil for the receiver.
    package var node: String?

    package init(node: String? = nil) { self.node = node }

    package var permissions: [Permission] { [.group] }
    package var persistence: Persistence { .records }

    package func validate() throws(Refusal) { try RequestArgument.check(node: node) }
}

/// Gives up floating addresses while staying in service.
package struct ResignAddress: ControlOperation {
    package static let signature = Signature.flat("resign")

    /// The address; nil for all.
    package var address: String?

    package init(address: String? = nil) { self.address = address }

    package var permissions: [Permission] { [.group] }

    package func validate() throws(Refusal) {
        if address?.utf8.count ?? 0 > RequestArgument.maxLength { throw Refusal("the \"address\" is too long") }
    }
}

/// Removes a permanently gone member from every node's member list.
package struct ForgetNode: ControlOperation {
    package static let signature = Signature.flat("forget")
    package static let endpoints: [Endpoint<ControlReply>] = [
        .action(.delete, "/api/nodes/{node}", "Forgets a node that is dead or stopped.")
    ]

    /// The node's ID, the first digits of that, or its name.
    package var node: String

    package init(node: String) { self.node = node }

    package var permissions: [Permission] { [.group] }
    package var persistence: Persistence { .nodeFiles }

    package func validate() throws(Refusal) { try RequestArgument.check(node: node) }
}

/// Reloads `bramble.toml`.
package struct ReloadSettings: ControlOperation {
    package static let signature = Signature.flat("reload")

    package init() {}

    package var permissions: [Permission] { [.group] }
}
