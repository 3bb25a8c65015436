internal import Wire

/// The sealed message that distributes keys: the sender's whole key ring, including its records of dropped keys.
struct KeyMessage: Hashable, Sendable {
    let ring: KeyRing

    /// The wire format: kind, drop generation, key count, then generation and bytes per key; dropped count, then
    /// generation, hint and fingerprint per dropped key.
    var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 512)
        writer.writeInteger(MessageKind.keys)
        writer.writeInteger(ring.dropGeneration)
        writer.writeInteger(UInt8(ring.entries.count))
        for entry in ring.entries {
            writer.writeInteger(entry.generation)
            writer.writeBytes(entry.key.bytes)
        }
        writer.writeInteger(UInt8(ring.dropped.count))
        for key in ring.dropped {
            writer.writeInteger(key.generation)
            writer.writeInteger(key.hint)
            writer.writeInteger(key.fingerprintValue)
        }
        return writer.bytes
    }

    init(_ ring: KeyRing) { self.ring = ring }

    /// Decodes a message of kind `keys`. Trailing bytes from newer versions are ignored.
    init(decoding payload: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(payload.dropFirst())
        let dropGeneration = try reader.readInteger(UInt32.self)
        let entries = try reader.readKeyEntries()
        let dropped = try reader.readDroppedKeys()
        // Reject a ring that was never rotated: such keys come only from each node's own configuration file.
        guard let ring = KeyRing(entries, dropGeneration: dropGeneration, dropped: dropped), ring.isRotated,
            ring.entries.count == entries.count, ring.newest.generation >= dropGeneration
        else { throw .badValue }
        self.ring = ring
    }
}

extension ByteReader {
    fileprivate mutating func readKeyEntries() throws(DecodeError) -> [KeyRing.Entry] {
        let count = try readInteger(UInt8.self)
        guard (1...KeyRing.maxKeys).contains(Int(count)) else { throw .badValue }
        var entries: [KeyRing.Entry] = []
        for _ in 0..<count {
            let generation = try readInteger(UInt32.self)
            guard let key = ClusterKey(bytes: Array(try readBytes(ClusterKey.byteCount))),
                generation <= KeyRing.maxGeneration, !entries.contains(where: { $0.key == key })
            else { throw .badValue }
            entries.append(KeyRing.Entry(key, generation: generation))
        }
        return entries
    }

    fileprivate mutating func readDroppedKeys() throws(DecodeError) -> [KeyRing.DroppedKey] {
        let count = try readInteger(UInt8.self)
        guard count <= KeyRing.maxDroppedKeys else { throw .badValue }
        var dropped: [KeyRing.DroppedKey] = []
        for _ in 0..<count {
            let (generation, hint) = (try readInteger(UInt32.self), try readInteger(UInt32.self))
            guard generation <= KeyRing.maxGeneration else { throw .badValue }
            dropped.append(.init(hint: hint, fingerprintValue: try readInteger(UInt64.self), generation: generation))
        }
        return dropped
    }
}
