internal import DNSFailover
internal import FeatureKit
internal import HomeRecords
internal import Outside
internal import Settings
internal import Wire

/// Executes the state machine's calls at the DNS provider.
struct ProviderCallRunner: Sendable {
    let provider: any DNSProvider
    /// Nil unless the provider is Route 53.
    let route53: Route53Failover?
    let ttl: Int
    /// The names that are CNAMEs for another name in `[dns]`, with their targets. They need no records of their own.
    let aliases = LatestValue([String: String]())
    private let hasHTTPS: Bool
    private let settings: DNSSettings

    /// Creates a runner; nil without a provider. It keeps the clients of `previous` if `[dns]` is the same, because they
    /// remember the pauses that the provider has asked for.
    init?(_ inputs: DNSInputs, after previous: ProviderCallRunner? = nil) {
        let kept = previous?.settings == inputs.dns ? previous : nil
        guard let provider = kept?.provider ?? inputs.dns.makeProvider() else { return nil }
        (self.provider, route53, settings) = (provider, kept?.route53 ?? inputs.dns.makeRoute53Failover(), inputs.dns)
        (ttl, hasHTTPS) = (Int(inputs.dns.ttl.components.seconds), inputs.hasHTTPS)
    }

    func run(_ call: ProviderCall) async -> ProviderResult {
        do {
            return try await execute(call)
        } catch {
            return switch error {
            case .conflict: .conflict
            case .throttled(let delay): .throttled(retryAfter: delay)
            case .badCredentials(let reason): .badCredentials(reason)
            case .refused(let reason): .refused(reason)
            case .cname: .refused(error.description)
            case .transient(let reason): .failed(reason)
            }
        }
    }

    /// The record sets and health checks of one home in Route 53's own failover.
    func targets(isPrimary: Bool, _ addresses: AddressPair) -> [Route53Failover.Target] {
        addresses.all.map {
            .init(role: isPrimary ? .primary : .secondary, address: $0, port: hasHTTPS ? 443 : 80, usesHTTPS: hasHTTPS)
        }
    }

    private func execute(_ call: ProviderCall) async throws(DNSProviderError) -> ProviderResult {
        switch call {
        case .readTexts(let name):
            return .texts(try await provider.values(named: OwnerRecord.recordName(for: name), type: .txt))
        case .readAddresses(let name): return .addresses(try await addresses(of: name))
        case .write(let name, let texts, let addresses):
            let peers = settings.names.contains(name) ? settings.names : []
            try await provider.apply(changes(name, texts, addresses), peers: peers)
        case .updateRoute53(let name, let isPrimary, let addresses):
            guard let route53 else { throw .refused("its owner record is for Route 53. Delete that TXT record") }
            _ = try await route53.setUp(name: name, targets: targets(isPrimary: isPrimary, addresses), ttl: ttl)
        }
        return .done
    }

    private func addresses(of name: String) async throws(DNSProviderError) -> [IPAddress] {
        do {
            let sets = try await provider.recordSets(named: name, types: [.a, .aaaa])
            aliases.update { $0[name] = nil }
            return sets.flatMap(\.values).compactMap { IPAddress($0) }
        } catch {
            if case .cname(_, let target) = error {
                let managed = settings.names.first { [$0, $0 + "."].contains(target?.lowercased() ?? "") }
                aliases.update { $0[name] = managed }
            }
            throw error
        }
    }

    /// The owner record comes first, as it guards the others.
    private func changes(
        _ name: String, _ texts: ProviderCall.Replacement<String>?, _ addresses: ProviderCall.Replacement<IPAddress>?
    ) -> [DNSChange] {
        var changes: [DNSChange] = []
        if let texts {
            let recordName = OwnerRecord.recordName(for: name)
            changes.append(DNSChange(name: recordName, type: .txt, ttl: ttl, values: texts.new, expected: texts.old))
        }
        guard let addresses else { return changes }
        var written = texts.flatMap { OwnerRecord(among: $0.new) }?.addresses.all ?? []
        // A write that changes nothing is a refresh.
        if texts == nil, Set(addresses.old) == Set(addresses.new) {
            written = addresses.new.filter { settings.records != ($0.isIPv4 ? .ipv6 : .ipv4) }
        }
        for (type, isIPv4) in [(DNSRecordType.a, true), (.aaaa, false)] {
            let (old, new) = (
                addresses.old.filter { $0.isIPv4 == isIPv4 }, addresses.new.filter { $0.isIPv4 == isIPv4 }
            )
            let isSame = Set(old) == Set(new)
            // Bramble's own record is written even if it is the same, since the TTL may be new.
            guard !isSame || written.contains(where: { $0.isIPv4 == isIPv4 }) else { continue }
            changes.append(
                DNSChange(
                    name: name, type: type, ttl: ttl, values: new.map(\.description),
                    expected: isSame ? nil : old.map(\.description)))
        }
        return changes
    }
}
