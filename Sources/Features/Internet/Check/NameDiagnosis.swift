internal import ControlAPI
internal import HomeRecords
internal import Settings
internal import Wire

/// Explains where the site's name points.
struct NameDiagnosis {
    /// How visitors come, which decides what else matters.
    enum Route: Hashable {
        /// There is no name, or it doesn't lead here. Visitors would use the public IPv4 address.
        case unknown
        /// The name has this home's own addresses of these families.
        case direct(ipv4: Bool, ipv6: Bool)
        /// The name points to a CDN, proxy or tunnel, so the home's own address and ports aren't the visitors' concern.
        case proxy
        /// The name points to another home. This one's address and ports only matter after a failover.
        case linkedHome
    }

    private let facts: OutsideFacts
    private static let subject = "name"

    init(_ facts: OutsideFacts) { self.facts = facts }

    private var records: [String] { facts.records ?? [] }
    private var ownRecords: [String] { records.filter { $0 == facts.ipv4 || $0 == facts.ipv6 } }

    /// Whether a request by way of another address has got the site, from this home or a linked one.
    var isServedElsewhere: Bool { facts.foreignProbes.contains { $0.result == .serving || $0.linkedHome != nil } }

    var route: Route {
        if !ownRecords.isEmpty {
            return .direct(ipv4: records.contains { $0 == facts.ipv4 }, ipv6: records.contains { $0 == facts.ipv6 })
        }
        if facts.hasTunnel || facts.foreignProbes.contains(where: \.result.hasArrived) { return .proxy }
        return isServedElsewhere ? .linkedHome : .unknown
    }

    var findings: [Finding] {
        guard let name = facts.name else {
            return [
                .warning(
                    Self.subject, "the settings have no public name, so none was checked",
                    advice: "If you have one, run `bramble check --outside NAME`.")
            ]
        }
        if let error = facts.resolverError {
            return [
                .problem(
                    Self.subject, "\(name) can't be looked up: \(error)",
                    advice: "Check this node's Internet connection, and the name servers of your domain.")
            ]
        }
        guard !records.isEmpty else { return [.problem(Self.subject, "\(name) has no address", advice: repair(nil))] }
        let own = ownRecords.isEmpty ? [] : [Finding.good(Self.subject, "\(name) points to \(list(ownRecords)), here")]
        return own + privateRecords(of: name) + foreignRecords(of: name)
    }

    private func list(_ addresses: [String]) -> String { HumanFormat.list(addresses) }

    private func privateRecords(of name: String) -> [Finding] {
        let addresses = records.filter { IPAddress($0)?.isPublic != true && !ownRecords.contains($0) }
        guard !addresses.isEmpty else { return [] }
        // A router or Pi-hole often has its own record for the name.
        let mayBeLocalRecord = addresses == [facts.localHTTP.address]
        return [
            Finding(
                severity: mayBeLocalRecord ? .warning : .problem, subject: Self.subject,
                message: "\(name) points to \(list(addresses)), which only works inside a private network",
                advice: (mayBeLocalRecord ? "That is fine if only your own name server says so. If not: " : "")
                    + repair(addresses.first))
        ]
    }

    /// One finding for each group of addresses with the same result.
    private func foreignRecords(of name: String) -> [Finding] {
        var (remaining, findings) = (facts.foreignProbes, [Finding]())
        while let first = remaining.first {
            func isAlike(_ probe: OutsideFacts.Probe) -> Bool {
                probe.result == first.result && probe.linkedHome == first.linkedHome
            }
            let start = "\(name) points to \(list(remaining.filter(isAlike).map(\.address)))"
            remaining.removeAll(where: isAlike)
            if let finding = explain(first, start) { findings.append(finding) }
        }
        return findings
    }

    private func explain(_ probe: OutsideFacts.Probe, _ start: String) -> Finding? {
        if let home = probe.linkedHome { return .good(Self.subject, "\(start), where \"\(home)\" serves it") }
        switch probe.result {
        case .serving where facts.ipv4 == nil: return .good(Self.subject, "\(start), which leads here")
        case .serving: return .good(Self.subject, "\(start), a CDN, proxy or tunnel that leads here")
        case .notServing:
            return .problem(
                Self.subject, "\(start), which leads to a node that can't serve", advice: "`bramble status` says why.")
        // A CDN's IPv6 addresses lead to the same place as its others.
        case .notProbed where isServedElsewhere: return nil
        case .notProbed:
            return .warning(
                Self.subject, "\(start), which can't be tried, because this node has no public IPv6 address",
                advice: "If that address is an old one, remove the AAAA record.")
        default:
            return .problem(
                Self.subject, "\(start), which isn't this home's address. There, \(probe.result.clause)",
                advice: repair(probe.address)
                    + (facts.hasTunnel || probe.result != .otherServer
                        ? "" : " If that is your CDN or proxy, check that it passes /.bramble/health on to this home."))
        }
    }

    /// What to do about a wrong or missing record.
    private func repair(_ record: String?) -> String {
        if facts.hasTunnel { return "Give the tunnel this name, and check its connectors with `bramble status`." }
        let isIPv6 = record?.contains(":") ?? (facts.ipv4 == nil && facts.ipv6 != nil)
        guard let address = isIPv6 ? facts.ipv6 : facts.ipv4 else {
            return isIPv6 ? "Remove its AAAA record." : "Set its A record to your public address."
        }
        return "Set its \(isIPv6 ? "AAAA" : "A") record to \(address), or let Bramble do that with [dns]. Name servers "
            + "keep the old answer until its TTL has passed."
    }
}
