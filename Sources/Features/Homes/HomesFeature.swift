package import Alerting
package import ArgumentParser
package import ControlAPI
package import FeatureKit
internal import Internet
package import OperatorTools

/// Links this cluster with clusters in other places, which then have the same sites and shared settings.
///
/// `Homes` has the logic, and `HomeLink` the transport. The rest of the program uses `HomeAccess` and `HomeMessaging`.
package enum HomesFeature: Feature {
    package static let name = "homes"
    package static var dependencies: [any Feature.Type] { [InternetFeature.self] }
    package static var conditions: [Condition.Code] { [.homeSync, .homeAddress, .homeDuplicate] }
    package static var statusFields: [any AnyStatusField] { [StatusField.homes] }
    package static var commands: [any ParsableCommand.Type] { [HomeCommand.self] }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "advice-rules.js": PackageResources.advice_rules_js,
            "guide.js": PackageResources.guide_js, "settings.js": PackageResources.settings_js,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] {
        let (working, upstreams, sync) = (WorkingHomeJob(context), UpstreamJob(context), SyncJob(context))
        return [LinkJob(LinkContext(context, users: [working, upstreams, sync])), working, upstreams, sync]
    }

    package static func statusLines(of report: StatusReport, terminal: TerminalInfo) -> [String]? {
        report[.homes].map { HomeTable(report: HomesReport(homes: $0), terminal: terminal).lines }
    }
}

extension StatusField<[HomeStatus]> {
    /// The linked homes, this one included; nil until a command has named this home.
    static let homes = Self("homes")
}

extension Condition.Code {
    static let homeSync = Self(
        "home_sync", .risk, .homes, "The homes don't have the same sites", traits: .confidential, causes: [.offline])
    static let homeAddress = Self(
        "home_address", .advice, .homes, "The link to \"%\" needs a new address", traits: .notice)
    static let homeDuplicate = Self(
        "home_duplicate", .advice, .homes, "Two homes have joined as \"%\"", traits: .notice)
}
