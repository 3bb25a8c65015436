public import Wire

/// Which release of an app's program a node runs: nodes change theirs one after the other.
public struct ProgramReport: Hashable, Sendable {
    /// The name of the app.
    public var app: String
    /// The first bytes of the release's ID.
    public var release: UInt64
    /// The same of a release that didn't get well there; 0 for none.
    public var failedRelease: UInt64

    /// The node runs this release; 0 for none.
    public init(app: String, release: UInt64, failedRelease: UInt64 = 0) {
        (self.app, self.release, self.failedRelease) = (app, release, failedRelease)
    }

    /// So many fit into one datagram, and there are no more.
    public static let maxPerMessage = 16

    /// The message with these reports. It says also that there is no other.
    public static func encodeMessage(of reports: [ProgramReport]) -> [UInt8] {
        let reports = reports.prefix(maxPerMessage)
        var writer = ByteWriter(capacity: 256)
        writer.writeInteger(UInt8(reports.count))
        for report in reports {
            writer.writeString(report.app)
            writer.writeInteger(report.release)
            writer.writeInteger(report.failedRelease)
        }
        return writer.bytes
    }

    /// Reads a message. What a later version adds at its end is passed over.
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
        return reports
    }
}
