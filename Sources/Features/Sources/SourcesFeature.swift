package import Alerting
package import ArgumentParser
internal import Containers
package import ControlAPI
internal import Deploying
package import FeatureKit
package import OperatorTools
package import Settings

/// Follows git repositories and buckets, and publishes each change as a site, a draft or an app's program.
///
/// `SourceScheduler` in `Deploying`, the folder `Logic`, decides when to poll and to build. A `SourceWorker` executes
/// that with a `SourceProvider`.
///
/// `GitClient` runs no git itself. It sends a `GitRemote` with its credentials to `bramble-fetch.socket`, whose script
/// is `overlays/rootfs/usr/lib/bramble/fetch-source`, and parses the `FetchResponse`. For a build, it relays the
/// checkout to `bramble-build.socket`, which never sees a credential. Either way the result is a tar archive on a socket.
package enum SourcesFeature: Feature {
    package static let name = "sources"
    package static var dependencies: [any Feature.Type] { [ContainersFeature.self] }
    package static var settings: [SettingDefinition] { [SourceSettings.definition] }
    package static var conditions: [Condition.Code] { [.source] }
    package static var statusFields: [any AnyStatusField] { [StatusField.sources] }
    package static var commands: [any ParsableCommand.Type] { [SourceCommand.self] }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "advice-rules.js": PackageResources.advice_rules_js,
            "cards.js": PackageResources.cards_js, "dialogs.js": PackageResources.dialogs_js,
            "style.css": PackageResources.style_css,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] {
        [SourceJob(context), WebhookReceiver(context)]
    }

    package static func statusLines(of report: StatusReport, terminal: TerminalInfo) -> [String]? {
        report[.sources].map { SourceTable(sources: $0, terminal: terminal).lines }
    }

    package static func outsideServers(in configuration: Configuration) -> [String] {
        let repositories = configuration.sources.compactMap { GitAddress($0.repository) }
        return configuration.sources.filter(\.isBucket).map(\.bucket.server)
            + repositories.map { $0.description.contains("://") ? $0.description : "ssh://\($0.host)" }
    }

    package static func findings(in configuration: Configuration) -> [Finding] {
        SourceChecks.findings(configuration.sources)
    }
}

extension StatusField<[SourceStatus]> {
    /// The repositories and buckets that the cluster follows; nil if there are none.
    static let sources = Self("sources")
}

extension Condition.Code {
    static let source = Self(
        "source", .risk, .sources, "The source % can't be deployed", of: .source, causes: [.offline],
        recovery: "The source % works again")
}

extension ConditionDefinition.SubjectKind {
    static let source = Self("source")
}

extension Fix.Page {
    fileprivate static let sources = Self("sources", "Show the source", "source list")
}
