/// Reads and changes records at a DNS provider.
///
/// Keep an instance for as long as its credentials stay the same: it caches zones, reuses connections, paces its
/// requests, and sends none while the provider has asked for a pause.
public protocol DNSProvider: Sendable {
    /// What the provider can do.
    var capabilities: DNSProviderCapabilities { get }

    /// The record sets of `types` that exist at `name`, from the provider and not from a cache.
    /// Throws `cname` if a CNAME is in their place, and `refused` for Route 53's aliases and routing.
    func recordSets(named name: String, types: [DNSRecordType]) async throws(DNSProviderError) -> [DNSRecordSet]

    /// Applies `changes`, as one transaction for each zone where the provider has transactions. Zones are changed in
    /// the order of their first change, so put the change that guards the others first.
    func apply(_ changes: [DNSChange]) async throws(DNSProviderError)

    /// Applies the changes of one name. A provider that limits the requests for a zone may also apply them to those of
    /// `peers` that have the same records.
    func apply(_ changes: [DNSChange], peers: [String]) async throws(DNSProviderError)

    /// Waits until the provider reports that its name servers have the last change. Most providers report nothing, and
    /// return at once; `DNSClient` can ask the name servers themselves.
    func waitForPropagation(timeout: Duration) async throws(DNSProviderError)
}

extension DNSProvider {
    /// Leaves the peers alone.
    public func apply(_ changes: [DNSChange], peers: [String]) async throws(DNSProviderError) {
        try await apply(changes)
    }

    /// Returns at once.
    public func waitForPropagation(timeout: Duration) async throws(DNSProviderError) {}

    /// The values of one record set; empty if it doesn't exist.
    public func values(named name: String, type: DNSRecordType) async throws(DNSProviderError) -> [String] {
        try await recordSets(named: name, types: [type]).first?.values ?? []
    }

    /// Adds and removes TXT values at `name`, and keeps all others. A provider with a single value loses the old one.
    public func updateTXT(
        named name: String, adding added: [String] = [], removing removed: [String] = [], ttl: Int = 60
    ) async throws(DNSProviderError) {
        let isSingle = capabilities.txt == .singleValue
        if isSingle, !added.isEmpty {
            return try await apply([DNSChange(name: name, type: .txt, ttl: ttl, values: added)])
        }
        for _ in 0..<5 {
            let old = try await values(named: name, type: .txt)
            let new = old.filter { !removed.contains($0) } + added
            guard Set(new) != Set(old) else { return }
            do {
                return try await apply([DNSChange(name: name, type: .txt, ttl: ttl, values: new, expected: old)])
            } catch {
                guard error == .conflict else { throw error }
                try? await Task.sleep(for: .milliseconds(Int.random(in: 50...500)))
            }
        }
        throw .conflict
    }
}
