internal import Deploying
internal import Certificates
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import JobCoordination
internal import NodeCore
internal import Publishing
internal import Settings
internal import Wire

/// The host names under which people open the cluster, and what the settings promise for each.
struct VisitorNames: Sendable {
    let configuration: Configuration
    /// The hosts that have a published site.
    var sites: [HostName] = []
    /// The names in the owner's certificate, or in the one from ACME.
    var certified: [String] = []
    var hasOwnCertificate = false
    /// The result of ``TunnelNames``.
    var tunneled: [HostName] = []

    /// The max number of names that are checked from outside.
    static let maxPublicCount = 16

    /// All names, without wildcards.
    var all: [HostName] {
        let named = (configuration.dns.names + configuration.https.names).compactMap { HostName($0) }
        let aliases = configuration.hosts.filter { sites.contains($0.host) }.flatMap(\.aliases)
        var seen = Set<HostName>()
        return (named + sites + aliases + configuration.apps.flatMap(\.allRoutes).map(\.host))
            .filter { seen.insert($0).inserted }
    }

    /// The names that any setting or site has.
    var configured: [HostName] { all + configuration.http.statusNames }

    /// The names to check from outside; empty unless a setting puts the cluster on the Internet.
    var publicNames: [HostName] {
        let isPublic =
            configuration.dns.hasProvider || !configuration.https.names.isEmpty || !configuration.tunnels.isEmpty
            || configuration.internet.forwardsPorts
        var seen = Set<HostName>()
        let names = (configured + tunneled).filter { seen.insert($0).inserted }
        return isPublic ? Array(names.filter(\.isPublic).prefix(Self.maxPublicCount)) : []
    }

    /// Whether visitors may come through a proxy, which has its own certificate.
    var hasProxy: Bool { !configuration.tunnels.isEmpty || !configuration.http.trustedProxies.isEmpty }

    /// Whether the settings say that the name leads here from the Internet. Any other may be for the LAN only.
    func mustBePublic(_ name: HostName) -> Bool {
        if configuration.dns.hasProvider { return configuration.dns.names.contains("\(name)") }
        // Without a provider, the certificate was validated over HTTP.
        return !hasOwnCertificate && certified.contains("\(name)")
    }

    /// Whether visitors of this name depend on a certificate for it from the nodes.
    func needsCertificate(_ name: HostName) -> Bool {
        let https = configuration.https
        guard https.isEnabled, hasOwnCertificate || !certified.isEmpty else { return false }
        if name.isCovered(by: certified) { return true }
        // A pending or failed order has its own condition.
        guard name.isPublic, !hasProxy, hasOwnCertificate || !name.isCovered(by: https.names) else { return false }
        return https.redirectsHTTP || hasOwnCertificate && !all.contains { $0.isCovered(by: certified) }
    }

    /// Whether visitors of this name end up with HTTPS.
    func usesHTTPS(_ name: HostName?) -> Bool {
        configuration.https.isEnabled && configuration.https.redirectsHTTP || name.map(needsCertificate) == true
    }
}

extension VisitorNames {
    init(_ snapshot: DaemonState.Snapshot, _ node: NodeSnapshot) {
        configuration = snapshot.configuration
        sites = node.site.hosts.filter { $0.current != nil }.compactMap(\.site).filter { AppSite.app(of: $0) == nil }
        tunneled = node.records.names(for: TunnelNames.stateKey)
        if let own = snapshot.ownCertificates {
            hasOwnCertificate = own.primary != nil
            certified = [own.primary, own.named].flatMap { $0?.summary?.names ?? [] }
        } else if !configuration.https.names.isEmpty {
            certified = node.records.issuance.issued?.names.filter(configuration.https.names.contains) ?? []
        }
    }
}

extension SharedRecords {
    /// The host names in a job state, where spaces separate them.
    func names(for key: String) -> [HostName] {
        String(decoding: jobState(key) ?? [], as: UTF8.self).split(separator: " ").compactMap { HostName(String($0)) }
    }
}

extension JobContext {
    func names(for key: String) -> [HostName] { records.records.names(for: key) }

    /// Stores host names as a job state, unless it has them.
    func setNames(_ names: [HostName], for key: String) async {
        guard names != self.names(for: key) else { return }
        await records.setState(Array(names.map(\.description).joined(separator: " ").utf8), for: key)
    }
}
