package import Alerting
package import ArgumentParser
internal import BackupRestore
package import ControlAPI
internal import DeploySources
package import FeatureKit
package import OperatorTools
package import Settings

/// Keeps copies of sites in S3 buckets.
///
/// A mirror stores no list of its objects. It writes each with a `MirrorMark` as metadata, and reads the mark back
/// before it deletes the object. `MirrorInventory` caches the marks in memory, and drops each one that a listing
/// contradicts. `MirrorPlan` orders the deletes and uploads, and `MirrorSchedule` the retries. `SiteExport` in
/// `WebServer` decides which files are public.
package enum MirrorsFeature: Feature {
    package static let name = "mirrors"
    package static var dependencies: [any Feature.Type] { [BackupsFeature.self, SourcesFeature.self] }
    package static var settings: [SettingDefinition] { [MirrorSettings.definition] }
    package static var conditions: [Condition.Code] { [.mirror, .mirrorExposed] }
    package static var statusFields: [any AnyStatusField] { [StatusField.mirrors] }
    package static var commands: [any ParsableCommand.Type] { [MirrorCommand.self] }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "advice-rules.js": PackageResources.advice_rules_js,
            "cards.js": PackageResources.cards_js, "settings.js": PackageResources.settings_js,
            "style.css": PackageResources.style_css,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] { [MirrorJob(context)] }

    package static func statusLines(of report: StatusReport, terminal: TerminalInfo) -> [String]? {
        report[.mirrors].map { MirrorTable(mirrors: $0, terminal: terminal).lines }
    }

    package static func outsideServers(in configuration: Configuration) -> [String] {
        configuration.mirrors.map(\.bucket.server)
    }
}

extension StatusField<[MirrorStatus]> {
    /// The mirrors; nil if there are none.
    static let mirrors = Self("mirrors")
}

extension Condition.Code {
    static let mirror = Self(
        "mirror", .risk, .mirrors, "The mirror % is out of date", of: .mirror, delay: 2, causes: [.offline],
        recovery: "The mirror % is up to date again")
    static let mirrorExposed = Self("mirror_exposed", .risk, .mirrors, "The mirror % shows private pages", of: .mirror)
}

extension ConditionDefinition.SubjectKind {
    static let mirror = Self("mirror")
}

extension Fix.Page {
    fileprivate static let mirrors = Self("mirrors", "Show the mirror", "mirror list")
}
