package import Alerting
package import ArgumentParser
package import ControlAPI
package import FeatureKit
package import Settings

/// Makes encrypted backups of the cluster, on request and every night, and restores them.
///
/// `Backups`, the folder `Logic`, has the format and the retention. `BackupCreator` writes a backup with the apps'
/// state of all nodes. For `[backup]`, the worker schedules one, and the node with the stick or the folder writes,
/// verifies and prunes.
///
/// `RestoreStage` streams a backup (`BackupStager`) or the tar of a data folder (`DataFolderStager`) into the store as
/// pinned objects, and keeps a `SavedCluster`. `RestorePlan` compares that with the cluster, and `RestoreExecutor`
/// writes one change of the settings, then the credentials, the sites, apps' state and the programs.
///
/// - What would disturb another cluster is a `HeldSettings` value in a hidden setting. It isn't in force, so no service
///   needs to know about trials. The exception is `[https] names`: the certificate is served, and its renewal pauses.
/// - `SavedLinks` gives each shared register a receipt with its stamp from the backup, so the other homes see a home
///   that was off.
/// - Apps' state is a release of a pseudo host, with a `RestoredState` record for each former node. `AppStateInstaller`
///   claims and installs it on each node. The last installation removes the release.
package enum BackupsFeature: Feature {
    package static let name = "backups"
    package static var settings: [SettingDefinition] { BackupSettings.definitions }
    package static var commands: [any ParsableCommand.Type] { [BackupCommand.self, RestoreCommand.self] }

    package static var conditions: [Condition.Code] {
        [.backup, .backupKey, .appStateLost, .restoreFailed, .appStateUnsaved, .backupInconsistent, .restoreWaiting]
    }

    package static var statusFields: [any AnyStatusField] {
        [StatusField.backup, StatusField.restore, StatusField.cardWarnings]
    }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "advice-rules.js": PackageResources.advice_rules_js,
            "download.js": PackageResources.download_js, "key.js": PackageResources.key_js,
            "page.js": PackageResources.page_js, "places.js": PackageResources.places_js,
            "preview.js": PackageResources.preview_js, "restore.js": PackageResources.restore_js,
            "staging.js": PackageResources.staging_js, "waiting.js": PackageResources.waiting_js,
            "style.css": PackageResources.style_css,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] {
        let recorder = CardStateRecorder(context)
        let (creator, restore) = (BackupCreator(context, recorder: recorder), RestoreJob(context, recorder: recorder))
        return [
            BackupJob(context, creator: creator), CardStateJob(context: context, recorder: recorder), restore,
            NightlyJob(context, creator: creator, stage: restore.stage),
        ]
    }

    package static func statusRow(of report: StatusReport) -> (label: String, text: String)? {
        report[.backup].map { ("backup", NightlyText.summary($0)) }
    }

    package static func outsideServers(in configuration: Configuration) -> [String] {
        configuration.backup.destination == .bucket ? [configuration.backup.bucket.server] : []
    }

    package static func findings(in configuration: Configuration) -> [Finding] {
        BackupCheck.findings(configuration.backup)
    }
}

extension StatusField<NightlyStatus> {
    /// The nightly backup; nil if there is none.
    static let backup = Self("backup")
}

extension StatusField<RestoreStatus> {
    /// What is left to do after a restore; nil if nothing is.
    static let restore = Self("restore")
}

extension StatusField<[String: String]> {
    /// What a new card would erase, in full sentences, by node ID; nil if no app has state.
    static let cardWarnings = Self("card_warnings")
}

extension StatusReport {
    /// The names of the settings that wait for `bramble restore confirm`.
    package var heldAfterRestore: [String] { self[.restore]?.waiting ?? [] }
}

extension Condition.Code {
    static let backup = Self(
        "backup", .risk, .backups, "The nightly backup has failed", of: .backup, delay: 10, causes: [.offline],
        recovery: "The nightly backup works again")
    static let backupKey = Self(
        "backup_key", .risk, .backups, "Save the recovery key", of: .backup, fix: .saveKey, delay: 20, traits: .noLight,
        causes: [.backup])
    static let appStateLost = Self("app_state_lost", .risk, .restore, "The apps' state of % is missing")
    static let restoreFailed = Self("restore_failed", .risk, .restore, "The apps' data isn't restored")
    static let appStateUnsaved = Self(
        "app_state_unsaved", .advice, .backups, "Your apps' state has no nightly backup")
    static let backupInconsistent = Self(
        "backup_inconsistent", .advice, .backups, "An app's backup may be inconsistent", of: .backup, traits: .notice)
    static let restoreWaiting = Self("restore_waiting", .advice, .restore, "A restore isn't finished")
}

extension ConditionDefinition.SubjectKind {
    /// There is at most one, with an empty ID.
    static let backup = Self("backup")
}
