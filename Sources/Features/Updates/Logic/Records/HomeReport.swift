public import Wire

/// What a home tells the linked homes about its updates.
public struct HomeReport: Hashable, Sendable {
    /// The maximum number of blocks, which keeps a report below 4 KB.
    static let maxBlockCount = 8
    /// The maximum number of third homes in a report.
    static let maxRelayedCount = 7

    enum Activity: UInt8 {
        case idle
        /// A node is ready, and the home waits for the others.
        case requesting
        case running
    }

    var activity = Activity.idle
    /// The newest versions that have failed or were rolled back in that home.
    var blocked: [BlockedVersion] = []
    /// The bundle of an update that has finished in that home. The other homes then install it, too.
    var finished: UpdateBundle?
    /// The version that the home is installing while it is `running`.
    var installing: SystemVersion?
    /// The last reports of third homes, for a recipient that has no link to them.
    var relayed: [RelayedReport] = []

    /// Creates the report of a home that has never updated.
    public init() {}

    /// Decodes a report. Trailing bytes come from a newer version and are ignored.
    public init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        activity = try reader.readCase()
        blocked = try reader.readList(limit: Self.maxBlockCount, BlockedVersion.init(from:))
        finished = try reader.readOptional(UpdateBundle.init(from:))
        installing = try reader.readVersion()
        // An older version's report ends here.
        guard reader.readableBytes > 0 else { return }
        relayed = try reader.readList(limit: Self.maxRelayedCount, RelayedReport.init(from:))
    }

    /// The bytes to pass to the other homes.
    public var encoded: [UInt8] {
        var writer = ByteWriter()
        writer.writeInteger(activity.rawValue)
        writer.writeList(blocked) { $1.write(to: &$0) }
        writer.writeOptional(finished) { $1.write(to: &$0) }
        writer.writeVersion(installing)
        writer.writeList(relayed) { $1.write(to: &$0) }
        return writer.bytes
    }
}
