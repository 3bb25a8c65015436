/// DNS at DuckDNS: one A, one AAAA and one TXT value for a domain, which are served for all names below it too.
struct DuckDNSProvider: DNSProvider {
    private static let zone = "duckdns.org"

    /// DuckDNS's TTL is fixed.
    let capabilities = DNSProviderCapabilities(txt: .singleValue, minTTL: 60)
    private let token: String
    private let endpoint: String
    private let http: any OutsideHTTPTransport
    private let reader: any RecordSetReader
    private let pacer: RequestPacer

    init(
        token: String, endpoint: String?, http: any OutsideHTTPTransport, reader: any RecordSetReader,
        interval: Duration = .seconds(1)
    ) {
        self.token = token
        self.endpoint = URLEncoding.base(endpoint ?? "https://www.duckdns.org")
        self.http = http
        self.reader = reader
        pacer = RequestPacer(interval: interval)
    }

    func recordSets(named name: String, types: [DNSRecordType]) async throws(DNSProviderError) -> [DNSRecordSet] {
        let name = DNSName.normalized(name)
        try DNSName.validate(name)
        let host = try Self.host(of: name)
        var sets: [DNSRecordSet] = []
        for type in types {
            // A cleared TXT record is served as an empty string.
            guard let set = try await reader.recordSet(named: host, type: type, zoneMember: Self.zone),
                set.values != [""]
            else { continue }
            sets.append(DNSRecordSet(name: name, type: type, ttl: set.ttl, values: set.values))
        }
        return sets
    }

    func apply(_ changes: [DNSChange]) async throws(DNSProviderError) {
        for update in try HostUpdate.group(changes, provider: "DuckDNS", host: Self.host(of:)) {
            try await applyAddresses(update)
            if let text = update.newValue(.txt) { try await send([("txt", text)], for: update.host) }
            if update.deletes(.txt) { try await send([("txt", ""), ("clear", "true")], for: update.host) }
        }
    }

    private func applyAddresses(_ update: HostUpdate) async throws(DNSProviderError) {
        var (ipv4, ipv6) = (update.newValue(.a), update.newValue(.aaaa))
        if update.deletes(.a) || update.deletes(.aaaa) {
            // Only both addresses can be cleared, so the one that stays is set again.
            let current = try await recordSets(named: update.host, types: [.a, .aaaa])
            if current.contains(where: { update.deletes($0.type) }) {
                let kept = current.filter { !update.deletes($0.type) }
                ipv4 = ipv4 ?? kept.first { $0.type == .a }?.values.first
                ipv6 = ipv6 ?? kept.first { $0.type == .aaaa }?.values.first
                try await send([("clear", "true")], for: update.host)
            }
        }
        // Without any address, DuckDNS would take that of the sender.
        let parameters = [("ip", ipv4), ("ipv6", ipv6)].compactMap { name, value in value.map { (name, $0) } }
        if !parameters.isEmpty { try await send(parameters, for: update.host) }
    }

    private func send(_ parameters: [(String, String)], for host: String) async throws(DNSProviderError) {
        let query = URLEncoding.query([("domains", String(host.prefix { $0 != "." })), ("token", token)] + parameters)
        let request = OutsideHTTPRequest(url: endpoint + "/update" + query, maxResponseSize: 64 << 10)
        let response = try await pacer.send(request, to: "DuckDNS", over: http)
        if response.status == 429 { throw await pacer.pause(for: response.retryAfter ?? .seconds(300)) }
        switch (response.status, response.text.prefix { !$0.isWhitespace }) {
        case (200, "OK"): return
        case (200, "KO"):
            throw .badCredentials("DuckDNS refuses to update \(host). Check the token, and that the name is yours")
        default: throw .transient("DuckDNS isn't working (HTTP \(response.status))")
        }
    }

    /// The registered domain that `name` is, or lies below.
    private static func host(of name: String) throws(DNSProviderError) -> String {
        let host = name.split(separator: ".").suffix(3).joined(separator: ".")
        guard host.hasSuffix("." + zone), !host.hasPrefix("*") else {
            throw .refused("DuckDNS only has names below \(zone), and \(name) isn't one")
        }
        return host
    }
}
