package import ArgumentParser
package import FeatureKit
internal import Visitors

/// Moves the floating addresses to each node in turn, and measures a takeover.
///
/// `DrillRules` decides who gets a turn and judges it. `OutageMeter` measures the wait after a pulled plug.
package enum DrillFeature: Feature {
    package static let name = "drill"
    package static var dependencies: [any Feature.Type] { [VisitorsFeature.self] }
    package static var commands: [any ParsableCommand.Type] { [DrillCommand.self] }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "advice-rules.js": PackageResources.advice_rules_js,
            "drill.js": PackageResources.drill_js, "style.css": PackageResources.style_css,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] { [DrillJob(context)] }
}
