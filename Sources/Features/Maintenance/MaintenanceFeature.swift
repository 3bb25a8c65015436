package import ArgumentParser
package import FeatureKit

/// Shows the nodes' logs, makes the support file, reads the button, and restarts or switches off a machine.
///
/// What needs root goes through `SystemHelper` to `/usr/lib/bramble/helper`.
package enum MaintenanceFeature: Feature {
    package static let name = "maintenance"
    package static var commands: [any ParsableCommand.Type] { [Logs.self, Support.self, Reboot.self, Poweroff.self] }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "viewer.js": PackageResources.viewer_js,
            "style.css": PackageResources.style_css,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] {
        let power = PowerCommand(context)
        return [MaintenanceJob(context: context, power: power), ButtonJob(context: context, power: power)]
    }
}
