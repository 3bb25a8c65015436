public import Wire

/// Sets up Route 53's own failover: a primary and a secondary record set, each with a health check.
///
/// Every call is idempotent, and finishes what an interrupted one began.
public struct Route53Failover: Sendable {
    /// Route 53 answers with the primary while it is healthy, or while both are unhealthy.
    public enum Role: String, Hashable, Sendable, CaseIterable {
        case primary, secondary

        var setIdentifier: String { "bramble-\(rawValue)" }
    }

    /// An address of a home, and how Route 53 checks it.
    public struct Target: Hashable, Sendable {
        /// The home's role.
        public var role: Role
        /// Its public address.
        public var address: IPAddress
        /// The port to check.
        public var port: UInt16
        /// Whether the check uses HTTPS. Route 53 doesn't verify the certificate.
        public var usesHTTPS: Bool
        /// The path to check.
        public var path: String
        /// Whether it is checked every 10 s instead of every 30 s, which costs more.
        public var isFast: Bool

        /// Creates a target.
        public init(
            role: Role, address: IPAddress, port: UInt16 = 443, usesHTTPS: Bool = true,
            path: String = "/.bramble/health", isFast: Bool = false
        ) {
            self.role = role
            self.address = address
            self.port = port
            self.usesHTTPS = usesHTTPS
            self.path = path
            self.isFast = isFast
        }

        var type: DNSRecordType { address.isIPv4 ? .a : .aaaa }
    }

    let api: Route53API

    /// Creates a client; nil unless the credentials are for Route 53.
    public init?(_ credentials: DNSCredentials, http: any OutsideHTTPTransport = OutsideHTTPClient()) {
        guard case .route53(let id, let secret, let endpoint) = credentials else { return nil }
        api = Route53API(accessKeyID: id, secretAccessKey: secret, endpoint: endpoint, http: http)
    }

    /// Makes the record sets and checks at `name` match `targets`: at most one IPv4 and one IPv6 address for each role.
    ///
    /// A role without a target is left as it is, so each home can update its own. A simple record set of the same type
    /// is replaced in the same transaction.
    /// - Returns: One sentence for each change; none if everything was in place.
    public func setUp(name: String, targets: [Target], ttl: Int = 60) async throws(DNSProviderError) -> [String] {
        guard Set(targets.map { "\($0.role) \($0.type)" }).count == targets.count else {
            throw .refused("a role has two addresses of the same family")
        }
        let (name, roles) = (DNSName.normalized(name), Set(targets.map(\.role)))
        let zone = try await api.zones.zone(of: name, lookup: api.zoneID)
        let listed = try await api.recordSets(named: name, in: zone)
        let sameType = listed.filter { set in targets.contains { $0.type.rawValue == set.type } }
        guard sameType.allSatisfy({ $0.isSimple || Self.role(of: $0) != nil }) else {
            throw .refused("\(name) has an alias or a routing policy that Bramble didn't set up. Delete it at Route 53")
        }
        var checks = try await Route53HealthChecks(for: name, connection: api.connection)
        var old = sameType.filter(\.isSimple) + listed.filter { Self.role(of: $0).map(roles.contains) == true }
        var (new, used, report) = ([Route53RecordSet](), Set<String>(), [String]())
        for target in targets {
            let check = try await checks.findOrCreate(for: target)
            used.insert(check.id)
            if check.isNew { report.append("Created the health check \(check.id) for \(target.address).") }
            let set = Route53RecordSet(
                DNSRecordSet(name: name, type: target.type, ttl: ttl, values: [target.address.description]), ttl: ttl,
                failover: .init(
                    identifier: target.role.setIdentifier, role: target.role.rawValue.uppercased(),
                    healthCheckID: check.id))
            if let index = old.firstIndex(where: { Self.isEquivalent($0, set) }) {
                old.remove(at: index)
            } else {
                new.append(set)
            }
        }
        report += try await replace(old, by: new, in: zone)
        return try await report + checks.deleteUnused(of: roles, used: used).map { "Deleted the health check \($0)." }
    }

    /// Replaces Bramble's failover record sets at `name` by simple ones with the primary's addresses, and deletes its
    /// health checks.
    /// - Returns: One sentence for each change.
    public func remove(name: String) async throws(DNSProviderError) -> [String] {
        let name = DNSName.normalized(name)
        let zone = try await api.zones.zone(of: name, lookup: api.zoneID)
        let old = try await api.recordSets(named: name, in: zone).filter { Self.role(of: $0) != nil }
        let primaries = old.filter { Self.role(of: $0) == .primary }
        let new = (primaries.isEmpty ? old : primaries).compactMap { set in
            DNSRecordType(rawValue: set.type).map {
                Route53RecordSet(DNSRecordSet(name: name, type: $0, ttl: set.ttl, values: set.values), ttl: set.ttl)
            }
        }
        let report = try await replace(old, by: new, in: zone)
        let checks = try await Route53HealthChecks(for: name, connection: api.connection)
        return try await report
            + checks.deleteUnused(of: Set(Role.allCases), used: []).map { "Deleted the health check \($0)." }
    }

    private func replace(
        _ old: [Route53RecordSet], by new: [Route53RecordSet], in zone: String
    ) async throws(DNSProviderError) -> [String] {
        guard !old.isEmpty || !new.isEmpty else { return [] }
        _ = try await api.replace(old, by: new, in: zone)
        return old.map { "Deleted \(Self.describe($0))." } + new.map { "Created \(Self.describe($0))." }
    }

    private static func role(of set: Route53RecordSet) -> Role? {
        Role.allCases.first { $0.setIdentifier == set.identifier }
    }

    private static func isEquivalent(_ one: Route53RecordSet, _ other: Route53RecordSet) -> Bool {
        (one.type, one.ttl, one.values) == (other.type, other.ttl, other.values)
            && one.identifier == other.identifier && one.healthCheckID == other.healthCheckID
    }

    private static func describe(_ set: Route53RecordSet) -> String {
        let kind = role(of: set)?.rawValue ?? "simple"
        return RemoteText.sanitized(
            "the \(kind) \(set.type) record of \(set.name): \(set.values.joined(separator: ", "))")
    }
}
