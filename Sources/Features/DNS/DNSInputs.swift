internal import ClusterState
internal import DNSFailover
internal import HomeRecords
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Everything that the DNS work depends on. It starts anew when any of this changes.
struct DNSInputs: Equatable, Sendable {
    let dns: DNSSettings
    /// Whether the site is served over HTTPS.
    let hasHTTPS: Bool
    /// Whether visitors depend on HTTPS, so that a home doesn't work without it.
    let needsHTTPS: Bool
    var homes: LinkedHomes?

    init(_ configuration: Configuration, homes: LinkedHomes?) {
        let https = configuration.https
        (dns, hasHTTPS, self.homes) = (configuration.dns, https.isEnabled, homes)
        needsHTTPS = https.isEnabled && (https.redirectsHTTP || https.usesHSTS || !https.names.isEmpty)
    }

    /// Whether there are names to keep current.
    var hasWork: Bool { dns.hasProvider && (!dns.names.isEmpty || ownName != nil) }

    /// This home's name in `dns.home_names`.
    var ownName: String? { dns.homeNames[homes?.own.name ?? Home.defaultName] }

    /// This home and the others that have the credentials, preferred one first.
    private var orderedHomes: [Home] {
        guard let homes else { return [] }
        func rank(_ home: Home) -> (Int, UInt32, HomeID) {
            (dns.homes.firstIndex(of: home.name) ?? .max, home.position, home.id)
        }
        return (homes.others.filter(\.getsCredentials) + [homes.own]).sorted { rank($0) < rank($1) }
    }

    /// The warning about names in the settings that no home has. A single home may list homes that are yet to join,
    /// unless that leaves it without any name.
    var unknownHomesWarning: String? {
        let known = homes.map { ($0.others + [$0.own]).map(\.name) } ?? [Home.defaultName]
        let unknown = Set(dns.homes + dns.homeNames.keys).subtracting(known).sorted()
        guard !unknown.isEmpty, homes?.others.isEmpty == false || !hasWork else { return nil }
        return
            "[dns] names \(HumanFormat.list(unknown)), but there is no such home. `bramble home list` shows their names."
    }

    /// Returns the settings of the state machine.
    ///
    /// A home has no ID until it is linked, and gets a new one when it joins. So the IDs that it has written to owner
    /// records are kept as ``DNSOwner`` records. The first is taken from a node's ID, and so isn't lost in a crash.
    func failoverSettings(on node: NodeSnapshot) -> FailoverSettings {
        let recorded = node.records.values(of: DNSOwner.self).values.map(\.home)
        let own = homes?.own.id ?? recorded.min() ?? HomeID(node.session.node.high)
        let ordered = orderedHomes
        var settings = FailoverSettings(own: own, homes: ordered.isEmpty ? [own] : ordered.map(\.id), names: dns.names)
        settings.homeNames[own] = Home.defaultName
        for home in (homes?.list.all ?? []) + ordered { settings.homeNames[home.id] = home.name }
        settings.formerIDs = Set(recorded + node.members.map { HomeID($0.id.high) })
        settings.removed = Set((homes?.list.all ?? []).filter(\.isRemoved).map(\.id))
        (settings.writesIPv4, settings.writesIPv6) = (dns.records != .ipv6, dns.records != .ipv4)
        (settings.ownName, settings.ttl) = (ownName, UInt32(clamping: dns.ttl.components.seconds))
        settings.failBackDelay = dns.failBackDelay
        settings.hasWitness = dns.provider != .duckdns && dns.provider != .dyndns2
        settings.namesExpire = dns.provider == .dyndns2
        settings.allowsEarlyRefresh = dns.server.lowercased().contains(".dedyn.io")
        return settings
    }
}

/// The shared record of an ID under which this home has written DNS records.
struct DNSOwner: RecordValue {
    static let kind = "dns-owner"
    static let isMultipart = false

    let home: HomeID

    var key: RecordKey<DNSOwner> { RecordKey(home.description) }

    init(_ home: HomeID) { self.home = home }

    init(from reader: inout ByteReader) throws(DecodeError) { home = HomeID(try reader.readInteger()) }

    func write(to writer: inout ByteWriter) { writer.writeInteger(home.value) }
}
