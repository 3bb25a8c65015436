internal import Backups
internal import ControlAPI
internal import FeatureKit
internal import Publishing
internal import Settings

/// A backup that was written completely.
struct CreatedBackup: Sendable {
    /// What it has. Reading the file back gives an equal value.
    let summary: BackupSummary
    /// The key that opens it. The cluster's may have been replaced since.
    let key: RecoveryKey
    let isKeySaved: Bool
    /// The size of the encrypted file.
    let bytes: UInt64
    /// The sentences in `summary.missing` that are about earlier releases and drafts.
    let missingReleases: [String]

    /// The max number of sentences in each list of a report, which must fit into one line on a socket.
    private static let maxSentences = 20

    /// The result for a command or the dashboard.
    var report: CreatedBackupReport {
        let index = summary.index
        var report = CreatedBackupReport(bytes: bytes, keyFingerprint: key.fingerprint)
        report.programs = index.sites.count { $0.hostName.flatMap(AppSite.app(of:)) != nil }
        report.sites = index.sites.count - report.programs
        (report.releases, report.stateFolders) = (index.releaseIDs.count, summary.completeStates.count)
        (report.optedOut, report.missing) = (index.optedOut, Self.shorten(summary.missing))
        report.warnings = Self.shorten(summary.warnings)
        if !isKeySaved {
            report.warnings.append(
                "Without the recovery key, nobody can open this backup. Save the key somewhere else, and confirm that "
                    + "with `sudo bramble backup key --saved`.")
        }
        return report
    }

    /// The apps' state that it lacks, a sentence for each.
    var missingStates: [String] { Self.shorten(summary.missing.filter { !missingReleases.contains($0) }) }

    /// Adds an event, because whoever has the file and the key has all secrets.
    func record(_ way: String, in events: any EventSink) {
        let lack = summary.missing.first.map { " \($0)" } ?? ""
        events.record(
            .backup, "A backup of \(HumanFormat.size(bytes)) was \(way).\(lack)", level: lack.isEmpty ? .info : .warning
        )
    }

    private static func shorten(_ sentences: [String]) -> [String] {
        guard sentences.count > maxSentences else { return sentences }
        return sentences.prefix(maxSentences) + ["There are \(sentences.count - maxSentences) more."]
    }
}
