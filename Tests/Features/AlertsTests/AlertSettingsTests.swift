import Alerting
import ClusterState
import Testing

@testable import Alerts
@testable import Settings

@Suite("The settings of alerts")
struct AlertSettingsTests {
    private func parse(_ text: String) -> Configuration.LoadResult {
        Configuration.parse(text, file: "bramble.toml", hostName: "oak")
    }

    @Test(
        "a mistake names its key, and never the secret",
        arguments: [
            ("url", #"kind = "ntfy""#), ("url", #"url = "ftp://hush""#),
            ("url", #"url = "https://a:1#hush@example.org""#),
            ("token", #"url = "https://a:hush@example.org", token = "hush""#),
            ("url", #"url = "https://example.org/hush\r\nX: 1""#), ("url", #"url = "<secret>""#),
            ("token", #"url = "https://example.org", token = "hush hush""#),
            ("token", #"kind = "slack", url = "https://example.org", token = "hush""#),
            ("token", #"kind = "gotify", url = "https://example.org/hush""#),
            ("token", #"kind = "telegram", chat = 5, token = "1:hush/../x""#),
            ("chat", #"kind = "telegram", token = "1:hush""#),
            ("chat", #"url = "https://example.org/hush", chat = "5""#),
        ])
    func mistakes(key: String, fields: String) {
        let problems = parse(#"alert = [{ name = "phone", \#(fields) }]"#).problems
        #expect(
            problems.count == 1 && problems.allSatisfy { $0.path?.hasSuffix(key) == true && !"\($0)".contains("hush") })
    }

    @Test("a change of a secret is noticed, and not shown")
    func changes() throws {
        func configuration(_ secret: String) throws -> Configuration {
            let url = "\"https://example.org/\(secret)\""
            return try #require(
                parse("alert = [{ name = \"a\", url = \(url) }]\nalerts.heartbeat = \(url)").configuration)
        }
        let changes = try configuration("hush").changes(to: try configuration("hush2"))
        #expect(changes.map(\.path) == ["alert", "alerts.heartbeat"] && !"\(changes)".contains("hush"))
    }

    @Test("homes share the targets as credentials, and each has its own heartbeat")
    func crossing() {
        #expect(
            SettingKey(["alert", "phone"]).crossing == .credential
                && SettingKey(["alerts", "heartbeat"]).crossing == .never)
    }
}
