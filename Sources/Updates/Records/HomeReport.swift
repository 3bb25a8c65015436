public import Wire

/// What a home tells the linked homes about its updates.
public struct HomeReport: Hashable, Sendable {
    /// The maximum number of blocks, which keeps a report below 4 KB.
    static let maxBlockCount = 8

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

    /// Creates the report of a home that has never updated.
    public init() {}

    /// Decodes a report. Trailing bytes come from a newer version and are ignored.
    public init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        activity = try reader.readCase()
        blocked = try reader.readList(limit: Self.maxBlockCount, BlockedVersion.init(from:))
        finished = try reader.readOptional(UpdateBundle.init(from:))
        installing = try reader.readVersion()
    }

    /// The bytes to pass to the other homes.
    public var encoded: [UInt8] {
        var writer = ByteWriter()
        writer.writeInteger(activity.rawValue)
        writer.writeList(blocked) { $1.write(to: &$0) }
        writer.writeOptional(finished) { $1.write(to: &$0) }
        writer.writeVersion(installing)
        return writer.bytes
    }
}

/// The reports of this home and of the linked ones.
public struct HomeReports: Sendable {
    /// Another home that has sent a report.
    public struct Other: Sendable {
        let id: UInt64
        let name: String
        let report: HomeReport
        let isReachable: Bool

        /// Describes a home by the value of its ID, its name, its last report, and whether a link to it is up.
        ///
        /// A home that only follows takes turns with this one, but can neither block nor start an update here.
        public init(id: UInt64, name: String, report: HomeReport, isReachable: Bool, followsOnly: Bool = false) {
            var report = report
            if followsOnly { (report.blocked, report.finished, report.installing) = ([], nil, nil) }
            (self.id, self.name, self.report, self.isReachable) = (id, name, report, isReachable)
        }
    }

    let id: UInt64
    let own: HomeReport
    let others: [Other]

    /// Creates the list.
    /// - Parameters:
    ///   - id: The value of this home's ID. Of two homes that ask at once, the lower one goes first.
    ///   - own: The last ``RolloutActions/homeReport`` of any node of this home.
    ///   - others: The other homes, without those that have never sent a report.
    public init(id: UInt64, own: HomeReport?, others: [Other]) {
        (self.id, self.own, self.others) = (id, own ?? HomeReport(), others.sorted { $0.id < $1.id })
    }

    /// The homes that this one has to wait for. One that has asked and is unreachable may be restarting already.
    var ahead: [Other] {
        others.filter { other in
            switch (other.report.activity, own.activity) {
            case (.idle, _), (.requesting, .running): false
            case (.running, .running): other.id < id
            case (.running, _): true
            case (.requesting, _): other.id < id || !other.isReachable
            }
        }
    }
}
