internal import FoundationEssentials
internal import Wire

/// DNS at a name server that takes dynamic updates (RFC 2136). Prerequisites make an update a compare-and-swap.
/// Queries are signed too, so that a forged answer can't cause a change.
struct RFC2136Provider: DNSProvider {
    private static let timeout = Duration.seconds(5)

    let capabilities = DNSProviderCapabilities(txt: .full, minTTL: 1)
    let server: String
    let key: TSIGKey?
    private let zones = ZoneCache<String>(missingZoneAdvice: "Check that the name server is the zone's primary")

    func recordSets(named name: String, types: [DNSRecordType]) async throws(DNSProviderError) -> [DNSRecordSet] {
        let name = DNSName.normalized(name)
        let zone = try await zones.zone(of: name, lookup: zone(named:))
        var sets: [DNSRecordSet] = []
        for type in types {
            let kind = DNSRecord.Kind(type)
            let response = try await query(name, kind: kind)
            let records = response.answers.filter { $0.name == name }
            guard !records.isEmpty else { continue }
            if try await isSynthesized(records, named: name, kind: kind, zone: zone) { return [] }
            if let alias = records.first(where: { $0.kind == .cname }) { throw .cname(at: name, target: alias.value) }
            if let set = response.recordSet(named: name, type: type) { sets.append(set) }
        }
        return sets
    }

    func apply(_ changes: [DNSChange]) async throws(DNSProviderError) {
        for (zone, changes) in try await zones.batches(of: changes, lookup: zone(named:)) {
            var update = DNSUpdate(zone: zone)
            for change in changes { update.add(change, ttl: change.ttl(atLeast: capabilities.minTTL)) }
            let code = try await exchange(update.message).responseCode
            switch code {
            case .noError: continue
            case .recordSetExists, .recordSetMissing:
                // The code doesn't tell which prerequisite failed. Reading throws for a CNAME.
                for set in changes.map(\.recordSet) where code == .recordSetExists {
                    _ = try await recordSets(named: set.name, types: [set.type])
                }
                throw .conflict
            default: throw failure(code, of: "an update of \(zone)")
            }
        }
    }

    /// `name` if the server has a zone of that name.
    private func zone(named name: String) async throws(DNSProviderError) -> String? {
        let response = try await exchange(DNSMessage(questions: [.init(name: name, kind: .soa)]))
        guard response.responseCode != .serverFailure else { throw failure(.serverFailure, of: "a query for \(name)") }
        return response.isAuthoritative && response.answers.contains { $0.kind == .soa && $0.name == name } ? name : nil
    }

    /// Whether `records` come from a wildcard. Queries can't tell, but prerequisites don't match wildcards.
    private func isSynthesized(
        _ records: [DNSRecord], named name: String, kind: DNSRecord.Kind, zone: String
    ) async throws(DNSProviderError) -> Bool {
        guard name != zone, !name.hasPrefix("*") else { return false }
        let wildcard = "*" + name.drop { $0 != "." }
        let others = try await query(wildcard, kind: kind).answers.filter { $0.name == wildcard }
        guard Set(others.map(\.content)) == Set(records.map(\.content)) else { return false }
        var update = DNSUpdate(zone: zone)
        update.requireInUse(name)
        let code = try await exchange(update.message).responseCode
        guard code == .noError || code == .nameError else { throw failure(code, of: "an update of \(zone)") }
        return code == .nameError
    }

    private func query(_ name: String, kind: DNSRecord.Kind) async throws(DNSProviderError) -> DNSMessage {
        let response = try await exchange(DNSMessage(questions: [.init(name: name, kind: kind)]))
        guard response.isAnswer else { throw failure(response.responseCode, of: "a query for \(name)") }
        guard response.isAuthoritative else { throw failure(.notInZone, of: "a query for \(name)") }
        return response
    }

    private func failure(_ code: DNSMessage.ResponseCode?, of request: String) -> DNSProviderError {
        zones.removeAll()
        return switch code {
        case .refused, .notAuthorized:
            .badCredentials("the name server refuses \(request). Allow the TSIG key to update the zone")
        case .notInZone: .refused("the name server isn't responsible for \(request)")
        case .formatError, .notImplemented: .refused("the name server doesn't support \(request)")
        default: .transient("\(request) failed at the name server")
        }
    }

    /// Signs and sends `request`, and returns the verified response.
    private func exchange(_ request: DNSMessage) async throws(DNSProviderError) -> DNSMessage {
        guard let key else { throw .badCredentials("the TSIG key isn't valid. Its secret must be in Base64") }
        // A retransmitted update would fail its own prerequisites, so updates use TCP.
        let isUpdate = request.flags == DNSMessage.Flag.updateOpcode
        var failure = DNSProviderError.transient("the name server \(RemoteText.sanitized(server)) has no address")
        for address in await addresses() {
            let now = UInt64(max(0, Date().timeIntervalSince1970))
            let (signed, mac) = try key.sign(request, at: now)
            let response: DNSTransport.Response
            do {
                response = try await DNSTransport.exchange(
                    signed, with: address, usesTCP: isUpdate, timeout: Self.timeout)
            } catch {
                failure = .transient(error.description)
                continue
            }
            try key.verify(response.bytes, requestMAC: mac, at: now)
            return response.message
        }
        throw failure
    }

    /// The server's first address of each family.
    private func addresses() async -> [SocketAddress] {
        if let address = SocketAddress(server, defaultPort: 53) { return [address] }
        let parts = server.split(separator: ":")
        guard let host = parts.first, let port = parts.count == 1 ? 53 : UInt16(parts[1]) else { return [] }
        let all = await HostResolver.addresses(of: String(host))
        return (all.prefix(1) + all.filter { $0.isIPv4 != all.first?.isIPv4 }.prefix(1)).map {
            SocketAddress(ip: $0, port: port)
        }
    }
}
