package import ControlAPI
package import FeatureKit
package import Settings

/// Announces the cluster's `.local` name in the LAN.
package enum MDNSFeature: Feature {
    package static let name = "mdns"
    package static var statusFields: [any AnyStatusField] { [StatusField.mdns] }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] {
        [MDNSService(context.node.view.configuration, logger: context.logger)]
    }

    package static func statusRow(of report: StatusReport) -> (label: String, text: String)? {
        report[.mdns].map { ("name", $0.text) }
    }

    package static func networkFindings(in configuration: Configuration) -> [Finding] {
        MDNSCheck.finding(configuration).map { [$0] } ?? []
    }
}

extension StatusField<MDNSReport> {
    /// The cluster's name; nil if it has none.
    static let mdns = Self("mdns")
}
