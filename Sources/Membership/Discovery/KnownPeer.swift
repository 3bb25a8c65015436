public import Wire

/// A peer that was a member once: what is kept on disk so that a cluster finds together again after any outage.
public struct KnownPeer: Sendable, Hashable, Identifiable {
    /// The node ID.
    public var id: NodeID
    /// Where it was reached last.
    public var lastAddress: SocketAddress
    /// The name that it had, for people.
    public var name: String
    /// The statement about it that made the others forget it; nil for one that is not forgotten. It is kept so that nobody
    /// who was away meanwhile brings the node back into the lists.
    public var forgottenIncarnation: Incarnation?

    /// The peer `id`, last reached at `lastAddress`.
    public init(id: NodeID, lastAddress: SocketAddress, name: String, forgottenIncarnation: Incarnation? = nil) {
        self.id = id
        self.lastAddress = lastAddress
        self.name = name
        self.forgottenIncarnation = forgottenIncarnation
    }

    /// An earlier version skips a line that begins like this, because it is no node ID.
    private static let forgottenMarker = "forgotten"

    /// Reads a line as `line` writes it; nil for anything else, so that a damaged line costs one peer only.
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

    /// The peer in one line: node ID, address and port, name; before them, for one that is forgotten, that word and by which
    /// statement. Control characters in the name become spaces, and so does whatever else may end a line.
    public var line: String {
        let unprintable: Set<Unicode.GeneralCategory> = [.control, .lineSeparator, .paragraphSeparator]
        let scalars = name.unicodeScalars.map { unprintable.contains($0.properties.generalCategory) ? " " : $0 }
        let printable = String(String.UnicodeScalarView(scalars))
        let prefix = forgottenIncarnation.map { "\(Self.forgottenMarker) \($0.serialized) " } ?? ""
        return prefix + (printable.isEmpty ? "\(id) \(lastAddress)" : "\(id) \(lastAddress) \(printable)")
    }
}

extension Incarnation {
    /// All three numbers: `7.13.2`.
    fileprivate var serialized: String { "\(bootCounter).\(salt).\(counter)" }

    fileprivate init?(serialized: some StringProtocol) {
        let parts = serialized.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 3, let boot = UInt64(parts[0]), let salt = UInt64(parts[1]), let counter = UInt32(parts[2])
        else { return nil }
        self.init(bootCounter: boot, salt: salt, counter: counter)
    }
}
