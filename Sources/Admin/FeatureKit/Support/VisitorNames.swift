package import ClusterState
internal import JobCoordination
package import Settings
package import Wire

/// The host names under which people open the cluster, and what the settings promise for each.
package struct VisitorNames: Sendable {
    package let configuration: Configuration
    package let ingress: Ingress
    /// The hosts that have a published site.
    package var sites: [HostName]
    /// The names in the owner's certificate, or in the one from ACME.
    package var certified: [String]
    package var hasOwnCertificate: Bool
    /// The names that the shared tunnels have at their provider.
    package var tunneled: [HostName]

    /// The max number of names that are checked from outside.
    package static let maxPublicCount = 16
    /// The job state with the public names that have no address.
    package static let unresolvedKey = "unresolved-names"
    /// The job state in which the worker stores `tunneled` for all nodes.
    package static let tunneledKey = "tunnel-names"

    package init(
        configuration: Configuration, sites: [HostName], certified: [String] = [], hasOwnCertificate: Bool = false,
        tunneled: [HostName] = []
    ) {
        (self.configuration, ingress, self.sites, self.tunneled) = (
            configuration, configuration.ingress, sites, tunneled
        )
        (self.certified, self.hasOwnCertificate) = (certified, hasOwnCertificate)
    }

    /// All names, without wildcards.
    package var all: [HostName] {
        let named = (ingress.dnsNames + configuration.https.names).compactMap { HostName($0) }
        let aliases = configuration.hosts.filter { sites.contains($0.host) }.flatMap(\.aliases)
        var seen = Set<HostName>()
        return (named + sites + aliases + configuration.apps.flatMap(\.allRoutes).map(\.host))
            .filter { seen.insert($0).inserted }
    }

    /// The names that any setting or site has.
    package var configured: [HostName] { all + configuration.http.statusNames }

    /// The names to check from outside; empty unless a setting puts the cluster on the Internet.
    package var publicNames: [HostName] {
        let isPublic =
            ingress.dnsProvider != nil || !configuration.https.names.isEmpty || !ingress.connectors.isEmpty
            || ingress.forwardsPorts
        var seen = Set<HostName>()
        let names = (configured + tunneled).filter { seen.insert($0).inserted }
        return isPublic ? Array(names.filter(\.isPublic).prefix(Self.maxPublicCount)) : []
    }

    /// Whether visitors may come through a proxy, which has its own certificate.
    package var hasProxy: Bool { !ingress.connectors.isEmpty || !configuration.http.trustedProxies.isEmpty }

    /// Whether the settings say that the name leads here from the Internet. Any other may be for the LAN only.
    package func mustBePublic(_ name: HostName) -> Bool {
        if ingress.dnsProvider != nil { return ingress.dnsNames.contains("\(name)") }
        // Without a provider, the certificate was validated over HTTP.
        return !hasOwnCertificate && certified.contains("\(name)")
    }

    /// Whether visitors of this name depend on a certificate for it from the nodes.
    package func needsCertificate(_ name: HostName) -> Bool {
        let https = configuration.https
        guard https.isEnabled, hasOwnCertificate || !certified.isEmpty else { return false }
        if name.isCovered(by: certified) { return true }
        // A pending or failed order has its own condition.
        guard name.isPublic, !hasProxy, hasOwnCertificate || !name.isCovered(by: https.names) else { return false }
        return https.redirectsHTTP || hasOwnCertificate && !all.contains { $0.isCovered(by: certified) }
    }

    /// Whether visitors of this name end up with HTTPS.
    package func usesHTTPS(_ name: HostName?) -> Bool {
        configuration.https.isEnabled && configuration.https.redirectsHTTP || name.map(needsCertificate) == true
    }
}

extension SharedRecords {
    /// The host names in a job state, where spaces separate them.
    package func names(for key: String) -> [HostName] {
        String(decoding: jobState(key) ?? [], as: UTF8.self).split(separator: " ").compactMap { HostName(String($0)) }
    }
}

extension NodeAccess {
    /// Stores host names as a job state, unless it has them.
    package func setNames(_ names: [HostName], for key: String) async {
        guard names != records.names(for: key) else { return }
        await setState(Array(names.map(\.description).joined(separator: " ").utf8), for: key)
    }
}

extension HostName {
    /// Whether a certificate with these names is valid for this host. A wildcard stands for one label.
    package func isCovered(by names: [String]) -> Bool {
        let matches = [description, "*" + description.drop { $0 != "." }]
        return names.contains { matches.contains($0.lowercased()) }
    }

    /// Whether the name can exist on the Internet.
    package var isPublic: Bool { !URLText.isLocal("http://\(self)") }
}
