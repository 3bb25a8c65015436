package import Alerting
package import ArgumentParser
package import ControlAPI
internal import DNSFailover
package import FeatureKit
internal import Internet
package import Settings

/// Dynamic DNS, and DNS failover between homes.
///
/// `DNSWorker` runs the state machine of `DNSFailover`, and shares a `DNSReport` with all nodes. Certificates use the
/// provider too, so its clients are in `Outside`.
package enum DNSFeature: Feature {
    package static let name = "dns"
    package static var dependencies: [any Feature.Type] { [InternetFeature.self] }
    package static var settings: [SettingDefinition] { DNSSettings.definitions }
    package static var conditions: [Condition.Code] { [.dnsFailover, .dnsRecord] }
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

    package static func describe(_ configuration: Configuration, in ingress: inout Ingress) {
        let dns = configuration.dns
        (ingress.dnsNames, ingress.homeNames, ingress.preferredHomes) = (dns.names, dns.homeNames, dns.homes)
        (ingress.dnsProvider, ingress.dnsTTL, ingress.usesIPv4) = (dns.credentials, dns.ttl, dns.records != .ipv6)
    }

    package static func outsideServers(in configuration: Configuration) -> [String] {
        configuration.dns.serverURL.map { [$0] } ?? []
    }
}

extension StatusField<DNSReport> {
    /// Where the names in `[dns]` point; nil without a DNS provider.
    static let dns = Self("dns")
}
