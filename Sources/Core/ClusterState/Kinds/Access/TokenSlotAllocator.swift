internal import Wire

/// Chooses the slots of a node's new tokens. Of two concurrent tokens in one slot, one would be revoked.
///
/// Each node has a range of its own. But a copy of its card has the same range, and may have filled any slot that is
/// cleared here. So only the process that has filled a slot reuses it, and other slots follow from the token's digest.
struct TokenSlotAllocator: Sendable {
    /// From this many cleared slots on, those of earlier processes are reused too. Each is a tombstone in all homes.
    static let maxClearedCount = 200

    /// The slots that this process has filled. They must not be persisted.
    private var allocated: Set<TokenSlot> = []

    mutating func allocate(for token: UploadToken, node: NodeID, home: UInt64?, in records: SharedRecords) -> TokenSlot
    {
        var owner = ByteWriter()
        for part in [home ?? 0, node.high, node.low] { owner.writeInteger(part) }
        let range = (Checksum64.of(owner.bytes) | 1 << 63) >> 32
        let cleared = records.tokenSlots.filter { $0.token == nil }.map(\.slot)
        let own = cleared.filter { $0.group == token.group && $0.number >> 32 == range }.sorted {
            $0.number < $1.number
        }
        if let slot = own.first(where: allocated.contains) { return slot }
        // 31 bits leave room for linear probing.
        let hash = Checksum64.of(token.digest) >> 33
        var slot = TokenSlot(token.group, range << 32 | hash)
        while records.version(of: slot.key.name) != nil { slot = TokenSlot(token.group, slot.number + 1) }
        if cleared.count >= Self.maxClearedCount, !own.isEmpty { slot = own[Int(hash) % own.count] }
        allocated.insert(slot)
        return slot
    }
}
