internal import Synchronization
internal import Wire

/// DNS at Amazon Route 53. A batch deletes the record sets as they were read and creates the new ones, which makes it a
/// compare-and-swap.
final class Route53Provider: DNSProvider {
    let capabilities = DNSProviderCapabilities(txt: .full, minTTL: 1)
    private let api: Route53API
    /// The ID of the last change in each zone, until it is known to be in sync.
    private let pendingChanges = Mutex<[String: String]>([:])

    init(api: Route53API) { self.api = api }

    func recordSets(named name: String, types: [DNSRecordType]) async throws(DNSProviderError) -> [DNSRecordSet] {
        let name = DNSName.normalized(name)
        let listed = try await api.recordSets(named: name, in: try await api.zones.zone(of: name, lookup: api.zoneID))
        var sets: [DNSRecordSet] = []
        for type in types {
            guard let set = try Self.simpleSet(of: type, in: listed) else { continue }
            sets.append(DNSRecordSet(name: name, type: type, ttl: set.ttl, values: set.values))
        }
        return sets
    }

    func apply(_ changes: [DNSChange]) async throws(DNSProviderError) {
        for (zone, changes) in try await api.zones.batches(of: changes, lookup: api.zoneID) {
            var listed: [String: [Route53RecordSet]] = [:]
            var (old, new) = ([Route53RecordSet](), [Route53RecordSet]())
            for change in changes {
                let set = change.recordSet
                if listed[set.name] == nil { listed[set.name] = try await api.recordSets(named: set.name, in: zone) }
                let current = try Self.simpleSet(of: set.type, in: listed[set.name] ?? [])
                try change.checkExpected(against: current?.values ?? [])
                let ttl = change.ttl(atLeast: capabilities.minTTL)
                if change.expected == nil, current?.values == set.values, current?.ttl == ttl { continue }
                if let current { old.append(current) }
                if !set.values.isEmpty { new.append(Route53RecordSet(set, ttl: ttl)) }
            }
            guard !old.isEmpty || !new.isEmpty else { continue }
            let changeID = try await api.replace(old, by: new, in: zone)
            pendingChanges.withLock { $0[zone] = changeID }
        }
    }

    func waitForPropagation(timeout: Duration) async throws(DNSProviderError) {
        let deadline = ContinuousClock.now + timeout
        for (zone, changeID) in pendingChanges.withLock({ $0 }) {
            var backoff = Backoff(from: .milliseconds(500), to: .seconds(4))
            while try await !api.isInSync(changeID: changeID) {
                let delay = backoff.next()
                guard .now + delay < deadline else {
                    throw .transient("Route 53 hasn't passed the change to all of its name servers yet")
                }
                try? await Task.sleep(for: delay)
            }
            pendingChanges.withLock { if $0[zone] == changeID { $0[zone] = nil } }
        }
    }

    private static func simpleSet(
        of type: DNSRecordType, in listed: [Route53RecordSet]
    ) throws(DNSProviderError) -> Route53RecordSet? {
        guard let set = listed.first(where: { $0.type == type.rawValue }) else { return nil }
        guard set.isSimple else {
            throw .refused(
                "the \(type.rawValue) record of \(set.name) at Route 53 is an alias or has a routing policy, "
                    + "so it was left as it is")
        }
        return set
    }
}
