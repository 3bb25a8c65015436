package import Alerting
package import ArgumentParser
package import ControlAPI
package import FeatureKit
package import Settings

/// Tells the owner about conditions, through services such as ntfy, and pings a heartbeat URL while all is well.
package enum AlertsFeature: Feature {
    package static let name = "alerts"
    package static var settings: [SettingDefinition] { AlertSettings.definitions }
    package static var conditions: [Condition.Code] { [.alertDelivery, .heartbeat] }
    package static var statusFields: [any AnyStatusField] { [StatusField.alerts] }
    package static var commands: [any ParsableCommand.Type] { [AlertCommand.self] }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "advice-rules.js": PackageResources.advice_rules_js,
            "settings.js": PackageResources.settings_js,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] { [AlertJob(context)] }

    package static func outsideServers(in configuration: Configuration) -> [String] {
        configuration.alerts.targets.map(\.serverURL) + [configuration.alerts.heartbeat]
    }
}

extension StatusField<[AlertTargetStatus]> {
    /// The services that get alerts, and the heartbeat; nil if there are none.
    static let alerts = Self("alerts")
}

extension Condition.Code {
    static let alertDelivery = Self(
        "alert_delivery", .risk, .alerts, "Alerts to % don't arrive", of: .alertTarget, delay: 20,
        causes: [.offline, .isolated])
    static let heartbeat = Self(
        "heartbeat", .risk, .alerts, "The heartbeat doesn't arrive", delay: 20, causes: [.offline, .isolated])
}

extension ConditionDefinition.SubjectKind {
    static let alertTarget = Self("alert")
}

extension Fix.Page {
    fileprivate static let alerts = Self("alerts", "Show the alerts", "alert list")
}
