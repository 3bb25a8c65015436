public import ClusterState
public import Releases
public import Wire

/// The releases that the worker is fetching from other homes, as a shared record. Short downloads aren't listed.
///
/// The other nodes copy what has arrived of them, and no node collects it as garbage. So a new or restarted worker
/// resumes the downloads.
public struct RunningDownloads: RecordValue {
    /// The first word of the record's name.
    public static let kind = "home-downloads"
    /// The value fits into one record.
    public static let isMultipart = false
    /// The key of the only record.
    public static let key = RecordKey<RunningDownloads>("all")

    /// The releases, sorted.
    public let releases: [ReleaseID]

    /// Two downloads from each other home fit.
    private static let maxCount = 16

    /// Creates the record with the lowest of these IDs.
    public init(_ releases: Set<ReleaseID>) { self.releases = Array(releases.sorted().prefix(Self.maxCount)) }

    /// Decodes the record.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        var releases = Set<ReleaseID>()
        for _ in 0..<(try reader.readInteger(UInt8.self)) { releases.insert(try reader.readReleaseID()) }
        self.init(releases)
    }

    /// Encodes the record.
    public func write(to writer: inout ByteWriter) {
        writer.writeInteger(UInt8(releases.count))
        for release in releases { writer.writeBytes(release.bytes) }
    }
}
