internal import FeatureKit
internal import Releases
internal import Settings

/// The step of a restore that replaces the apps' databases, and the folders that follow them, with their dumps.
struct SharedDataRestore {
    let dumps: [SharedDataKind: [String: ObjectID]]
    let isWanted: Bool
    let isBlank: Bool

    /// What the preview says about it.
    var notes: [String] {
        guard !isWanted || !isBlank else { return [] }
        return SharedDataKind.allCases.compactMap { kind in
            guard let apps = dumps[kind]?.keys.sorted() else { return nil }
            let (subject, fate) = (
                "the \(kind) of \(HumanFormat.list(apps))", kind == .folder ? "kept for download" : "lost"
            )
            return isWanted
                ? "This replaces \(subject). What was written since the backup is \(fate)."
                : "The restore leaves \(subject) alone."
        }
    }

    /// A failure leaves that data as it was, and doesn't end the restore.
    func run(_ context: any FeatureContext, journal: inout RestoreJournal, reportStep: (String) -> Void) async {
        for kind in SharedDataKind.allCases where isWanted {
            guard let data = context.jobs.sharedData(kind) else { continue }
            for (app, dump) in (dumps[kind] ?? [:]).sorted(by: { $0.key < $1.key }) {
                reportStep("restoring the \(kind) of \(app)")
                if let problem = await data.restore(app, fromFile: context.sites.store.filePath(of: dump)) {
                    journal.notes.append(
                        "The \(kind) of \(app) isn't restored: \(problem). To try again, restore with --app-state.")
                } else {
                    journal.done.append("The \(kind) of \(app) is restored.")
                }
            }
        }
    }
}
