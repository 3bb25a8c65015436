public import Releases
internal import Wire

/// The unit of transfer: a whole object, or a byte range of a large one.
public struct FetchChunk: Hashable, Sendable {
    /// The object that the chunk belongs to.
    public let object: ObjectID
    /// The size of the whole object in bytes.
    public let size: UInt64
    /// The chunk's byte offset in the object.
    public let offset: UInt64
    /// The chunk's length in bytes.
    public let count: UInt32

    /// Creates a chunk of `count` bytes at `offset` in an object of `size` bytes.
    public init(object: ObjectID, size: UInt64, offset: UInt64, count: UInt32) {
        self.object = object
        self.size = size
        self.offset = offset
        self.count = count
    }

    /// Whether the chunk is the entire object.
    public var isWholeObject: Bool { UInt64(count) == size }

    /// Splits objects into chunks of at most `limit` bytes. An empty object is one chunk.
    public static func split(_ items: [ReleaseTransfer.MissingObject], atMost limit: UInt32) -> [FetchChunk] {
        var chunks: [FetchChunk] = []
        chunks.reserveCapacity(items.count)
        for item in items {
            var offset: UInt64 = 0
            repeat {
                let count = UInt32(min(item.size - offset, UInt64(limit)))
                chunks.append(FetchChunk(object: item.id, size: item.size, offset: offset, count: count))
                offset += UInt64(count)
            } while offset < item.size
        }
        return chunks
    }

    /// Returns the index of the node that fetches this chunk from a source and relays it to the others.
    ///
    /// This is rendezvous hashing: the node with the highest score for the chunk wins. All nodes compute the same
    /// result, and when a node joins or leaves, only its own chunks are reassigned.
    func relayIndex(among nodes: [NodeID]) -> Int {
        var best = (score: 0 as UInt64, index: 0)
        let chunkHash = Self.mix(object.prefix ^ Self.mix(offset))
        for (index, node) in nodes.enumerated() {
            let score = Self.mix(chunkHash ^ node.high ^ Self.mix(node.low))
            if score > best.score { best = (score, index) }
        }
        return best.index
    }

    /// Spreads a number over all 64 bits (the finalizer of SplitMix64).
    private static func mix(_ number: UInt64) -> UInt64 {
        var mixed = number &+ 0x9E37_79B9_7F4A_7C15
        mixed = (mixed ^ (mixed >> 30)) &* 0xBF58_476D_1CE4_E5B9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
        return mixed ^ (mixed >> 31)
    }
}
