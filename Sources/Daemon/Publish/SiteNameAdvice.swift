internal import FeatureKit
internal import LinuxPlatform
internal import NodeCore
internal import Outside
internal import Settings
internal import Wire

/// Says what the names of a hosted site still need: a DNS record, and a certificate.
///
/// A resolver forwards queries to the Internet, so only `VisitorNames.publicNames` are ever looked up.
struct SiteNameAdvice {
    let names: VisitorNames
    /// The public names that have no address.
    var unresolved: [HostName] = []

    /// Returns full sentences about a site's name and its aliases.
    /// - Parameter includesUnchecked: Whether to mention the DNS record of names that aren't looked up.
    func messages(for site: HostName, includesUnchecked: Bool = true) -> [String] {
        let (hosts, checked) = (hosts(of: site), names.publicNames)
        let announced = names.configuration.floating.mdnsName.flatMap { HostName($0 + ".local") }
        let unchecked = hosts.filter { includesUnchecked && !checked.contains($0) && $0 != announced }
        // The names in `[dns]` have their own conditions.
        let managed = names.ingress.dnsProvider == nil ? [] : names.ingress.dnsNames
        let missing = hosts.filter { checked.contains($0) && unresolved.contains($0) && !$0.isCovered(by: managed) }
        return [reminder(unchecked), record(missing), certificate(hosts)].compactMap { $0 }
    }

    /// Returns the messages for a site that was just published. Blocks for up to two seconds to look up its names.
    mutating func messages(afterPublishing site: HostName, isFirst: Bool) -> [String] {
        unresolved = Self.findUnresolved(hosts(of: site).filter(names.publicNames.contains)) ?? unresolved
        return messages(for: site, includesUnchecked: isFirst)
    }

    /// Returns the hosts without an address; nil if nothing was looked up in time.
    private static func findUnresolved(_ hosts: [HostName]) -> [HostName]? {
        guard !hosts.isEmpty, let done = try? EventFD() else { return nil }
        let result = LockedOptional<[HostName]>()
        let lookup = Task {
            let missing = await hosts.concurrentMap { host -> HostName? in
                let dns = DNSClient(timeout: .seconds(1))
                guard (try? await dns.addresses(of: "\(host)"))?.isEmpty == true else { return nil }
                return await dns.hasAuthoritativeAddress(host) ? nil : host
            }
            result.value = missing.compactMap { $0 }
            done.signal()
        }
        defer { lookup.cancel() }
        return done.wait(until: MonotonicClock.now().advanced(by: .seconds(2))) ? result.value : nil
    }

    private func hosts(of site: HostName) -> [HostName] {
        [site] + names.configuration.hosts.filter { $0.host == site }.flatMap(\.aliases)
    }

    private func reminder(_ hosts: [HostName]) -> String? {
        guard !hosts.isEmpty else { return nil }
        return "Visitors need a DNS record for \(Self.list(hosts)), and Bramble hasn't checked that. For your own "
            + "network, add one in your router, with the cluster's address."
            + (hosts.first(where: \.isPublic).map { " For the Internet, run `bramble check --outside \($0)`." } ?? "")
    }

    private func record(_ hosts: [HostName]) -> String? {
        guard !hosts.isEmpty else { return nil }
        let fix =
            if names.ingress.connectors.contains(where: \.isCloudflare) {
                "Add a public hostname to your tunnel at Cloudflare."
            } else if names.ingress.dnsProvider != nil {
                "Add \(Self.adding(hosts, to: "dns.names", names.ingress.dnsNames))."
            } else {
                "At your DNS provider, add an A record with \(names.hasProxy ? "your proxy's" : "your") public address."
            }
        return "There is no DNS record for \(Self.list(hosts)), so visitors can't find the site there. \(fix)"
    }

    private func certificate(_ hosts: [HostName]) -> String? {
        let https = names.configuration.https
        // A proxy has its own certificate, and a pending or failed order has its own condition.
        let covered = names.certified + (names.hasOwnCertificate ? [] : https.names)
        let missing = hosts.filter { $0.isPublic && !$0.isCovered(by: covered) }
        guard https.isEnabled, !names.hasProxy, !missing.isEmpty else { return nil }
        let fix =
            names.hasOwnCertificate
            ? "Get a certificate for all your names, and run `bramble certificate set`."
            : "Once the site is on the Internet, add \(Self.adding(missing, to: "https.names", https.names))."
        return "There is no trusted certificate for \(Self.list(missing)), so browsers warn visitors"
            + "\(https.redirectsHTTP ? "" : " who use HTTPS"). \(fix)"
    }

    /// The command has the present names too, because it replaces the list.
    private static func adding(_ hosts: [HostName], to setting: String, _ present: [String]) -> String {
        let value = TOMLNode.array((present + hosts.map(\.description)).map(TOMLNode.string)).line
        return "the \(hosts.count == 1 ? "name" : "names") with `sudo bramble config set \(setting) '\(value)'`"
    }

    private static func list(_ hosts: [HostName]) -> String { HumanFormat.list(hosts.map(\.description)) }
}

extension SiteNameAdvice {
    init(_ snapshot: DaemonState.Snapshot, _ node: NodeSnapshot) {
        self.init(names: VisitorNames(snapshot, node), unresolved: node.records.names(for: VisitorNames.unresolvedKey))
    }
}
