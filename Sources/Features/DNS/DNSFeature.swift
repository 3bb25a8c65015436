package import ArgumentParser
package import ControlAPI
package import FeatureKit
internal import Internet

/// Dynamic DNS, and DNS failover between homes.
///
/// `DNSWorker` runs the state machine of `DNSFailover`, and shares a `DNSReport` with all nodes. Certificates use the
/// provider too, so `[dns]` is in `Settings`, and the providers' clients are in `Outside`.
package enum DNSFeature: Feature {
    package static let name = "dns"
    package static var dependencies: [any Feature.Type] { [InternetFeature.self] }
    package static var statusFields: [any AnyStatusField] { [StatusField.dns] }
    package static var commands: [any ParsableCommand.Type] { [DNSCommand.self] }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "advice-rules.js": PackageResources.advice_rules_js,
            "settings.js": PackageResources.settings_js,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] { [DNSJob(context)] }

    package static func statusRow(of report: StatusReport) -> (label: String, text: String)? {
        report[.dns]?.summary.map { ("dns", $0) }
    }
}

extension StatusField<DNSReport> {
    /// Where the names in `[dns]` point; nil without a DNS provider.
    static let dns = Self("dns")
}
