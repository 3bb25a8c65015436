public import Wire

/// A current or former member as stored on disk, so that the cluster can re-form after any outage.
public struct KnownPeer: Sendable, Hashable, Identifiable {
    /// The node ID.
    public var id: NodeID
    /// The peer's last known address.
    public var lastAddress: SocketAddress
    /// The peer's last known display name.
    public var name: String
    /// The incarnation at which the peer was forgotten (removed from the cluster); nil if it was not. This tombstone
    /// stops a node that was offline at the time from reintroducing the peer.
    public var forgottenIncarnation: Incarnation?

    /// Creates a known peer.
    public init(id: NodeID, lastAddress: SocketAddress, name: String, forgottenIncarnation: Incarnation? = nil) {
        self.id = id
        self.lastAddress = lastAddress
        self.name = name
        self.forgottenIncarnation = forgottenIncarnation
    }

    /// The peer as a dead member. Only its ID, name and address are known.
    public func asMember(deadSince since: Instant) -> Member {
        Member(
            session: Session(node: id, bootCounter: 0, salt: 0), address: lastAddress, state: .dead,
            incarnation: Incarnation(bootCounter: 0, salt: 0, counter: 0), info: MemberInfo(name: name), since: since)
    }

    /// Starts the line of a forgotten peer. Older versions skip such lines, because this is not a node ID.
    private static let forgottenMarker = "forgotten"

    /// Parses the format of `line`; nil for anything else, so a corrupt line loses only one peer.
    public init?(line: some StringProtocol) {
        var fields = line.split(separator: " ", maxSplits: 2, omittingEmptySubsequences: true)
        var forgotten: Incarnation?
        if fields.first.map({ $0 == Self.forgottenMarker }) == true {
            fields = line.split(separator: " ", maxSplits: 4, omittingEmptySubsequences: true)
            guard fields.count >= 4, let incarnation = Incarnation(serialized: fields[1]) else { return nil }
            forgotten = incarnation
            fields.removeFirst(2)
        }
        guard fields.count >= 2, let id = NodeID(fields[0]) else { return nil }
        guard let address = SocketAddress(String(fields[1]), defaultPort: 0), address.port != 0 else { return nil }
        self.init(
            id: id, lastAddress: address, name: fields.count == 3 ? String(fields[2]) : "",
            forgottenIncarnation: forgotten)
    }

    /// The peer as one line of text: node ID, address and port, name.
    ///
    /// A forgotten peer's line starts with `forgotten` and the incarnation. Control characters and line separators in
    /// the name become spaces.
    public var line: String {
        let unprintable: Set<Unicode.GeneralCategory> = [.control, .lineSeparator, .paragraphSeparator]
        let scalars = name.unicodeScalars.map { unprintable.contains($0.properties.generalCategory) ? " " : $0 }
        let printable = String(String.UnicodeScalarView(scalars))
        let prefix = forgottenIncarnation.map { "\(Self.forgottenMarker) \($0.serialized) " } ?? ""
        return prefix + (printable.isEmpty ? "\(id) \(lastAddress)" : "\(id) \(lastAddress) \(printable)")
    }
}

extension Incarnation {
    /// Boot counter, salt and counter, such as `7.13.2`.
    fileprivate var serialized: String { "\(bootCounter).\(salt).\(counter)" }

    fileprivate init?(serialized: some StringProtocol) {
        let parts = serialized.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 3, let boot = UInt64(parts[0]), let salt = UInt64(parts[1]), let counter = UInt32(parts[2])
        else { return nil }
        self.init(bootCounter: boot, salt: salt, counter: counter)
    }
}
