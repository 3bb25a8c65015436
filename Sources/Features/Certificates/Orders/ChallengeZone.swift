internal import FeatureKit
internal import Outside
internal import Settings

/// Where the TXT values of DNS-01 challenges are written, and when the name servers have them.
protocol ChallengeZone: Sendable {
    /// Whether a name has only one TXT value at a time.
    var hasSingleValue: Bool { get }

    /// Returns the TXT record for the challenge of an ordered name. Throws `refused` if the provider doesn't have it.
    func recordName(for name: String) async throws(DNSProviderError) -> String

    /// Adds values to their records, and returns when the ACME server can see them.
    func publish(_ values: [String: [String]]) async throws(DNSProviderError)
}

/// The zones at the provider that `[dns]` names.
struct ProviderChallengeZone: ChallengeZone {
    let provider: any DNSProvider
    /// Whether other homes use the same records, so that the ACME server may have their values in its cache.
    let isShared: Bool
    private let client = DNSClient()

    private static let maxAliasCount = 3
    private static let pollInterval = Duration.seconds(2)
    /// How long the name servers may take to get a value.
    private static let propagationTimeout = Duration.seconds(180)
    /// How long to wait if no name server answers, as in networks that block port 53.
    private static let unverifiedDelay = Duration.seconds(60)

    var hasSingleValue: Bool { provider.capabilities.txt == .singleValue }

    func recordName(for name: String) async throws(DNSProviderError) -> String {
        var (record, aliasCount) = (PendingAuthorization.txtName(for: name), 0)
        while true {
            do throws(DNSProviderError) {
                _ = try await provider.values(named: record, type: .txt)
                return record
            } catch {
                guard error.isRefusal, aliasCount < Self.maxAliasCount,
                    let target = await explicitAlias(of: record)
                else { throw error }
                (record, aliasCount) = (target, aliasCount + 1)
            }
        }
    }

    /// The target of a CNAME record at `name`. One that comes from a wildcard doesn't count: its target is a record
    /// that wasn't meant for challenges.
    private func explicitAlias(of name: String) async -> String? {
        guard let target = await alias(of: name) else { return nil }
        return await alias(of: "_bramble-none" + name.drop { $0 != "." }) == target ? nil : target
    }

    private func alias(of name: String) async -> String? {
        try? await client.resolve(name, kind: .cname).answers.first { $0.kind == .cname && $0.name == name }?.value
    }

    func publish(_ values: [String: [String]]) async throws(DNSProviderError) {
        let ttl = max(1, provider.capabilities.minTTL)
        for (name, added) in values { try await provider.updateTXT(named: name, adding: added, ttl: ttl) }
        // The name servers themselves are asked next.
        try? await provider.waitForPropagation(timeout: Self.propagationTimeout)
        var mayBeCached = isShared || hasSingleValue
        let start = ContinuousClock.now
        for (name, added) in values {
            if try await waitUntilServed(added, at: name, since: start) { mayBeCached = true }
        }
        // A resolver keeps an earlier answer for its TTL, and an anycast address has more servers than those asked.
        try await sleep(for: .seconds(mayBeCached ? ttl : 0) + Self.pollInterval)
    }

    /// Waits until all name servers that answer have the values. Returns whether the record has other values, too.
    private func waitUntilServed(
        _ values: [String], at name: String, since start: ContinuousClock.Instant
    ) async throws(DNSProviderError) -> Bool {
        var zone: DNSZone?
        while true {
            if zone == nil { zone = try? await client.zone(of: name) }
            var answers: [[String]] = []
            if let zone {
                answers = await client.authoritativeValues(named: name, type: .txt, in: zone).compactMap { $0 }
            }
            let waited = start.duration(to: .now)
            if answers.allSatisfy({ values.allSatisfy($0.contains) }), !answers.isEmpty || waited > Self.unverifiedDelay
            {
                return answers.contains { $0.count > values.count }
            }
            guard waited < Self.propagationTimeout else {
                throw .transient("the name servers don't have the TXT record \(name) after three minutes")
            }
            try await sleep(for: Self.pollInterval)
        }
    }

    private func sleep(for duration: Duration) async throws(DNSProviderError) {
        guard await sleepUnlessCancelled(duration) else { throw .transient("the node is stopping") }
    }
}

extension Ingress {
    /// Creates a client for the provider; nil if there is none that can write TXT records.
    func makeTXTProvider() -> (any DNSProvider)? {
        dnsProvider.map { $0.makeProvider(http: OutsideHTTPClient.forDaemon()) }
            .flatMap { $0.capabilities.txt == .unsupported ? nil : $0 }
    }
}
