internal import ClusterState
internal import Releases
internal import Wire

/// The part of the replication state that a node saves to disk.
struct PersistedSiteState: Hashable, Sendable {
    /// The fingerprint of the cluster's newest key.
    var keyFingerprint: UInt64 = 0
    /// The cluster in which `records` originated.
    var lineage = Lineage.none
    /// The edition that this node serves; nil until the first publish.
    var served: Edition?
    /// The release to serve next. It remains the target after it is activated.
    var target: PublishedRelease?
    /// The unreplicated site that this node serves as long as nothing has been published.
    var localSite: LocalSite?
    /// The release that the site folder held when it was last read or published; the baseline for detecting edits.
    var folderRelease: ReleaseID?
    var records = SharedRecords()

    private static let fileHeader = Array("bramble-shared 1\n".utf8)
    /// Older versions reject trailing bytes, so the target's stamp is encoded as one more record. They would replicate
    /// it, so its value starts with the edition that it belongs to.
    private static let stampRecordName = "target-stamp"

    private var stampRecord: SharedRecord? {
        guard let target, let stamp = target.stamp else { return nil }
        var writer = ByteWriter()
        writer.writeEdition(target.edition)
        stamp.write(to: &writer)
        return SharedRecord(Self.stampRecordName, .init(count: 1, node: target.edition.publisher), writer.bytes)
    }

    /// The file contents: the header line, the state, and a checksum of both.
    var encoded: [UInt8] {
        var writer = ByteWriter(capacity: 4096)
        writer.writeBytes(Self.fileHeader)
        writer.writeInteger(keyFingerprint)
        writer.writeLineage(lineage)
        writer.writeOptional(served) { $0.writeEdition($1) }
        writer.writeOptional(target) { $0.writePublishedRelease($1) }
        writer.writeOptional(localSite) { $0.writeLocalSite($1) }
        writer.writeOptional(folderRelease) { $0.writeBytes($1.bytes) }
        let all = records.all + [stampRecord].compactMap { $0 }
        writer.writeInteger(UInt32(all.count))
        for record in all { writer.writeRecord(record) }
        writer.writeInteger(Checksum64.of(writer.bytes))
        return writer.bytes
    }

    init() {}

    /// Decodes the file contents; nil if they are corrupt.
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
        lineage = try reader.readLineage()
        served = try reader.readOptional { (reader) throws(DecodeError) in try reader.readEdition() }
        target = try reader.readOptional { (reader) throws(DecodeError) in try reader.readPublishedRelease() }
        localSite = try reader.readOptional { (reader) throws(DecodeError) in try reader.readLocalSite() }
        folderRelease = try reader.readOptional { (reader) throws(DecodeError) in try reader.readReleaseID() }
        for _ in 0..<(try reader.readInteger(UInt32.self)) {
            let record = try reader.readRecord()
            if record.name == Self.stampRecordName {
                var value = ByteReader(record.value ?? [])
                if (try? value.readEdition()) == target?.edition { target?.stamp = try? CausalStamp(from: &value) }
            } else {
                records.merge(record)
            }
        }
        try reader.expectEnd()
    }
}

/// Tracks which writes of the persisted state have reached the disk.
struct StateWriteTracker: Hashable, Sendable {
    /// The state of the latest write request, whose number is `requestedSequence`.
    var requested = PersistedSiteState()
    var requestedSequence: UInt32
    /// The sequence number of the latest write that is known to be on disk.
    var persistedSequence: UInt32
    /// When to retry after a failed write.
    var retryAt: Instant?
    /// Whether the latest write that has ended was a failure.
    private(set) var hasFailed = false
    /// The records' digests in the writes that haven't ended, by sequence number.
    private var pendingDigests: [UInt32: UInt64] = [:]
    private var storedDigest: UInt64 = 0
    private var isVolatile = false

    /// A disk that hangs ends no write.
    private static let maxPendingDigests: UInt32 = 256

    /// Starts at an arbitrary number, so that completions of writes made under a previous node ID are ignored.
    init(startingAt requestedSequence: UInt32) {
        (self.requestedSequence, persistedSequence) = (requestedSequence, requestedSequence)
    }

    var storage: RecordStorage { RecordStorage(digest: storedDigest, isFailing: retryAt != nil || isVolatile) }

    mutating func request(_ state: PersistedSiteState) {
        (requested, retryAt) = (state, nil)
        requestedSequence += 1
        pendingDigests[requestedSequence] = state.records.digest
        pendingDigests[requestedSequence &- Self.maxPendingDigests] = nil
    }

    mutating func complete(_ sequence: UInt32, isVolatile: Bool) {
        (persistedSequence, hasFailed, self.isVolatile) = (sequence, false, isVolatile)
        if !isVolatile, let digest = pendingDigests[sequence] { storedDigest = digest }
        pendingDigests = pendingDigests.filter { $0.key > sequence }
    }

    mutating func fail(retryingAt instant: Instant) { (retryAt, hasFailed, pendingDigests) = (instant, true, [:]) }
}
