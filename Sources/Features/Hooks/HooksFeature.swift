package import Alerting
package import ControlAPI
package import FeatureKit
internal import OperatorTools
package import Settings

/// Runs the user's programs when this node's role for a floating address changes.
package enum HooksFeature: Feature {
    package static let name = "hooks"
    package static var settings: [SettingDefinition] { HookSettings.definitions }
    package static var conditions: [Condition.Code] { [.hookFailed] }
    package static var statusFields: [any AnyStatusField] { [StatusField.hooks] }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] {
        let configuration = context.node.view.configuration
        return [HookRunner(configuration.hooks, nodeName: configuration.node.name, logger: context.logger)]
    }

    /// One hook may be running, and the final one follows.
    package static func stopTimeout(in configuration: Configuration) -> Duration {
        (configuration.hooks.timeout + HookSettings.gracePeriod) * 2
    }

    package static func findings(in configuration: Configuration) -> [Finding] {
        ServiceUser.installed.withFilePermissions { HookChecks.findings(configuration.hooks) }
    }
}

extension StatusField<[HookStatus]> {
    /// One entry per configured hook; nil if there are none.
    static let hooks = Self("hooks")
}

extension Condition.Code {
    static let hookFailed = Self(
        "hook_failed", .risk, .settings, "A hook has failed on %", of: .node, fix: .logs, traits: .local)
}
