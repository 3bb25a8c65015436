package import Alerting
package import ArgumentParser
package import ControlAPI
package import FeatureKit
package import OperatorTools
package import Settings

/// Gives apps a PostgreSQL database, or a folder that follows them, which survives the loss of a node.
///
/// etcd has the majority, Patroni chooses the primary, and btrfs copies the folders. This feature sets them up and watches
/// them: `DataPlan` has the generation and its secrets, `Placement` chooses the nodes, `PrimaryForwarder` leads the apps
/// to the primary, and `FolderMachine` chooses a folder's owner. The scripts in `overlays/rootfs/usr/lib/bramble/data` run
/// the engines. Nothing else in Bramble depends on them.
package enum DataFeature: Feature {
    package static let name = "data"
    package static var conditions: [Condition.Code] {
        [
            .databaseDown, .databaseDegraded, .databaseLocal, .databaseKept, .databaseUnused, .databaseHome,
            .folderDown, .folderChoice, .folderDegraded, .folderFull, .folderLost, .folderKept, .folderUnused,
            .cardWear,
        ]
    }
    package static var statusFields: [any AnyStatusField] { [StatusField.data] }
    package static var commands: [any ParsableCommand.Type] { [DatabaseCommand.self, FolderCommand.self] }
    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "advice-rules.js": PackageResources.advice_rules_js,
            "engines.js": PackageResources.engines_js, "folder.js": PackageResources.folder_js,
            "page.js": PackageResources.page_js,
        ]
    }

    package static var settings: [SettingDefinition] {
        [
            SettingDefinition(
                "database.port", \.databasePort, .integer(0...65535), [.reloadable],
                help:
                    "the port at which your network reaches the apps' [databases](postgres.md#from-your-network). With 0, only the Pis do",
                comment:
                    "The port at which your network reaches the apps' databases, such as 5432. With 0, only the Pis do."
            ).onlyForRoot("This opens the databases to your network, so only root may change it.")
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] {
        let services = DataServices(context)
        return [
            DataJob(services), HomeClaimJob(context: context), DatabaseDumper(context: context, state: services.state),
            FolderDumper(services: services), EngineUploadJob(context),
            EngineFetchJob(context: context, state: services.state), DownloadJob(services),
        ]
    }

    package static func stopTimeout(in configuration: Configuration) -> Duration {
        // The other features stop after it.
        configuration.apps.contains { $0.folder != nil }
            ? DataJob.maxHandover.daemon + configuration.http.drainTimeout : .zero
    }

    package static func statusLines(of report: StatusReport, terminal: TerminalInfo) -> [String]? {
        report[.data].map { status in
            let tables = [
                DataTable(status: status, terminal: terminal).lines,
                FolderTable(folders: status.folders ?? [], terminal: terminal).lines,
            ]
            return Array(tables.filter { !$0.isEmpty }.joined(separator: [""]))
        }
    }
}

extension Configuration {
    /// `database.port`; 0 for none.
    var databasePort: UInt16 {
        get { self[feature: "database", default: 0] }
        set { self[feature: "database", default: 0] = newValue }
    }
}
