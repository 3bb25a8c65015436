package import Alerting
package import ArgumentParser
package import ControlAPI
package import FeatureKit
package import Settings

/// Updates the system on the cards, one node after the other. `Updates` in the folder `Logic` makes all decisions.
package enum UpdatesFeature: Feature {
    package static let name = "updates"
    package static var settings: [SettingDefinition] { UpdateSettings.definitions }
    package static var conditions: [Condition.Code] { [.update, .updateSlots, .updateFeed, .updateAvailable] }
    package static var statusFields: [any AnyStatusField] { [StatusField.update] }
    package static var commands: [any ParsableCommand.Type] { [Update.self] }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "advice-rules.js": PackageResources.advice_rules_js,
            "bundle.js": PackageResources.bundle_js, "page.js": PackageResources.page_js,
            "state.js": PackageResources.state_js,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] {
        let bundles = BundleService(context)
        let updates = UpdateJob(context, bundles: bundles)
        return [bundles, UpdateFeedJob(context, bundles: bundles, updates: updates), updates]
    }

    package static func statusRow(of report: StatusReport) -> (label: String, text: String)? {
        report[.update].map { ("system", UpdateText.summary($0)) }
    }

    package static func outsideServers(in configuration: Configuration) -> [String] { [configuration.update.feedURL] }
}

extension StatusField<UpdateStatus> {
    /// The cards' systems and their update; nil if no member has slots.
    static let update = Self("update")
}

extension Condition.Code {
    static let update = Self(
        "update", .risk, .updates, "The update to version % has failed", recovery: "Updates need no more attention")
    static let updateSlots = Self(
        "update_slots", .risk, .updates, "% can't be updated", of: .node, traits: .local)
    static let updateFeed = Self(
        "update_feed", .risk, .updates, "Bramble can't get updates", of: .updateFeed, causes: [.offline],
        recovery: "Bramble gets updates again")
    static let updateAvailable = Self(
        "update_available", .advice, .updates, "Version % is available", traits: .notice)
}

extension ConditionDefinition.SubjectKind {
    /// There is at most one, with an empty ID.
    static let updateFeed = Self("update feed")
}
