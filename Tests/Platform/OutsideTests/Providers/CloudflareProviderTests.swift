import FoundationEssentials
import Testing

@testable import Outside

@Suite("Cloudflare")
struct CloudflareProviderTests {
    private static let name = "example.org"
    private static let zone = success(#"[{"id":"z","name":"example.org","status":"active"}]"#)

    private static func success(_ result: String, pages: Int = 1) -> OutsideHTTPResponse {
        .text(#"{"success":true,"errors":[],"result":\#(result),"result_info":{"total_pages":\#(pages)}}"#)
    }

    private static func failure(_ code: Int, status: Int, headers: [String: String] = [:]) -> OutsideHTTPResponse {
        let body = #"{"success":false,"errors":[{"code":\#(code),"message":"no hunter2"}],"result":null}"#
        return .text(body, status: status, headers: headers)
    }

    private static func texts(_ values: String..., pages: Int = 1) -> OutsideHTTPResponse {
        let records = values.map {
            #"{"id":"\#($0)","name":"example.org","type":"TXT","content":"\"\#($0)\"","ttl":60}"#
        }
        return success("[\(records.joined(separator: ","))]", pages: pages)
    }

    private func provider(_ http: ScriptedHTTP) -> CloudflareProvider {
        CloudflareProvider(api: CloudflareAPI(token: "hunter2", endpoint: nil, http: http, interval: .zero))
    }

    private func batches(_ http: ScriptedHTTP) throws -> [CloudflareBatch] {
        try http.bodies.map { try JSONDecoder().decode(CloudflareBatch.self, from: Data($0.utf8)) }
    }

    private func change(_ values: [String], expected: [String]?) -> DNSChange {
        DNSChange(name: Self.name, type: .txt, ttl: 5, values: values, expected: expected)
    }

    @Test("the zone is looked up once, and all pages are read")
    func reading() async throws {
        let http = ScriptedHTTP([Self.zone, Self.texts("b", pages: 2), Self.texts("a", pages: 2), Self.texts()])
        let provider = provider(http)
        #expect(try await provider.values(named: Self.name, type: .txt) == ["a", "b"])
        #expect(try await provider.values(named: Self.name, type: .txt) == [])
        #expect(
            http.urls[2].hasPrefix("https://api.cloudflare.com/client/v4/zones/z/dns_records?name.exact=example.org"))
        #expect(http.urls[2].hasSuffix("&page=2"))
    }

    @Test("an address is patched, a duplicate deleted, and a new one proxied like the others")
    func addresses() {
        let old = ["1", "2"].map {
            CloudflareRecord(id: $0, name: Self.name, type: "A", content: "192.0.2.1", proxied: true)
        }
        var batch = CloudflareBatch()
        batch.add(DNSChange(name: Self.name, type: .a, ttl: 60, values: ["192.0.2.2"]), records: old, ttl: 60)
        batch.add(DNSChange(name: Self.name, type: .aaaa, ttl: 60, values: ["2001:db8::1"]), records: old, ttl: 60)
        #expect(batch.patches == [CloudflareRecord(id: "2", name: Self.name, type: "A", content: "192.0.2.2", ttl: 1)])
        #expect(batch.deletes == [CloudflareRecord(id: "1")])
        #expect(batch.posts?.map(\.proxied) == [true])
    }

    @Test("adding a TXT value leaves the others alone")
    func addingText() async throws {
        let http = ScriptedHTTP([Self.zone, Self.texts("a"), Self.texts("a"), Self.success("{}"), Self.texts("a", "b")])
        try await provider(http).updateTXT(named: Self.name, adding: ["b"], ttl: 5)
        let post = CloudflareRecord(name: Self.name, type: "TXT", content: #""b""#, ttl: 60)
        #expect(try batches(http) == [CloudflareBatch(posts: [post])])
    }

    @Test("nothing is written if the values aren't the expected ones")
    func stale() async {
        let http = ScriptedHTTP([Self.zone, Self.texts("theirs")])
        #expect(
            await providerError { try await provider(http).apply([change(["ours"], expected: ["old"])]) } == .conflict)
        #expect(http.bodies.isEmpty)
    }

    @Test("if a concurrent batch succeeded too, reading back finds it, and our record is withdrawn")
    func race() async throws {
        let http = ScriptedHTTP([
            Self.zone, Self.texts("old"), Self.success(#"{"posts":[{"id":"ours"}]}"#), Self.texts("ours", "theirs"),
            Self.success("{}"),
        ])
        #expect(
            await providerError { try await provider(http).apply([change(["ours"], expected: ["old"])]) } == .conflict)
        #expect(try batches(http).map { $0.deletes?.map(\.id) } == [["old"], ["ours"]])
    }

    @Test(
        "failures are told apart, and never show the token",
        arguments: [
            (failure(10000, status: 403), "badCredentials"), (failure(6003, status: 400), "badCredentials"),
            (failure(81044, status: 404), "conflict"), (failure(81058, status: 400), "conflict"),
            (failure(9005, status: 400), "refused"), (failure(1, status: 503), "transient"),
            (.text("<html>hunter2", status: 403), "transient"), (success("7"), "transient"), (success("[]"), "refused"),
        ])
    func failures(response: OutsideHTTPResponse, kind: String) async {
        let error = await providerError {
            try await provider(ScriptedHTTP([response])).values(named: Self.name, type: .a)
        }
        #expect(error?.kind == kind && error?.description.contains("hunter2") == false)
    }

    @Test("after 429, nothing is sent until Retry-After has passed")
    func throttling() async {
        let http = ScriptedHTTP([Self.failure(971, status: 429, headers: ["retry-after": "3000"]), Self.zone])
        let provider = provider(http)
        let first = await providerError { try await provider.values(named: Self.name, type: .a) }
        #expect(first == .throttled(retryAfter: .seconds(3000)))
        #expect(await providerError { try await provider.values(named: Self.name, type: .a) }?.kind == "throttled")
        #expect(http.requests.count == 1)
    }

    @Test("credentials can't be printed")
    func printing() {
        var text = ""
        dump(DNSCredentials.cloudflare(token: "hunter2"), to: &text)
        #expect(!(text + String(reflecting: DNSCredentials.duckDNS(token: "hunter2"))).contains("hunter2"))
    }

    @Test(
        "a batch that is refused with an unknown code is a conflict if the record has changed",
        arguments: [("theirs", "conflict"), ("old", "refused")])
    func unknownRefusal(value: String, kind: String) async {
        let http = ScriptedHTTP([Self.zone, Self.texts("old"), Self.failure(1004, status: 400), Self.texts(value)])
        #expect(
            await providerError { try await provider(http).apply([change(["ours"], expected: ["old"])]) }?.kind == kind)
    }

    @Test(
        "names in replies may be in Unicode",
        arguments: [
            ("Bücher-Müller.de.", "xn--bcher-mller-thbg.de"), ("пример.рф", "xn--e1afmkfd.xn--p1ai"),
            ("例え.jp", "xn--r8jz45g.jp"),
        ])
    func unicode(listed: String, name: String) async throws {
        let http = ScriptedHTTP([
            Self.success(#"[{"id":"y","name":"öl.de"},{"id":"z","name":"\#(listed)"}]"#),
            Self.success(#"[{"id":"r","name":"\#(listed)","type":"A","content":"192.0.2.1"}]"#),
        ])
        #expect(try await provider(http).values(named: name, type: .a) == ["192.0.2.1"])
        #expect(http.urls[1].contains("/zones/z/"))
    }
}
