package import Alerting
package import ArgumentParser
internal import AppData
internal import Containers
package import ControlAPI
package import FeatureKit
package import OperatorTools
package import Settings
package import Wire

/// Checks the owner's apps and TCP services, and runs the same program of each app on all nodes.
///
/// The reverse proxy, the settings `[[app]]` and `[[service]]`, and `AppStatus` belong to the core.
package enum AppsFeature: Feature {
    package static let name = "apps"
    package static var dependencies: [any Feature.Type] { [ContainersFeature.self, DataFeature.self] }
    package static var conditions: [Condition.Code] { [.appDegraded, .appRejected, .appStopped] }
    package static var commands: [any ParsableCommand.Type] { [AppCommand.self] }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "advice-rules.js": PackageResources.advice_rules_js,
            "app.js": PackageResources.app_js, "page.js": PackageResources.page_js,
            "statistics.js": PackageResources.statistics_js,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] {
        let monitor = AppHealthMonitor(context)
        let deployer = ProgramDeployer(context, healthMonitor: monitor)
        let job = AppJob(
            context: context, monitor: monitor, services: ServiceHealthMonitor(context), deployer: deployer)
        return [job, deployer, StateDeletionJob(context)]
    }

    package static func statusLines(of report: StatusReport, terminal: TerminalInfo) -> [String]? {
        report.apps.map { AppStatusTable(apps: $0, terminal: terminal).lines }
    }

    package static func serverFindings(in configuration: Configuration, leasedAddress: IPAddress?) -> [Finding] {
        AppChecks.findings(configuration, leasedAddress: leasedAddress)
            + ServiceChecks.findings(configuration, leasedAddress: leasedAddress)
    }
}

/// `appDown` and `appMissing` are in the core's catalog, because they are causes of other features' conditions.
extension Condition.Code {
    static let appDegraded = Self(
        "app_degraded", .risk, .apps, "The app % fails on some nodes", of: .app, delay: 10, traits: .noLight,
        ownCauses: [.appDown], recovery: "The app % no longer fails on any node")
    static let appRejected = Self(
        "app_rejected", .risk, .apps, "A change of the app % has failed", of: .app, ownCauses: [.appDown])
    static let appStopped = Self(
        "app_stopped", .advice, .apps, "An app has stopped on %", of: .node, traits: [.local, .light],
        causes: [.appDown, .appDegraded])
}
