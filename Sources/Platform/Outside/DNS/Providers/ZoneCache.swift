internal import Synchronization

/// Finds the zone of a name at a provider, and caches for an hour which names are zones.
final class ZoneCache<Zone: Hashable & Sendable>: Sendable {
    /// Asks the provider for the zone of exactly this name; nil if there is none.
    typealias Lookup = (String) async throws(DNSProviderError) -> Zone?

    private let entries = Mutex<[String: (zone: Zone?, expiry: ContinuousClock.Instant)]>([:])
    private let missingZoneAdvice: String

    /// `missingZoneAdvice` ends the error for a name without a zone.
    init(missingZoneAdvice: String) { self.missingZoneAdvice = missingZoneAdvice }

    /// The innermost zone that contains the normalized `name`.
    func zone(of name: String, lookup: Lookup) async throws(DNSProviderError) -> Zone {
        try DNSName.validate(name)
        let candidates = DNSName.candidateZones(of: name)
        for candidate in candidates {
            if let entry = entries.withLock({ $0[candidate] }), entry.expiry > .now {
                if let zone = entry.zone { return zone }
                continue
            }
            let zone = try await lookup(candidate)
            entries.withLock { $0[candidate] = (zone, .now + .seconds(3600)) }
            if let zone { return zone }
        }
        entries.withLock { entries in for candidate in candidates { entries[candidate] = nil } }
        throw .refused("no zone was found for \(name). \(missingZoneAdvice)")
    }

    /// Validates `changes` and groups them by zone, in the order of each zone's first change.
    func batches(
        of changes: [DNSChange], lookup: Lookup
    ) async throws(DNSProviderError) -> [(zone: Zone, changes: [DNSChange])] {
        try DNSChange.validate(changes)
        var batches: [(zone: Zone, changes: [DNSChange])] = []
        for change in changes {
            let zone = try await zone(of: change.recordSet.name, lookup: lookup)
            if let index = batches.firstIndex(where: { $0.zone == zone }) {
                batches[index].changes.append(change)
            } else {
                batches.append((zone, [change]))
            }
        }
        return batches
    }

    /// Forgets everything, after an error that suggests that a zone is gone.
    func removeAll() { entries.withLock { $0 = [:] } }
}
