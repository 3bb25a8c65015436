import Testing

@testable import Outside

@Suite("DuckDNS and dyndns2")
struct DynamicProviderTests {
    private struct FixedReader: RecordSetReader {
        var values: [DNSRecordType: String] = [.a: "192.0.2.1", .aaaa: "2001:db8::1", .txt: ""]

        func zoneName(of name: String) -> String? { DNSName.candidateZones(of: name).last }

        func recordSet(named name: String, type: DNSRecordType, zoneMember: String) -> DNSRecordSet? {
            values[type].map { DNSRecordSet(name: name, type: type, ttl: 60, values: [$0]) }
        }
    }

    private static let host = "mine.duckdns.org"

    private func change(_ type: DNSRecordType, _ values: String..., name: String = host) -> DNSChange {
        DNSChange(name: name, type: type, ttl: 60, values: values)
    }

    private func duckDNS(_ http: ScriptedHTTP, reader: FixedReader = FixedReader()) -> DuckDNSProvider {
        DuckDNSProvider(token: "hunter2", endpoint: nil, http: http, reader: reader, interval: .zero)
    }

    private func dyndns2(_ http: ScriptedHTTP, endpoint: String? = nil) -> DynDNS2Provider {
        DynDNS2Provider(
            username: "me", password: "hunter2", endpoint: endpoint, http: http, reader: FixedReader(), interval: .zero)
    }

    /// The parameters after the domain and the token, for each request that `changes` cause.
    private func parameters(_ changes: DNSChange..., reader: FixedReader = FixedReader()) async throws -> [String] {
        let http = ScriptedHTTP([.text("OK"), .text("OK")])
        try await duckDNS(http, reader: reader).apply(changes)
        return http.urls.map { $0.replacing("https://www.duckdns.org/update?domains=mine&token=hunter2&", with: "") }
    }

    @Test("DuckDNS gets both addresses in one request, also for names below the domain")
    func addresses() async throws {
        let sent = try await parameters(
            change(.a, "192.0.2.2"), change(.aaaa, "2001:db8::2"), change(.a, "192.0.2.2", name: "*." + Self.host))
        #expect(sent == ["ip=192.0.2.2&ipv6=2001%3Adb8%3A%3A2"])
    }

    @Test("deleting one address at DuckDNS keeps the other, and isn't repeated")
    func deleting() async throws {
        #expect(try await parameters(change(.aaaa)) == ["clear=true", "ip=192.0.2.1"])
        #expect(try await parameters(change(.aaaa), reader: FixedReader(values: [.a: "192.0.2.1"])) == [])
    }

    @Test("DuckDNS's one TXT value is set and cleared")
    func text() async throws {
        #expect(try await parameters(change(.txt, "a b", name: "_acme-challenge." + Self.host)) == ["txt=a%20b"])
        #expect(try await parameters(change(.txt)) == ["txt=&clear=true"])
        #expect(try await duckDNS(ScriptedHTTP([])).values(named: Self.host, type: .txt) == [])
    }

    @Test("what the service can't store is refused without a request")
    func unsupported() async {
        let http = ScriptedHTTP([])
        for change in [change(.a, "192.0.2.1", "192.0.2.2"), change(.a, "192.0.2.1", name: "www.example.org")] {
            #expect(await providerError { try await duckDNS(http).apply([change]) }?.kind == "refused")
        }
        #expect(await providerError { try await dyndns2(http).apply([change(.txt, "a")]) }?.kind == "refused")
        #expect(http.requests.isEmpty)
    }

    @Test(
        "DuckDNS's errors never show the token", arguments: [("KO", "badCredentials"), ("?token=hunter2", "transient")])
    func duckFailures(body: String, kind: String) async {
        let error = await providerError {
            try await duckDNS(ScriptedHTTP([.text(body)])).apply([change(.a, "192.0.2.2")])
        }
        #expect(error?.kind == kind && error?.description.contains("hunter2") == false)
    }

    @Test(
        "a dyndns2 update repeats the address that doesn't change",
        arguments: [("https://example.org/", "/nic/update"), ("https://example.org/v3/update", "/v3/update")])
    func update(endpoint: String, path: String) async throws {
        let http = ScriptedHTTP([.text("good 192.0.2.2\r\nnochg 2001:db8::1\r\n")])
        try await dyndns2(http, endpoint: endpoint).apply([change(.a, "192.0.2.2")])
        #expect(
            http.urls == ["https://example.org\(path)?system=dyndns&hostname=\(Self.host)&myip=192.0.2.2,2001:db8::1"])
        #expect(http.requests[0].headers["Authorization"] == "Basic bWU6aHVudGVyMg==")
    }

    @Test(
        "dyndns2's final answers stop further requests, for the account or for the host",
        arguments: [
            ("badauth", "badCredentials", 1), ("abuse", "badCredentials", 1), ("nohost", "refused", 2),
            ("badsys", "refused", 3), ("911", "throttled", 1), ("<html>", "transient", 3), ("", "transient", 3),
        ])
    func finalAnswers(body: String, kind: String, requestCount: Int) async {
        let http = ScriptedHTTP(Array(repeating: .text(body), count: 3))
        let provider = dyndns2(http)
        for name in [Self.host, Self.host, "other.example.org"] {
            #expect(
                await providerError { try await provider.apply([change(.a, "192.0.2.2", name: name)]) }?.kind == kind)
        }
        #expect(http.requests.count == requestCount)
    }

    @Test("deSEC is told about both families, and gets one request for the equal names of a zone")
    func deSEC() async throws {
        let http = ScriptedHTTP([.text("good"), .text("good")])
        let provider = dyndns2(http, endpoint: "https://update.dedyn.io")
        let names = ["a.org", "*.a.org", "b.org"]
        for name in names.prefix(2) {
            let change = DNSChange(name: name, type: .a, ttl: 60, values: ["192.0.2.2"], expected: ["192.0.2.1"])
            try await provider.apply([change], peers: names)
        }
        try await provider.apply([change(.aaaa, name: "a.org")], peers: names)
        #expect(
            http.urls.map { String($0.drop { $0 != "&" }) } == [
                "&hostname=a.org,%2A.a.org&myipv4=192.0.2.2&myipv6=preserve", "&hostname=a.org&myipv4=preserve&myipv6=",
            ])
    }

    @Test("a missing AAAA record at OVH doesn't stop the updates of the A record")
    func ovh() async {
        let http = ScriptedHTTP([.text("good"), .text("nohost"), .text("good")])
        let provider = dyndns2(http, endpoint: "https://dns.eu.ovhapis.com")
        for address in ["192.0.2.2", "192.0.2.3"] {
            let error = await providerError { try await provider.apply([change(.a, address), change(.aaaa, "::2")]) }
            #expect(error?.description.contains("AAAA") == true)
        }
        #expect(http.urls.map { $0.split(separator: "=").last } == ["192.0.2.2", "::2", "192.0.2.3"])
    }
}
