internal import Releases
internal import Wire

/// What a node keeps on its disk of what it shares with the others.
struct KeptSite: Hashable, Sendable {
    /// The mark of the cluster's newest key.
    var keyMark: UInt64 = 0
    var lineage = Lineage()
    var served: Edition?
    var goal: PublishedRelease?
    var own: OwnSite?
    var folder: ReleaseID?
    var records = SharedRecords()

    private static let beginning = Array("bramble-shared 1\n".utf8)

    /// The file: its first line, what is kept, and a checksum of both.
    var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 4096)
        writer.append(Self.beginning)
        writer.integer(keyMark)
        writer.lineage(lineage)
        writer.optional(served) { $0.edition($1) }
        writer.optional(goal) { $0.published($1) }
        writer.optional(own) { $0.own($1) }
        writer.optional(folder) { $0.append($1.bytes) }
        writer.integer(UInt32(records.count))
        for record in records.all { writer.record(record) }
        writer.integer(Checksum64.of(writer.bytes))
        return writer.bytes
    }

    init() {}

    /// Nil for a file that is damaged: the other nodes have what was in it, and a lone one goes on with what it served last.
    init?(decoding file: [UInt8]) {
        guard file.count > Self.beginning.count + 8, file.starts(with: Self.beginning) else { return nil }
        var sum = ByteReader(file.suffix(8))
        guard (try? sum.integer(UInt64.self)) == Checksum64.of(file.dropLast(8)) else { return nil }
        var reader = ByteReader(file.dropLast(8).dropFirst(Self.beginning.count))
        do {
            try read(&reader)
        } catch {
            return nil
        }
    }

    private mutating func read(_ reader: inout ByteReader) throws(DecodeError) {
        keyMark = try reader.integer()
        lineage = try reader.lineage()
        served = try reader.optional { (reader) throws(DecodeError) in try reader.edition() }
        goal = try reader.optional { (reader) throws(DecodeError) in try reader.published() }
        own = try reader.optional { (reader) throws(DecodeError) in try reader.own() }
        folder = try reader.optional { (reader) throws(DecodeError) in try reader.releaseID() }
        for _ in 0..<(try reader.integer(UInt32.self)) { records.merge(try reader.record()) }
        try reader.end()
    }
}

/// How far the disk is with what this node keeps.
struct DiskState: Hashable, Sendable {
    /// What it was asked to keep last, under this number.
    var asked = KeptSite()
    var number: UInt32
    /// The last number that is known to be there.
    var stored: UInt32
    /// When to ask again, after the disk has refused.
    var retryAt: Instant?

    /// Numbers begin anywhere: what was asked for by a node that had another ID a moment ago means nothing.
    init(beginning number: UInt32) { (self.number, stored) = (number, number) }
}
