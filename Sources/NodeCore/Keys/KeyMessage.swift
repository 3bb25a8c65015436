internal import Wire

/// What hands keys from one member to another: the sender's whole ring, sealed like everything else. It holds what the
/// receiver is to have, and what marks the keys that nobody is to have again.
struct KeyMessage: Hashable, Sendable {
    let ring: KeyRing

    /// The message: kind, floor, count, and each key behind its generation; then count, and what is remembered of each
    /// dropped key: generation, hint, fingerprint.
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

    /// Reads a message whose kind is known to be `keys`. Bytes at its end are a newer version's.
    init(decoding payload: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(payload.dropFirst())
        let dropGeneration = try reader.readInteger(UInt32.self)
        let entries = try reader.keyEntries()
        let dropped = try reader.droppedKeys()
        // Keys that nobody rotated are the business of each node's own file.
        guard let ring = KeyRing(entries, dropGeneration: dropGeneration, dropped: dropped), ring.isRotated,
            ring.entries.count == entries.count, ring.newest.generation >= dropGeneration
        else { throw .badValue }
        self.ring = ring
    }
}

extension ByteReader {
    fileprivate mutating func keyEntries() throws(DecodeError) -> [KeyRing.Entry] {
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

    fileprivate mutating func droppedKeys() throws(DecodeError) -> [KeyRing.DroppedKey] {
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
