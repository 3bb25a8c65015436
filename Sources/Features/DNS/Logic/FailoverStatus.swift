public import Alerting
public import HomeRecords
public import Wire

/// Where one name points, as far as this home knows.
public struct NameStatus: Hashable, Sendable {
    /// The name.
    public let name: String
    /// The home that it points to; nil if that is unknown, or none of the homes.
    public let home: HomeID?
    /// Its addresses, IPv4 first.
    public let addresses: [IPAddress]
    /// Why that home has it; nil if the provider keeps no owner record.
    public let reason: OwnerRecord.Reason?
    /// The home that had it before.
    public let previous: HomeID?
    /// The homes that would take it over, preferred one first.
    public let standby: [HomeID]
    /// The primary and the secondary home if Route 53's own failover decides; else empty.
    public let route53Homes: [HomeID]
    var conflict: NameState.Conflict?
    /// The addresses that the name has besides those that Bramble wrote.
    let foreignAddresses: [IPAddress]

    init(_ state: NameState, home: HomeID?, standby: [HomeID], settings: FailoverSettings) {
        conflict = state.conflict(settings) ?? state.writeRefusal.map { .refused($0.reason) }
        let (usesRoute53, isForeign) = (state.usesRoute53, conflict == .otherBramble)
        (name, reason, previous) = (state.name, state.record?.reason, state.record?.previous)
        route53Homes = isForeign ? [] : state.record?.route53.map(\.home) ?? []
        self.home = isForeign || usesRoute53 ? nil : home
        self.standby = conflict != nil || usesRoute53 ? [] : standby
        let all = state.addresses.filter(\.isIPv4) + state.addresses.filter { !$0.isIPv4 }
        addresses = usesRoute53 ? state.record?.route53.flatMap(\.addresses.all) ?? [] : all
        let written = state.record?.addresses
        let isSettled = state.isCurrent && conflict == nil && !usesRoute53
        foreignAddresses = all.filter { isSettled && settings.writes($0) && written?.hasVersion(of: $0) == false }
    }

    /// Why Bramble leaves the name alone and what to do about it, in full sentences; nil if it doesn't.
    public var problem: String? {
        switch conflict {
        case nil: nil
        case .otherBramble:
            "\(name) belongs to another Bramble, so this one leaves it alone. If that one is gone, delete the TXT "
                + "record \(OwnerRecord.recordName(for: name)) at your DNS provider."
        case .severalAddresses:
            "\(name) has several addresses that Bramble didn't write, so it leaves the name alone. Delete them at your "
                + "DNS provider, or take the name out of [dns]."
        case .refused(let reason): "Bramble can't update \(name): \(reason)."
        }
    }
}

/// The state of dynamic DNS and failover in one home. It changes only when something happens, not as time passes.
public struct FailoverStatus: Hashable, Sendable {
    /// A fault between the homes.
    enum Trouble: Hashable, Sendable {
        /// The other homes can't reach this one.
        case unreachable
        /// This home can't reach the owner, which is online.
        case separated(from: HomeID)
        /// This home can't reach the owner, and may not take over.
        case cannotReplace(HomeID)
    }

    /// The shared names, and then the home's own one.
    public let names: [NameStatus]
    /// The public addresses of each home, as far as they are known.
    public let addresses: [HomeID: AddressPair]
    /// What is wrong and what to do about it.
    public private(set) var conditions: [Condition] = []
    /// Whether the last call to the provider has failed, so that the names may have moved unnoticed.
    public internal(set) var isStale = false

    init(names: [NameStatus], trouble: Trouble?, providerProblem: String?, in view: HomeView) {
        self.names = names
        addresses = view.reports.mapValues(\.report.addresses).merging([view.settings.own: view.addresses]) { $1 }
        let check = "`bramble check --outside` finds out why."
        if let providerProblem {
            add(.dnsProvider, "Bramble can't update DNS: \(providerProblem). The records stay as they are.")
        }
        switch trouble {
        case nil: break
        case .unreachable:
            add(
                .dnsFailover,
                "The other homes can't reach this one at its public address, so visitors may not either. " + check)
        case .separated(let home):
            add(
                .dnsFailover,
                "This home can't reach \(view.settings.name(of: home)), which has the DNS names and is online. "
                    + "The names stay there. Check that home's line and its port forwarding.")
        case .cannotReplace(let home):
            add(
                .dnsFailover,
                "This home can't reach \(view.settings.name(of: home)), which has the DNS names. It doesn't take them "
                    + "over, as it isn't known that visitors can reach this home. " + check)
        }
        for status in names { if let problem = status.problem { add(.dnsName, of: status.name, problem) } }
        if let home = names.flatMap(\.route53Homes).first(where: { !view.settings.homes.contains($0) }) {
            add(
                .dnsFailover,
                "Route 53 can still send visitors to \(view.settings.name(of: home)), which is no longer linked. "
                    + "Run `bramble dns route53 setup` again, or `bramble dns route53 remove`.")
        }
        for status in names {
            guard let address = status.foreignAddresses.first else { continue }
            add(
                .dnsRecord, of: status.name,
                "\(status.name) also points to \(address), which Bramble didn't write. Some visitors go there. Delete "
                    + "that \(address.isIPv4 ? "A" : "AAAA") record at your DNS provider, if it is out of date.")
        }
    }

    private mutating func add(_ code: Condition.Code, of name: String = "", _ message: String) {
        conditions.append(Condition(code, name, message: message))
    }
}

extension Condition.Code {
    package static let dnsFailover = Self(
        "dns_failover", .risk, .outside, "The homes can't replace each other", delay: 4,
        causes: [.offline, .nodeOffline, .homeGone, .dnsProvider])
    package static let dnsRecord = Self("dns_record", .advice, .dns, "% also points elsewhere")
}
