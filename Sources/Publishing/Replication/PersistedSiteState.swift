internal import Releases
internal import Wire

/// What a node keeps on its disk of what it shares with the others.
struct PersistedSiteState: Hashable, Sendable {
    /// The mark of the cluster's newest key.
    var keyFingerprint: UInt64 = 0
    var lineage = Lineage()
    var served: Edition?
    var target: PublishedRelease?
    var localSite: LocalSite?
    var folderRelease: ReleaseID?
    var records = SharedRecords()

    private static let fileHeader = Array("bramble-shared 1\n".utf8)

    /// The file: its first line, what is kept, and a checksum of both.
    var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 4096)
        writer.writeBytes(Self.fileHeader)
        writer.writeInteger(keyFingerprint)
        writer.lineage(lineage)
        writer.optional(served) { $0.edition($1) }
        writer.optional(target) { $0.publishedRelease($1) }
        writer.optional(localSite) { $0.localSite($1) }
        writer.optional(folderRelease) { $0.writeBytes($1.bytes) }
        writer.writeInteger(UInt32(records.count))
        for record in records.all { writer.record(record) }
        writer.writeInteger(Checksum64.of(writer.bytes))
        return writer.bytes
    }

    init() {}

    /// Nil for a file that is damaged: the other nodes have what was in it, and a lone one goes on with what it served last.
    init?(decoding file: [UInt8]) {
        guard file.count > Self.fileHeader.count + 8, file.starts(with: Self.fileHeader) else { return nil }
        var sum = ByteReader(file.suffix(8))
        guard (try? sum.readInteger(UInt64.self)) == Checksum64.of(file.dropLast(8)) else { return nil }
        var reader = ByteReader(file.dropLast(8).dropFirst(Self.fileHeader.count))
        do {
            try read(&reader)
        } catch {
            return nil
        }
    }

    private mutating func read(_ reader: inout ByteReader) throws(DecodeError) {
        keyFingerprint = try reader.readInteger()
        lineage = try reader.lineage()
        served = try reader.optional { (reader) throws(DecodeError) in try reader.edition() }
        target = try reader.optional { (reader) throws(DecodeError) in try reader.publishedRelease() }
        localSite = try reader.optional { (reader) throws(DecodeError) in try reader.localSite() }
        folderRelease = try reader.optional { (reader) throws(DecodeError) in try reader.releaseID() }
        for _ in 0..<(try reader.readInteger(UInt32.self)) { records.merge(try reader.record()) }
        try reader.expectEnd()
    }
}

/// How far the disk is with what this node keeps.
struct PersistenceState: Hashable, Sendable {
    /// What it was asked to keep last, under this number.
    var requested = PersistedSiteState()
    var requestedSequence: UInt32
    /// The last number that is known to be there.
    var persistedSequence: UInt32
    /// When to ask again, after the disk has refused.
    var retryAt: Instant?

    /// Numbers begin anywhere: what was asked for by a node that had another ID a moment ago means nothing.
    init(startingAt requestedSequence: UInt32) {
        (self.requestedSequence, persistedSequence) = (requestedSequence, requestedSequence)
    }
}
