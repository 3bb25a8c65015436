internal import Wire

/// The part of a home's report that a second home passes on to a third. It's enough to take turns, and to stop a
/// version that has failed.
struct RelayedReport: Hashable, Sendable {
    /// The value of the reporting home's ID.
    let id: UInt64
    /// Whether the relay has a link to that home.
    let isReachable: Bool
    private let activity: HomeReport.Activity
    private let installing: SystemVersion?
    /// The newest blocked version.
    private let blocked: SystemVersion?

    init(_ home: HomeReports.Other) {
        (id, isReachable) = (home.id, home.isReachable)
        (activity, installing) = (home.report.activity, home.report.installing)
        blocked = home.report.blocked.map(\.version).max()
    }

    init(from reader: inout ByteReader) throws(DecodeError) {
        id = try reader.readInteger()
        isReachable = try reader.readFlag()
        activity = try reader.readCase()
        installing = try reader.readVersion()
        blocked = try reader.readVersion()
    }

    func write(to writer: inout ByteWriter) {
        writer.writeInteger(id)
        writer.writeFlag(isReachable)
        writer.writeInteger(activity.rawValue)
        writer.writeVersion(installing)
        writer.writeVersion(blocked)
    }

    var report: HomeReport {
        var report = HomeReport()
        (report.activity, report.installing) = (activity, installing)
        if let blocked {
            let reason = "It is blocked there. `bramble update status` in that home says why."
            report.blocked = [BlockedVersion(blocked, cause: .failed, reason: reason)]
        }
        return report
    }
}
