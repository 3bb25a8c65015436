internal import Synchronization

/// Reads record sets for a provider whose API can only write.
protocol RecordSetReader: Sendable {
    /// The record set, from the servers of the zone that contains `zoneMember`; nil if it doesn't exist.
    func recordSet(named name: String, type: DNSRecordType, zoneMember: String) async throws(DNSProviderError)
        -> DNSRecordSet?
    /// The name of the zone that contains `name`; nil if it can't be looked up.
    func zoneName(of name: String) async -> String?
}

/// Reads record sets from a zone's authoritative servers, so that no resolver's cache is in the way.
final class AuthoritativeReader: RecordSetReader {
    private let dns: DNSClient
    private let zones = Mutex<[String: (zone: DNSZone, expiry: ContinuousClock.Instant)]>([:])

    init(_ dns: DNSClient) { self.dns = dns }

    func recordSet(
        named name: String, type: DNSRecordType, zoneMember: String
    ) async throws(DNSProviderError) -> DNSRecordSet? {
        let response: DNSMessage
        do throws(DNSQueryError) {
            let servers = try await zone(of: zoneMember).servers.flatMap { $0 }
            response = try await dns.query(name, kind: DNSRecord.Kind(type), servers: servers)
        } catch {
            zones.withLock { $0[zoneMember] = nil }
            throw .transient("\(name) can't be looked up: \(error)")
        }
        if let alias = response.records(named: name, kind: .cname).first { throw .cname(at: name, target: alias.value) }
        return response.recordSet(named: name, type: type)
    }

    func zoneName(of name: String) async -> String? { try? await zone(of: name).name }

    private func zone(of name: String) async throws(DNSQueryError) -> DNSZone {
        if let entry = zones.withLock({ $0[name] }), entry.expiry > .now { return entry.zone }
        let zone = try await dns.zone(of: name)
        zones.withLock { $0[name] = (zone, .now + .seconds(3600)) }
        return zone
    }
}
