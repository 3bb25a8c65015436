public import Wire

/// The release of an app's program that a node runs, broadcast to coordinate rolling updates.
public struct ProgramReport: Hashable, Sendable {
    /// Where a node is in restarting a program that already runs.
    public enum Restart: UInt8, Hashable, Sendable {
        /// No restart is due.
        case idle
        /// The node waits for its turn.
        case waiting
        /// The program is out of service for a restart or a backup.
        case inProgress
        /// The program didn't become healthy with the new settings, and runs with the old ones.
        case failed
    }

    /// The name of the app.
    public var app: String
    /// The first bytes of the running release's ID.
    public var release: UInt64
    /// The first bytes of the ID of a release that failed to become healthy on the node; 0 for none.
    public var failedRelease: UInt64
    /// The state of the restart. Older versions don't send it.
    public var restart = Restart.idle
    /// The node's part of the ``RestartLock``. Older versions don't send it.
    public var claim: RestartLock.Claim?

    /// Creates a report. A `release` of 0 means that none is running.
    public init(app: String, release: UInt64, failedRelease: UInt64 = 0) {
        (self.app, self.release, self.failedRelease) = (app, release, failedRelease)
    }

    /// The maximum number of reports that a node can send. They fit into one datagram.
    public static let maxPerMessage = 16

    /// Encodes up to ``maxPerMessage`` reports. The message is the node's complete list of programs.
    public static func encodeMessage(of reports: [ProgramReport]) -> [UInt8] {
        let reports = reports.prefix(maxPerMessage)
        var writer = ByteWriter(capacity: 256)
        writer.writeInteger(UInt8(reports.count))
        for report in reports {
            writer.writeString(report.app)
            writer.writeInteger(report.release)
            writer.writeInteger(report.failedRelease)
        }
        for report in reports { writer.writeInteger(report.restart.rawValue) }
        for claim in reports.prefix(while: { $0.claim != nil }).compactMap(\.claim) {
            writer.writeInteger(claim.clock)
            writer.writeInteger(claim.ticket)
        }
        return writer.bytes
    }

    /// Decodes a message, ignoring trailing bytes that a newer version may add.
    public static func decode(_ bytes: ArraySlice<UInt8>) throws(DecodeError) -> [ProgramReport] {
        var reader = ByteReader(bytes)
        var reports: [ProgramReport] = []
        for _ in 0..<(try reader.readInteger(UInt8.self)) {
            let report = ProgramReport(
                app: try reader.readString(), release: try reader.readInteger(), failedRelease: try reader.readInteger()
            )
            guard report.app.utf8.count <= UpstreamReport.maxAppNameLength else { throw .badValue }
            reports.append(report)
        }
        for index in reports.indices {
            reports[index].restart = (try? reader.readInteger(UInt8.self)).flatMap(Restart.init) ?? .idle
        }
        for index in reports.indices {
            reports[index].claim = try? RestartLock.Claim(clock: reader.readInteger(), ticket: reader.readInteger())
        }
        return reports
    }
}
