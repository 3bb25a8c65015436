import ClusterState
@testable import DNS
import Testing

@testable import Settings

struct DNSSettingsTests {
    private static let cloudflare = "[dns]\nprovider = \"cloudflare\"\nsecret = \"hunter2\"\n"

    private func parse(_ lines: String) -> Configuration.LoadResult {
        Configuration.parse("[dns]\n" + lines, file: "f", hostName: "pi")
    }

    @Test("a provider with its credentials is complete without names")
    func providerAlone() throws {
        let file = try Sample.file(Self.cloudflare)
        #expect(file.problems.isEmpty && file.configuration?.dns.hasProvider == true)
    }

    @Test(
        "an incomplete section is a warning, and its provider isn't used",
        arguments: [
            ("provider = 'route53'", "without key_id and secret"), ("names = ['example.org']", "without a provider"),
            ("provider = 'dyndns2'\nkey_id = 'a'\nsecret = 'b'", "without server"),
            ("provider = 'rfc2136'\nkey_id = 'a'\nsecret = '!'\nserver = 'ns.example.org:53'", "Base64"),
            ("provider = 'duckdns'\nsecret = 'b'\nserver = 'example.org'", "must be a URL"),
        ])
    func incomplete(lines: String, message: String) {
        let file = parse(lines)
        #expect(file.configuration?.dns.hasProvider == false)
        #expect(file.problems.map { $0.description.contains(message) } == [true])
    }

    @Test("the update URL from a provider's guide loses its example parameters")
    func pastedUpdateURL() {
        let url = "https://dns.eu.ovhapis.com/nic/update"
        let pasted = TOMLNode.string(url + "?system=dyndns&hostname=$HOSTNAME&myip=$IP")
        #expect(PastedSettings.converting(["server": pasted], in: "dns")["server"] == .string(url))
    }

    @Test(
        "invalid values are refused",
        arguments: [
            "names = ['example']", "names = ['a.*.example.org']", "server = 'https://ann:pw@example.org'",
            "server = 'https://example.org/?token=1'", "server = 'https://'", "secret = \"a\\nb\"",
            "secret = '<secret>'", "home_names = { a = '*.example.org' }",
            "provider = 'duckdns'\nnames = ['a.example.org']\nhome_names = { a = 'a.example.org' }",
            "provider = 'duckdns'\nnames = ['a.duckdns.org']\nhome_names = { b = 'b.a.duckdns.org' }",
            "provider = 'duckdns'\nhome_names = { b = 'b.a.duckdns.org', c = 'c.a.duckdns.org' }",
            "names = [\((0...16).map { "'n\($0).example.org'" }.joined(separator: ","))]",
        ])
    func invalid(lines: String) { #expect(parse(lines).isRejected) }

    @Test("the secret is never shown, but a change of it is noticed")
    func secret() throws {
        let editor = try Sample.editor(Self.cloudflare)
        let changed = try Sample.editor(Self.cloudflare, extra: try editor.set("dns.secret", to: "hunter3"))
        let changes = editor.resolved.configuration.changes(to: changed.resolved.configuration).map(\.description)
        #expect(changes == ["dns.secret: old secret -> new secret"])
        #expect(changed.resolved.configuration.dns.secret == "hunter3")
        let shown = editor.render(includingDefaults: true, includingNodeSettings: true) { _ in nil }
        #expect(!(shown + (try editor.get("dns.secret"))).contains("hunter"))
    }

    @Test("a text without the secret keeps it, unless it names another provider")
    func keepsSecret() throws {
        let editor = try Sample.editor(Self.cloudflare)
        #expect(try editor.apply("dns.provider = 'cloudflare'", name: "f").edits == [])
        let edits = try editor.apply("dns.provider = 'duckdns'", name: "f").edits
        #expect(edits.contains(SettingEdit(SettingKey(["dns", "secret"]), to: nil)))
    }
}
