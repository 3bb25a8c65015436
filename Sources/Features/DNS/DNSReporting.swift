internal import Alerting
internal import ClusterState
internal import ControlAPI
internal import DNSFailover
internal import HomeRecords
internal import NodeCore
internal import Settings
internal import Wire

/// The shared record through which all nodes get the worker's report. It is written only when the report changes.
struct SharedDNSReport: RecordValue {
    static let kind = "dns"
    static let key = RecordKey<SharedDNSReport>("report")

    let report: DNSReport

    init(_ report: DNSReport) { self.report = report }

    init(from reader: inout ByteReader) throws(DecodeError) {
        let count = try reader.readInteger(UInt16.self)
        let json = try reader.readBytes(Int(count))
        guard let report = try? JSONCoding.decode(DNSReport.self, from: json) else { throw .badValue }
        self.report = report
    }

    func write(to writer: inout ByteWriter) {
        let json = ((try? JSONCoding.string(report)) ?? "").utf8
        writer.writeInteger(UInt16(clamping: json.count))
        writer.writeBytes(json)
    }
}

/// Builds the DNS part of the status.
enum DNSReporting {
    /// The max number of addresses that are shown for a name.
    private static let maxAddressCount = 4

    /// Returns the report on any node; nil without a provider.
    static func report(_ configuration: Configuration, _ node: NodeSnapshot) -> DNSReport? {
        let dns = configuration.dns
        guard dns.hasProvider else { return nil }
        let inputs = DNSInputs(configuration, homes: StoredHomes(node.settings.values).linked)
        // No worker runs, so the shared record is out of date.
        guard inputs.hasWork else {
            return DNSReport(provider: dns.provider.rawValue, conditions: unknownHomes(inputs))
        }
        let isCurrent = { (name: DNSReport.Name) in
            dns.names.contains(name.name) || dns.homeNames.values.contains(name.name)
        }
        // The record may be from earlier settings.
        guard let report = node.records[SharedDNSReport.key]?.report, report.provider == dns.provider.rawValue,
            report.names.allSatisfy(isCurrent)
        else { return DNSReport(provider: dns.provider.rawValue, names: dns.names.map(unreadName)) }
        return report
    }

    static func conditions(_ configuration: Configuration, _ node: NodeSnapshot) -> [Condition] {
        guard let report = report(configuration, node) else {
            return configuration.dns.incompleteWarning.map {
                [Condition(configuration.dns.provider == .off ? .settingUnused : .dnsProvider, "dns", message: $0)]
            } ?? []
        }
        return report.conditions?.map {
            Condition($0.code, $0.subject, message: $0.details).with(\.severity, $0.severity)
        }
            ?? report.warnings.map { Condition(.unknown, "dns", message: $0).with(\.delayFactor, 10) }
    }

    /// Returns the report on the worker.
    static func report(
        _ status: FailoverStatus, _ settings: FailoverSettings, _ inputs: DNSInputs, aliases: [String: String]
    ) -> DNSReport {
        // A chain or a loop of aliases is still reported.
        let followers = aliases.filter { aliases[$0.value] == nil }
        let conditions = status.conditions.filter { $0.code != .dnsName || followers[$0.subject] == nil }
        let names = status.names.map { name in
            if let target = followers[name.name] {
                return DNSReport.Name(name: name.name, home: nil, addresses: [], why: "it is a CNAME for \(target)")
            }
            var entry = DNSReport.Name(
                name: name.name, home: name.home.map(settings.name),
                addresses: name.addresses.prefix(maxAddressCount).map(\.description), why: reason(name, settings),
                standby: name.standby.map(settings.name))
            entry.route53 = name.route53Homes.isEmpty ? nil : name.route53Homes.map(settings.name)
            entry.problem = name.problem
            if status.isStale, name.home != nil {
                entry.why += ". This may be out of date, because the last request to the provider failed"
            } else if status.isStale, name.problem == nil {
                entry.why = "the last request to the provider failed"
            } else if inputs.homes?.own.isRemoved == true, name.home == settings.own, name.name != settings.ownName {
                entry.why += ". This may be out of date: if a formerly linked home takes it, that shows within 5 min"
            }
            return entry
        }
        let homes = settings.homes.map {
            DNSReport.Home(name: settings.name(of: $0), addresses: status.addresses[$0]?.all.map(\.description) ?? [])
        }
        return DNSReport(
            provider: inputs.dns.provider.rawValue, names: names, homes: homes,
            conditions: conditions + unknownHomes(inputs))
    }

    /// Returns the warning that no other home could take the shared names; nil if one could, or if there is none.
    static func standbyWarning(_ report: DNSReport, _ settings: FailoverSettings) -> String? {
        let shared = report.names.filter { settings.names.contains($0.name) && $0.problem == nil }
        guard !settings.isAlone, let owner = shared.compactMap(\.home).first, shared.allSatisfy(\.standby.isEmpty)
        else { return nil }
        let others = HumanFormat.list(report.homes.map(\.name).filter { $0 != owner }, "or")
        return "No standby can take over the DNS names if \(owner) fails, because \(others) can't be reached from "
            + "outside. Forward ports 80 and 443 in the router there. Behind CGNAT, use a tunnel instead. "
            + "A home that has just joined only counts once it has copied the sites."
    }

    private static func unknownHomes(_ inputs: DNSInputs) -> [Condition] {
        inputs.unknownHomesWarning.map { [Condition(.settingUnused, "dns", message: $0)] } ?? []
    }

    private static func unreadName(_ name: String) -> DNSReport.Name {
        DNSReport.Name(name: name, home: nil, addresses: [], why: "no home has written it yet")
    }

    private static func reason(_ name: NameStatus, _ settings: FailoverSettings) -> String {
        if name.problem != nil { return "Bramble leaves it alone" }
        if !name.route53Homes.isEmpty { return "Route 53 decides by its health checks" }
        guard let home = name.home else { return unreadName(name.name).why }
        if settings.isAlone || name.name == settings.ownName { return "it follows this home's public address" }
        let (first, previous) = (settings.name(of: settings.homes[0]), name.previous.map(settings.name) ?? "a home")
        if settings.name(of: home) == first { return "\(first) comes first" }
        let cause =
            switch name.reason {
            case .failover: "\(previous) stopped answering"
            case .removal: "\(previous) was removed"
            case .failback: "it comes before \(previous)"
            case .first, .command, nil: "it worked when the name was last assigned"
            }
        let delay = HumanFormat.duration(seconds: UInt64(clamping: settings.failBackDelay.components.seconds))
        return "\(cause); the name goes to \(first) once that has worked for \(delay)"
    }
}
