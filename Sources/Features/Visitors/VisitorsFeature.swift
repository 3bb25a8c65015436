package import Alerting
package import ControlAPI
package import FeatureKit
internal import Internet
internal import Tunnels

/// Checks what visitors get, with requests like theirs, and whether the home is online.
///
/// Every node sends the requests of a `LANVisitPlan` in its own network. The worker also gathers the `PublicEvidence`
/// for the public names. `OfflineJob` tells a dead connection from the failures that it causes.
package enum VisitorsFeature: Feature {
    package static let name = "visitors"
    package static var dependencies: [any Feature.Type] { [InternetFeature.self, TunnelsFeature.self] }
    package static var conditions: [Condition.Code] { [.appVisitFailed, .publicDown, .portForwarding] }
    package static var statusFields: [any AnyStatusField] { [StatusField.addresses] }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] {
        [VisitorJob(context), OfflineJob(context), ForwardingAdviceJob(context)]
    }

    package static func statusRow(of report: StatusReport) -> (label: String, text: String)? {
        guard let addresses = report[.addresses], !addresses.isEmpty else { return nil }
        return ("visitors", addresses.map(\.text).joined(separator: ", "))
    }
}

extension StatusField<[VisitorAddress]> {
    /// The addresses that people use, and whether they work; nil from an older version.
    static let addresses = Self("addresses")
}

/// `offline`, `node_offline` and `visit_failed` are in `Alerting`, whose rules and other codes refer to them.
extension Condition.Code {
    static let appVisitFailed = Self(
        "app_visit_failed", .outage, .apps, "The app % fails for visitors", of: .app, traits: .local,
        causes: [.isolated, .noNodeServes], ownCauses: [.appDown, .appMissing])
    static let publicDown = Self(
        "public_down", .outage, .outside, "% is off the Internet", traits: .local,
        causes: [
            .offline, .nodeOffline, .isolated, .noNodeServes, .noLease, .addressDown, .tunnelDown, .dnsProvider,
            .portForwarding,
        ], ownCauses: [.dnsName, .visitFailed])
    static let portForwarding = Self(
        "port_forwarding", .advice, .outside, "The router refuses to open ports", traits: .local, causes: [.offline])
}
