internal import FoundationEssentials
internal import Synchronization

/// DNS at a service that speaks dyndns2, such as Dyn, No-IP, OVH or deSEC: one A and one AAAA value for a host.
final class DynDNS2Provider: DNSProvider {
    let capabilities = DNSProviderCapabilities(txt: .unsupported, minTTL: 60)
    private let authorization: String
    private let endpoint: DynDNS2Endpoint
    private let http: any OutsideHTTPTransport
    private let reader: any RecordSetReader
    private let pacer: RequestPacer
    /// The failures after which services block clients that go on: by record, and under nil for the account.
    private let finalFailures = Mutex<[String?: DNSProviderError]>([:])
    /// What each host got along with another one, until its name servers have it.
    private let batched = Mutex<[String: (addresses: String, expiry: ContinuousClock.Instant)]>([:])
    private let refusesBatches = Atomic(false)

    init(
        username: String, password: String, endpoint: String?, http: any OutsideHTTPTransport,
        reader: any RecordSetReader, interval: Duration = .seconds(1)
    ) {
        authorization = "Basic " + Data("\(username):\(password)".utf8).base64EncodedString()
        self.endpoint = DynDNS2Endpoint(endpoint ?? "https://members.dyndns.org")
        self.http = http
        self.reader = reader
        pacer = RequestPacer(interval: interval)
    }

    func recordSets(named name: String, types: [DNSRecordType]) async throws(DNSProviderError) -> [DNSRecordSet] {
        let name = DNSName.normalized(name)
        try DNSName.validate(name)
        var sets: [DNSRecordSet] = []
        for type in types {
            if let set = try await reader.recordSet(named: name, type: type, zoneMember: name) { sets.append(set) }
        }
        return sets
    }

    func apply(_ changes: [DNSChange]) async throws(DNSProviderError) { try await apply(changes, peers: []) }

    func apply(_ changes: [DNSChange], peers: [String]) async throws(DNSProviderError) {
        guard !changes.contains(where: { $0.recordSet.type == .txt }) else {
            throw .refused("dyndns2 can't write TXT records")
        }
        let types = [DNSRecordType.a, .aaaa]
        for update in try HostUpdate.group(changes, provider: "dyndns2", host: { $0 }) {
            switch endpoint.dialect {
            case .deSEC: try await sendToDeSEC(update, changes, peers: peers)
            case .ovh:
                for type in types {
                    guard let address = update.newValue(type) else { continue }
                    try await send("myip=" + address, for: [update.host], suffix: " of type \(type.rawValue)")
                }
            case .common:
                guard types.contains(where: { update.newValue($0) != nil }) else { continue }
                var addresses: [String] = []
                for type in types where !update.deletes(type) {
                    // Some services delete or guess the address that an update leaves out, so it is repeated.
                    var address = update.newValue(type)
                    if address == nil { address = try? await values(named: update.host, type: type).first }
                    if let address { addresses.append(address) }
                }
                try await send("myip=" + addresses.joined(separator: ","), for: [update.host])
            }
        }
    }

    private func sendToDeSEC(_ update: HostUpdate, _ changes: [DNSChange], peers: [String])
        async throws(DNSProviderError)
    {
        let value = { (type: DNSRecordType) in update.newValue(type) ?? (update.deletes(type) ? "" : "preserve") }
        let addresses = "myipv4=\(value(.a))&myipv6=\(value(.aaaa))"
        let earlier = batched.withLock { $0.removeValue(forKey: update.host) }
        if let earlier, earlier.addresses == addresses, earlier.expiry > .now { return }
        var others: [String] = []
        if !refusesBatches.load(ordering: .relaxed), let zone = await reader.zoneName(of: update.host) {
            for peer in peers where peer != update.host {
                if await reader.zoneName(of: peer) == zone, await isDue(changes, at: peer) { others.append(peer) }
            }
        }
        do {
            try await send(addresses, for: [update.host] + others)
            batched.withLock { for host in others { $0[host] = (addresses, .now + .seconds(60)) } }
        } catch {
            // A token may be limited to some names.
            guard case .refused = error, !others.isEmpty else { throw error }
            refusesBatches.store(true, ordering: .relaxed)
            try await send(addresses, for: [update.host])
        }
    }

    /// Whether `name` has the values that `changes` replace, and at most one address of each family.
    private func isDue(_ changes: [DNSChange], at name: String) async -> Bool {
        guard let sets = try? await recordSets(named: name, types: [.a, .aaaa]),
            sets.allSatisfy({ $0.values.count < 2 })
        else { return false }
        return changes.allSatisfy { change in
            let values = sets.first { $0.type == change.recordSet.type }?.values ?? []
            return values == change.expected ?? change.recordSet.values
        }
    }

    /// Sends one update. `suffix` tells apart the records of a host that can fail separately.
    private func send(_ addresses: String, for hosts: [String], suffix: String = "") async throws(DNSProviderError) {
        let host = hosts.joined(separator: ", ") + suffix
        if let failure = finalFailures.withLock({ $0[nil] ?? $0[host] }) { throw failure }
        let request = OutsideHTTPRequest(
            url: endpoint.url(hosts: hosts, addresses: addresses), headers: ["Authorization": authorization],
            maxResponseSize: 64 << 10)
        switch DynDNS2Response(try await pacer.send(request, to: "the dyndns2 service", over: http), host: host) {
        case .success: return
        case .pause(let delay): throw await pacer.pause(for: delay)
        case .otherFailure(let error): throw error
        case .accountFailure(let error):
            finalFailures.withLock { $0[nil] = error }
            throw error
        case .hostFailure(let error):
            finalFailures.withLock { $0[host] = error }
            throw error
        }
    }
}
