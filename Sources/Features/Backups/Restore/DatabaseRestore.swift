internal import FeatureKit
internal import Releases
internal import Settings

/// The step of a restore that replaces the apps' databases with their dumps.
struct DatabaseRestore {
    let dumps: [String: ObjectID]
    let isWanted: Bool
    let isBlank: Bool

    private var apps: [String] { dumps.keys.sorted() }

    /// What the preview says about it.
    var notes: [String] {
        guard !dumps.isEmpty, !isWanted || !isBlank else { return [] }
        let subject = "the database of \(HumanFormat.list(apps))"
        return [
            isWanted
                ? "This replaces \(subject). What was written since the backup is lost."
                : "The restore leaves \(subject) alone."
        ]
    }

    /// A failure leaves that database as it was, and doesn't end the restore.
    func run(_ context: any FeatureContext, journal: inout RestoreJournal, reportStep: (String) -> Void) async {
        guard isWanted, let databases = context.jobs.first((any DatabaseAccess).self) else { return }
        for (app, dump) in dumps.sorted(by: { $0.key < $1.key }) {
            reportStep("restoring the database of \(app)")
            if let problem = await databases.restoreDatabase(of: app, fromFile: context.sites.store.filePath(of: dump))
            {
                journal.notes.append(
                    "The database of \(app) isn't restored: \(problem). To try again, restore with --app-state.")
            } else {
                journal.done.append("The database of \(app) is restored.")
            }
        }
    }
}
