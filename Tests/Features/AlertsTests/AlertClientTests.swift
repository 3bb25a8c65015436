import Alerting
import FoundationEssentials
import Settings
import Testing

@testable import Alerts
@testable import Outside

@Suite("The requests for alerts")
struct AlertClientTests {
    private static let hostile = "<!channel> @everyone *a* [b](c) {{ d }}\r\nX-Evil: 1 <\u{338}"

    private func message(_ names: [String]) -> AlertMessage {
        AlertMessage(
            names.map { Alert(AlertObservation(AlertSubject(.nodeGone, $0), name: $0, .ok), .raised) }, home: "cabin")
    }

    private func request(_ kind: AlertTarget.Kind, _ names: [String] = [hostile], url: String = "https://example.org/a")
        -> OutsideHTTPRequest
    {
        var target = AlertTarget(name: "x", kind: kind, url: url)
        (target.token, target.chat) = ("1:secret", "-5")
        return AlertRequest.make(message(names), for: target)
    }

    private func text(_ request: OutsideHTTPRequest) throws -> String {
        struct Body: Decodable { let text, content, message: String? }
        let body = try JSONDecoder().decode(Body.self, from: Data(request.body ?? []))
        return try #require(body.text ?? body.content ?? body.message)
    }

    @Test("a name reaches no header, and the URL only encoded", arguments: AlertTarget.Kind.allCases)
    func headers(kind: AlertTarget.Kind) {
        #expect(request(kind).headers == request(kind, ["oak"]).headers && URLText.isValid(request(kind).url))
    }

    @Test("a name has no markup and mentions nobody")
    func markup() throws {
        let slack = try text(request(.slack))
        #expect(slack.hasPrefix("Bramble at cabin: &lt;!channel&gt; @\u{2060}everyone") && !slack.utf8.contains(0x3C))
        #expect(try text(request(.discord)).contains("\\<!channel\\> @\u{2060}everyone \\*a\\* \\[b\\](c)"))
        #expect(try !text(request(.telegram)).contains("@everyone") && !text(request(.homeAssistant)).contains("{{"))
        #expect(try !text(request(.json)).utf8.contains { $0 < 0x20 })
    }

    @Test("two hundred alerts fit into each service's limit, and the rest is counted")
    func limits() throws {
        let names = (0..<200).map { "\($0)" + String(repeating: "*<😀", count: 30) }
        let ntfy = String(decoding: request(.ntfy, names).body ?? [], as: UTF8.self)
        let (discord, telegram) = (try text(request(.discord, names)), try text(request(.telegram, names)))
        #expect(ntfy.utf8.count <= 4095 && discord.utf16.count <= 2000 && telegram.utf16.count <= 4096)
        #expect(ntfy.hasSuffix("And \(201 - ntfy.split(separator: "\n").count) more.") && discord.hasSuffix(" more."))
        #expect(telegram.hasPrefix("Bramble at cabin: 200 problems\n"))
    }

    @Test("each service's URL is completed")
    func urls() {
        #expect(request(.telegram, url: "").url == "https://api.telegram.org/bot1:secret/sendMessage")
        #expect(
            ["https://g.org/", "https://g.org/message"].allSatisfy {
                request(.gotify, url: $0).url == "https://g.org/message"
            })
        #expect(
            request(.ntfy, ["oak"], url: "https://n.org/t?auth=x").url.hasPrefix(
                "https://n.org/t?auth=x&title=Bramble%20at"))
    }

    @Test("a pause is read from the header or the body, and nothing of the body is repeated")
    func responses() {
        func error(_ status: Int, _ body: String = "", header: String? = nil) -> DeliveryError? {
            let headers = header.map { ["retry-after": $0] } ?? [:]
            return AlertClient.error(in: OutsideHTTPResponse(status: status, headers: headers, body: Array(body.utf8)))
        }
        #expect(error(200) == nil && error(204) == nil && error(302) != nil && error(500)?.retryAfter == nil)
        #expect(error(503, header: "7")?.retryAfter == .seconds(7) && error(429)?.retryAfter == .seconds(60))
        #expect(error(429, #"{"retry_after": 2.2}"#)?.retryAfter == .seconds(3))
        #expect(error(429, #"{"parameters": {"retry_after": 1e300}}"#)?.retryAfter == .seconds(3600))
        #expect(error(404, "Cannot POST /secret")?.reason == "It answers with the status 404. Check the URL.")
    }
}
