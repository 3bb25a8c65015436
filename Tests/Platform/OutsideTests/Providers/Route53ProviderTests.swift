import Testing

@testable import Outside

@Suite("Route 53")
struct Route53ProviderTests {
    private static let name = "*.example.org"
    private static let zone = OutsideHTTPResponse.text(
        """
        <R><HostedZones>
        <HostedZone><Id>/hostedzone/P</Id><Name>example.org.</Name>
        <Config><PrivateZone>true</PrivateZone></Config></HostedZone>
        <HostedZone><Id>/hostedzone/Z</Id><Name>example.org.</Name></HostedZone>
        <HostedZone><Id>/hostedzone/O</Id><Name>other.org.</Name></HostedZone>
        </HostedZones><IsTruncated>true</IsTruncated><NextDNSName>z.org.</NextDNSName></R>
        """)
    private static let listed = """
        <ResourceRecordSet><Name>\\052.example.org.</Name><Type>TXT</Type><TTL>77</TTL><ResourceRecords>\
        <ResourceRecord><Value>"o" "l\\144"</Value></ResourceRecord></ResourceRecords></ResourceRecordSet>
        """

    private static func page(_ sets: String = "", next: String = "") -> OutsideHTTPResponse {
        .text(
            "<R><ResourceRecordSets>\(sets)</ResourceRecordSets><IsTruncated>\(!next.isEmpty)</IsTruncated>\(next)</R>")
    }

    private static func changeInfo(_ status: String) -> OutsideHTTPResponse {
        .text("<R><ChangeInfo><Id>/change/C1</Id><Status>\(status)</Status></ChangeInfo></R>")
    }

    private static func failure(
        _ code: String, _ message: String = "", status: Int = 400, headers: [String: String] = [:]
    ) -> OutsideHTTPResponse {
        let body = "<ErrorResponse><Error><Code>\(code)</Code><Message>\(message)</Message></Error></ErrorResponse>"
        return .text(body, status: status, headers: headers)
    }

    private func provider(_ http: ScriptedHTTP) -> Route53Provider {
        Route53Provider(
            api: Route53API(accessKeyID: "AKID", secretAccessKey: "hunter2", endpoint: nil, http: http, interval: .zero)
        )
    }

    private func read(_ http: ScriptedHTTP) async -> DNSProviderError? {
        await providerError { try await provider(http).values(named: Self.name, type: .a) }
    }

    @Test("a wildcard's records are read from the public zone, over several pages")
    func reading() async throws {
        let next = #"<NextRecordName>\052.example.org.</NextRecordName><NextRecordType>TXT</NextRecordType>"#
        let http = ScriptedHTTP([Self.zone, Self.page(next: next), Self.page(Self.listed)])
        #expect(try await provider(http).values(named: Self.name, type: .txt) == ["old"])
        let start = "https://route53.amazonaws.com/2013-04-01/hostedzone/Z/rrset?name=%5C052.example.org.&type=TXT"
        #expect(http.urls[2].hasPrefix(start))
    }

    @Test("a change deletes exactly what was listed, and can be awaited")
    func writing() async throws {
        let statuses = ["PENDING", "PENDING", "INSYNC"].map(Self.changeInfo)
        let http = ScriptedHTTP([Self.zone, Self.page(Self.listed)] + statuses)
        let provider = provider(http)
        try await provider.apply([DNSChange(name: Self.name, type: .txt, ttl: 5, values: ["<"], expected: ["old"])])
        let changes = try #require(XMLReader.parse(Array(http.bodies[0].utf8))).descendants(named: "Change")
        #expect(changes.map { $0["Action"]?.text } == ["DELETE", "CREATE"])
        #expect(changes[0]["ResourceRecordSet"] == XMLReader.parse(Array(Self.listed.utf8)))
        #expect(changes[1].descendants(named: "Value").map(\.text) == [#""<""#])
        for _ in 0..<2 { try await provider.waitForPropagation(timeout: .seconds(3000)) }
        #expect(http.urls.filter { $0.hasSuffix("/change/C1") }.count == 2)
    }

    @Test(
        "aliases, routing policies and CNAMEs are left alone",
        arguments: ["<Type>A</Type><AliasTarget/>", "<Type>A</Type><SetIdentifier/>", "<Type>CNAME</Type>"])
    func foreign(fields: String) async {
        let set = #"<ResourceRecordSet><Name>\052.example.org.</Name>\#(fields)</ResourceRecordSet>"#
        let http = ScriptedHTTP([Self.zone, Self.page(set)])
        let change = DNSChange(name: Self.name, type: .a, ttl: 60, values: ["192.0.2.1"])
        #expect(await providerError { try await provider(http).apply([change]) }?.kind == "refused")
        #expect(http.bodies.isEmpty)
    }

    @Test(
        "a busy service is retried a few times, and then left alone",
        arguments: ["Throttling", "PriorRequestNotComplete"])
    func busy(code: String) async {
        #expect(await read(ScriptedHTTP([Self.failure(code), Self.failure(code), Self.zone, Self.page()])) == nil)
        let http = ScriptedHTTP(Array(repeating: Self.failure(code), count: 10))
        #expect(await read(http)?.kind == "throttled")
        #expect(http.requests.count == 4)
    }

    @Test("with a wrong clock, requests are signed with Route 53's time")
    func skew() async {
        let refusal = Self.failure(
            "SignatureDoesNotMatch", status: 403, headers: ["date": "Sun, 06 Nov 1994 08:49:37 GMT"])
        let http = ScriptedHTTP([refusal, Self.zone, Self.page()])
        #expect(await read(http) == nil)
        #expect(http.requests.map { $0.headers["X-Amz-Date"]?.hasPrefix("19941106T") } == [false, true, true])
        #expect(await read(ScriptedHTTP(Array(repeating: refusal, count: 4)))?.kind == "badCredentials")
    }

    @Test(
        "failures are told apart",
        arguments: [
            (failure("AccessDenied", status: 403), "badCredentials"),
            (failure("InternalFailure", status: 500), "transient"),
            (failure("InvalidChangeBatch", "[Tried to delete [name='a.'] but it was not found]"), "conflict"),
            (
                .text(
                    "<InvalidChangeBatch><Messages><Message>but it already exists</Message></Messages></InvalidChangeBatch>",
                    status: 400), "conflict"
            ),
            (failure("InvalidChangeBatch", "is not permitted"), "refused"), (.text("<html></html>"), "transient"),
        ])
    func failures(response: OutsideHTTPResponse, kind: String) async {
        #expect(await read(ScriptedHTTP([Self.zone, response]))?.kind == kind)
    }
}
