internal import Settings

/// The cluster's keys as one node has them. No key stands here: keys are named by fingerprint, and by the mark that
/// stands in clear in each datagram.
public struct KeyStatus: Codable, Hashable, Sendable {
    /// How far a change of keys has come.
    public enum Phase: String, Codable, Sendable {
        /// There is one key, and every node that is up has it.
        case settled
        /// A new key goes to the nodes; what is said to all is sealed with an older one.
        case spreading
        /// Every node that is up seals with the newest key; older ones still open, until they are dropped.
        case sealing
    }

    /// A key.
    public struct KeyIdentifier: Codable, Hashable, Sendable {
        /// What people compare: sixteen hexadecimal digits.
        public var fingerprint: String
        /// What stands in clear in each datagram that it seals: eight hexadecimal digits.
        public var mark: String

        /// A key of this fingerprint and mark.
        public init(fingerprint: String, mark: String) {
            self.fingerprint = fingerprint
            self.mark = mark
        }
    }

    /// A node that lacks the newest key.
    public struct OutdatedMember: Codable, Hashable, Sendable {
        /// Its ID.
        public var id: String
        /// Its name.
        public var name: String
        /// Whether it is up.
        public var state: MemberStatus.State
        /// Whether its version can be given a key.
        public var canTakeKeys: Bool

        /// All of it.
        public init(id: String, name: String, state: MemberStatus.State, canTakeKeys: Bool) {
            self.id = id
            self.name = name
            self.state = state
            self.canTakeKeys = canTakeKeys
        }

        /// Whether it is alive or suspect.
        public var isUp: Bool { state == .alive || state == .suspect }

        enum CodingKeys: String, CodingKey {
            case id, name, state
            case canTakeKeys = "can_take_keys"
        }
    }

    /// How far a change of keys has come.
    public var phase: Phase
    /// How often keys were changed or dropped.
    public var generation: UInt32
    /// The newest key.
    public var newest: KeyIdentifier
    /// Older keys, which still open; the newest of them first.
    public var older: [KeyIdentifier]
    /// Keys that were dropped; the last one last.
    public var dropped: [KeyIdentifier]
    /// The members that lack the newest key, those that are away too, and those of whom it is not known.
    public var lacking: [OutdatedMember]
    /// The members that are up and have not dropped yet what this node has dropped.
    public var notDropped: [OutdatedMember]
    /// Whether newer keys are on their way to this node's disk.
    public var isStoring: Bool
    /// What the keys in the configuration file are to these: `current`, `behind`, or `dropped` if none of them opens.
    public var file: String

    /// All of it.
    public init(
        phase: Phase, generation: UInt32, newest: KeyIdentifier, older: [KeyIdentifier], dropped: [KeyIdentifier],
        lacking: [OutdatedMember],
        notDropped: [OutdatedMember], isStoring: Bool, file: String
    ) {
        self.phase = phase
        self.generation = generation
        self.newest = newest
        self.older = older
        self.dropped = dropped
        self.lacking = lacking
        self.notDropped = notDropped
        self.isStoring = isStoring
        self.file = file
    }

    enum CodingKeys: String, CodingKey {
        case phase, generation, newest, older, dropped, lacking, file
        case notDropped = "not_dropped"
        case isStoring = "storing"
    }

    /// A line for people.
    public var text: String {
        var parts = [newest.fingerprint]
        switch phase {
        case .settled: break
        case .spreading: parts.append("new, on its way to the nodes")
        case .sealing: parts.append("in use on all running nodes")
        }
        let pending = lacking.filter(\.isUp).map { TerminalText.escape($0.name) }
        let offline = lacking.filter { !$0.isUp }.map { TerminalText.escape($0.name) }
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
        if file == "behind" {
            parts.append("bramble.toml has an older key: replace it with the line from `sudo bramble key show`")
        }
        return parts.joined(separator: "; ")
    }
}
