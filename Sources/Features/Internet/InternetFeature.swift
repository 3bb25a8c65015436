package import Alerting
internal import ArgumentParser
package import ControlAPI
package import FeatureKit
internal import Glibc
internal import HomeRecords
package import OperatorTools
package import Settings
package import Wire

/// Makes the home reachable from the Internet, and checks that it is. It is idle with default settings.
///
/// `PublicAddressFinder` decides on the home's address from the answers that `AddressLookup` gets, while another
/// feature watches `PublicAddressMonitor`. `PortForwarder` keeps the mappings of a `Router`, which speaks UPnP or
/// NAT-PMP. For `bramble check --outside`, the daemon gathers `OutsideFacts`, and `OutsideReport` draws the conclusions.
package enum InternetFeature: OutsideCheckCommand {
    package static let name = "internet"
    package static var settings: [SettingDefinition] { InternetSettings.definitions }
    package static var conditions: [Condition.Code] { [.publicAddress] }
    package static var statusFields: [any AnyStatusField] { [StatusField.forwarding] }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "advice-rules.js": PackageResources.advice_rules_js,
            "check.js": PackageResources.check_js, "router.js": PackageResources.router_js,
            "settings.js": PackageResources.settings_js,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] {
        let forwarder = PortForwarder(node: context.node, logger: context.logger)
        let monitor = PublicAddressMonitor(forwarder: forwarder, node: context.node, logger: context.logger)
        let responder = ProbeResponder(homes: context.homes, monitor: monitor)
        context.links.onRequest(.probe) { await responder.respond(to: $1, from: $0) }
        return [monitor, InternetJob(context: context, monitor: monitor, forwarder: forwarder)]
    }

    package static func statusRow(of report: StatusReport) -> (label: String, text: String)? {
        report[.forwarding].map { ("router", $0.text) }
    }

    package static func describe(_ configuration: Configuration, in ingress: inout Ingress) {
        ingress.forwardsPorts = configuration.internet.forwardsPorts
    }

    package static func checkOutside(_ name: HostName?, json: Bool, options: DaemonOptions) throws {
        if isatty(STDERR_FILENO) == 1 { Output.writeDiagnostic("Checking. This can take half a minute.") }
        let facts = try options.send(CheckOutside(site: name), timeout: .seconds(150))
        let report = OutsideReport(facts)
        if json {
            Output.writeLine(try JSONCoding.string(report, isPretty: true))
        } else {
            Output.write(report.text(terminal: .detect(descriptor: STDOUT_FILENO)))
        }
        if report.exitStatus != 0 { throw ExitCode(report.exitStatus) }
    }
}

extension StatusField<ForwardingStatus> {
    /// The ports that the router forwards at this node's request; nil unless this node holds the floating address.
    static let forwarding = Self("forwarding")
}

extension Condition.Code {
    static let publicAddress = Self(
        "public_address", .risk, .outside, "The public address isn't known", delay: 4, traits: .local,
        causes: [.offline, .isolated])
}
