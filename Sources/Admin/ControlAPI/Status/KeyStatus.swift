internal import Settings

/// One node's view of the cluster keys. Contains no secrets: keys are identified by fingerprint and by the cleartext
/// tag in each datagram.
public struct KeyStatus: Codable, Hashable, Sendable {
    /// The phase of a key rotation.
    public enum Phase: String, CaseIterable, Codable, Sendable {
        /// There is one key, and every live node has it.
        case settled
        /// A new key is being distributed; messages to all nodes are still sealed with an older one.
        case spreading
        /// Every live node seals (encrypts) with the newest key; older keys are accepted until they are dropped.
        case sealing
    }

    /// The public identifiers of a key.
    public struct KeyIdentifier: Codable, Hashable, Sendable {
        /// The fingerprint that users compare: sixteen hexadecimal digits.
        public var fingerprint: String
        /// The cleartext tag in each datagram sealed with the key: eight hexadecimal digits.
        public var tag: String

        enum CodingKeys: String, CodingKey {
            case fingerprint
            case tag = "mark"
        }
    }

    /// A member that hasn't caught up with a key change.
    public struct OutdatedMember: Codable, Hashable, Sendable {
        /// The node ID.
        public var id: String
        /// The node name.
        public var name: String
        /// The member's liveness state.
        public var state: MemberStatus.State
        /// Whether the member's version supports receiving keys.
        public var canReceiveKeys: Bool

        /// Whether the member is alive or suspect.
        public var isUp: Bool { state == .alive || state == .suspect }

        enum CodingKeys: String, CodingKey {
            case id, name, state
            case canReceiveKeys = "can_take_keys"
        }
    }

    /// The phase of the key rotation.
    public var phase: Phase
    /// The number of times that keys were rotated or dropped.
    public var generation: UInt32
    /// The newest key.
    public var newest: KeyIdentifier
    /// The older keys that are still accepted, newest first.
    public var older: [KeyIdentifier]
    /// The dropped keys, most recently dropped last.
    public var dropped: [KeyIdentifier]
    /// The members, live or not, that lack the newest key or aren't known to have it.
    public var membersLackingNewest: [OutdatedMember]
    /// The live members that still accept keys that this node has dropped.
    public var membersAcceptingDropped: [OutdatedMember]
    /// Whether newer keys are still being written to this node's disk.
    public var isStoring: Bool
    /// The state of the keys in `bramble.toml`: `current`, `behind` (older but accepted) or `dropped` (not accepted).
    public var configuredKeyState: String

    enum CodingKeys: String, CodingKey {
        case phase, generation, newest, older, dropped
        case membersLackingNewest = "lacking"
        case configuredKeyState = "file"
        case membersAcceptingDropped = "not_dropped"
        case isStoring = "storing"
    }

    /// A one-line summary for display.
    public var text: String {
        var parts = [newest.fingerprint]
        switch phase {
        case .settled: break
        case .spreading: parts.append("new, on its way to the nodes")
        case .sealing: parts.append("in use on all running nodes")
        }
        let pending = membersLackingNewest.filter(\.isUp).map { TerminalText.escape($0.name) }
        let offline = membersLackingNewest.filter { !$0.isUp }.map { TerminalText.escape($0.name) }
        if !pending.isEmpty { parts.append("waiting for \(HumanFormat.list(pending))") }
        if !older.isEmpty {
            let hint = generation == 0 || !pending.isEmpty || !offline.isEmpty ? "" : " (`bramble key drop` ends that)"
            let keys = older.count == 1 ? "the older key" : "the older keys"
            let verb = older.count == 1 ? "is" : "are"
            parts.append("\(keys) \(HumanFormat.list(older.map(\.fingerprint))) \(verb) still accepted\(hint)")
        }
        if !offline.isEmpty {
            let names = HumanFormat.list(offline)
            parts.append(
                older.isEmpty
                    ? "\(names) missed the new key: before you start bramble there, put the line from `sudo bramble "
                        + "key show` into bramble.toml"
                    : "\(names) will get the new key when \(offline.count == 1 ? "it's" : "they're") back, unless you "
                        + "drop the old one first"
            )
        }
        if configuredKeyState == "behind" {
            parts.append("bramble.toml has an older key: replace it with the line from `sudo bramble key show`")
        }
        return parts.joined(separator: "; ")
    }
}
