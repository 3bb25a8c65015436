internal import Wire

/// The health checks that Bramble created for one name. Their caller reference marks them.
struct Route53HealthChecks {
    private static let comparedFields = [
        "Port", "Type", "ResourcePath", "FullyQualifiedDomainName", "RequestInterval", "FailureThreshold",
    ]

    private let connection: Route53Connection
    private let name: String
    private let referencePrefix: String
    private var checks: [XMLTree] = []

    /// Lists the existing checks for `name`.
    init(for name: String, connection: Route53Connection) async throws(DNSProviderError) {
        self.connection = connection
        self.name = name
        let prefix = "bramble-\(SigV4Signer.hexDigest(Array(name.utf8)).prefix(16))-"
        referencePrefix = prefix
        var query: [(String, String)] = []
        for _ in 0..<Route53API.maxPages {
            let page = try await connection.send("GET", "/healthcheck", query: query)
            checks += try Route53API.items("HealthChecks", in: page)
                .filter { $0["CallerReference"]?.text.hasPrefix(prefix) == true }
            guard page["IsTruncated"]?.text == "true", let marker = page["NextMarker"]?.text else { return }
            query = [("marker", marker)]
        }
        throw Route53API.tooManyPages
    }

    /// The ID of a check for `target`, and whether it had to be created.
    mutating func findOrCreate(
        for target: Route53Failover.Target
    ) async throws(DNSProviderError) -> (id: String, isNew: Bool) {
        let wanted = configuration(for: target)
        let existing = checks.first { check in
            let actual = check["HealthCheckConfig"]
            return isOwned(check, by: target.role)
                && actual?["IPAddress"].flatMap { IPAddress($0.text) } == target.address
                && Self.comparedFields.allSatisfy { actual?[$0]?.text == wanted[$0]?.text }
        }
        if let existing { return (Route53API.id(of: existing), false) }
        // Route 53 refuses the reference of a deleted check for days, so each one is new.
        let reference = "\(referencePrefix)\(target.role)-\(String(UInt64.random(in: .min ... .max), radix: 16))"
        let body = XMLTree("CreateHealthCheckRequest", children: [XMLTree("CallerReference", reference), wanted])
        guard let check = try await connection.send("POST", "/healthcheck", body: body)["HealthCheck"] else {
            throw Route53API.unknownFormat
        }
        checks.append(check)
        return (Route53API.id(of: check), true)
    }

    /// Deletes the checks of `roles` that aren't in `used`, and returns their IDs.
    func deleteUnused(of roles: Set<Route53Failover.Role>, used: Set<String>) async throws(DNSProviderError) -> [String]
    {
        let unused = checks.filter { check in roles.contains { isOwned(check, by: $0) } }.map(Route53API.id)
            .filter { !used.contains($0) }
        for id in unused { _ = try await connection.send("DELETE", "/healthcheck/\(id)") }
        return unused
    }

    private func isOwned(_ check: XMLTree, by role: Route53Failover.Role) -> Bool {
        check["CallerReference"]?.text.hasPrefix("\(referencePrefix)\(role)-") == true
    }

    /// The `HealthCheckConfig` element, in the order that Route 53's schema requires.
    private func configuration(for target: Route53Failover.Target) -> XMLTree {
        var fields = [
            XMLTree("IPAddress", target.address.description), XMLTree("Port", "\(target.port)"),
            XMLTree("Type", target.usesHTTPS ? "HTTPS" : "HTTP"), XMLTree("ResourcePath", target.path),
            XMLTree("FullyQualifiedDomainName", name.hasPrefix("*.") ? String(name.dropFirst(2)) : name),
            XMLTree("RequestInterval", target.isFast ? "10" : "30"), XMLTree("FailureThreshold", "3"),
        ]
        if target.usesHTTPS { fields.append(XMLTree("EnableSNI", "true")) }
        return XMLTree("HealthCheckConfig", children: fields)
    }
}
