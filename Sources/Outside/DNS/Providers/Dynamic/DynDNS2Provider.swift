internal import FoundationEssentials
internal import Synchronization

/// DNS at a service that speaks dyndns2, such as Dyn, No-IP or deSEC: one A and one AAAA value for a host.
final class DynDNS2Provider: DNSProvider {
    let capabilities = DNSProviderCapabilities(txt: .unsupported, minTTL: 60)
    private let authorization: String
    private let url: String
    private let http: any OutsideHTTPTransport
    private let reader: any RecordSetReader
    private let pacer: RequestPacer
    /// The failures after which services block clients that go on: by host, and under nil for the account.
    private let finalFailures = Mutex<[String?: DNSProviderError]>([:])

    init(
        username: String, password: String, endpoint: String?, http: any OutsideHTTPTransport,
        reader: any RecordSetReader, interval: Duration = .seconds(1)
    ) {
        authorization = "Basic " + Data("\(username):\(password)".utf8).base64EncodedString()
        let base = URLEncoding.base(endpoint ?? "https://members.dyndns.org")
        url = URLEncoding.authorityAndPath(of: base).path.isEmpty ? base + "/nic/update" : base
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

    func apply(_ changes: [DNSChange]) async throws(DNSProviderError) {
        guard !changes.contains(where: { $0.recordSet.type == .txt }) else {
            throw .refused("dyndns2 can't write TXT records")
        }
        for update in try HostUpdate.group(changes, provider: "dyndns2", host: { $0 })
        where update.newValue(.a) != nil || update.newValue(.aaaa) != nil {
            if let failure = finalFailures.withLock({ $0[nil] ?? $0[update.host] }) { throw failure }
            var addresses: [String] = []
            for type in [DNSRecordType.a, .aaaa] where !update.deletes(type) {
                // Some services delete or guess the address that an update leaves out, so it is repeated.
                var address = update.newValue(type)
                if address == nil { address = try? await values(named: update.host, type: type).first }
                if let address { addresses.append(address) }
            }
            try await send(addresses, for: update.host)
        }
    }

    private func send(_ addresses: [String], for host: String) async throws(DNSProviderError) {
        // The addresses stay unencoded, as other clients send them.
        let request = OutsideHTTPRequest(
            url: url + URLEncoding.query([("hostname", host)]) + "&myip=" + addresses.joined(separator: ","),
            headers: ["Authorization": authorization], maxResponseSize: 64 << 10)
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
