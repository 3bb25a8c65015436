internal import Wire

/// A member's report of the cluster keys on its disk. Keys are identified by their hints, which reveal nothing secret.
public struct MemberKeyState: Sendable, Hashable {
    /// The rotation generation of the member's newest key; 0 for the initial key.
    public var generation: UInt32
    /// The hint of the member's newest key.
    public var newestHint: UInt32
    /// The hint of the oldest key that the member still accepts.
    public var oldestHint: UInt32
    /// The generation of the last key drop that the member has applied.
    public var lastDropGeneration: UInt32
    /// Whether the member seals its broadcasts with the newest key.
    public var sealsWithNewest: Bool

    /// Creates a key state.
    public init(
        generation: UInt32, newestHint: UInt32, oldestHint: UInt32, lastDropGeneration: UInt32, sealsWithNewest: Bool
    ) {
        self.generation = generation
        self.newestHint = newestHint
        self.oldestHint = oldestHint
        self.lastDropGeneration = lastDropGeneration
        self.sealsWithNewest = sealsWithNewest
    }

    /// The encoded size in a member record.
    static let byteCount = 17
}

extension ByteWriter {
    mutating func writeKeyState(_ keys: MemberKeyState) {
        writeInteger(keys.generation)
        writeInteger(keys.newestHint)
        writeInteger(keys.oldestHint)
        writeInteger(keys.lastDropGeneration)
        writeInteger(UInt8(keys.sealsWithNewest ? 1 : 0))
    }
}

extension ByteReader {
    mutating func readKeyState() throws(DecodeError) -> MemberKeyState {
        MemberKeyState(
            generation: try readInteger(), newestHint: try readInteger(), oldestHint: try readInteger(),
            lastDropGeneration: try readInteger(),
            sealsWithNewest: try readInteger(UInt8.self) & 1 != 0)
    }
}
