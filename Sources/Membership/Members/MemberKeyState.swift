internal import Wire

/// What a member says of the cluster keys that it has on its disk. Keys are named by their hints, which give nothing of
/// them away.
public struct MemberKeyState: Sendable, Hashable {
    /// In which rotation its newest key was made; 0 for one that was there from the start.
    public var generation: UInt32
    /// Its newest key.
    public var newestHint: UInt32
    /// Its oldest key, which it still opens.
    public var oldestHint: UInt32
    /// The generation of the last drop that it has followed.
    public var lastDropGeneration: UInt32
    /// Whether it seals with the newest key what it says to all.
    public var sealsWithNewest: Bool

    /// All of it.
    public init(
        generation: UInt32, newestHint: UInt32, oldestHint: UInt32, lastDropGeneration: UInt32, sealsWithNewest: Bool
    ) {
        self.generation = generation
        self.newestHint = newestHint
        self.oldestHint = oldestHint
        self.lastDropGeneration = lastDropGeneration
        self.sealsWithNewest = sealsWithNewest
    }

    /// How many bytes it takes in a record.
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
