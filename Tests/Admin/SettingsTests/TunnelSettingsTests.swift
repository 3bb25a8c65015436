import ClusterState
import Testing
@testable import Tunnels

@testable import Settings

struct TunnelSettingsTests {
    private static let token =
        "eyJhIjoiYWNjb3VudCIsInQiOiIwZDc5ZDFkMy0wMDAwLTQxZDgtOTY3YS03MzlkOTU2YWEzNDciLCJzIjoiYzJWamNtVjBjdz09In0="
    private static let file = """
        [[tunnel]]
        name = "vps"
        command = "KEY=$TUNNEL_TOKEN connect"
        token = "hunter2"
        files = { key = "hunter2" }

        """

    @Test(
        "the token is found in what Cloudflare's dashboard shows",
        arguments: [
            "TOKEN\n", "sudo cloudflared service install TOKEN", "cloudflared.exe service install TOKEN\r\n",
            "docker run cloudflare/cloudflared:latest tunnel run --token=TOKEN", "eyJ && KEY='TOKEN' run",
        ])
    func findsToken(text: String) throws {
        let pasted = TOMLNode.string(text.replacing("TOKEN", with: Self.token)).line
        let file = try Sample.file("tunnel = [{ name = 'a', kind = 'cloudflare', token = \(pasted) }]")
        #expect(file.configuration?.tunnels.first?.token == Self.token)
        #expect(CloudflareToken.find(in: text.replacing("TOKEN", with: Self.token)) == Self.token)
        #expect(CloudflareToken.find(in: text.replacing("TOKEN", with: Self.token.dropLast(8))) == nil)
    }

    @Test(
        "a mistake is refused with its reason, and without a secret",
        arguments: [
            ["kind = 'cloudflare', token = 'hunter2'", "isn't the token of a Cloudflare tunnel"],
            ["kind = 'cloudflare', token = '\(Self.token)', command = 'x'", "can't be used with kind"],
            ["kind = 'cloudflare', token = '\(Self.token)', port = 7372", "needs port 7373"],
            ["token = 'hunter2'", "command: is missing"], ["command = 'x', port = 8000", "the app book"],
            ["command = 'x', port = 7390", "the tunnel vps"], ["command = 'x ${TUNNEL_TOKEN}'", "on a command line"],
            ["command = 'x hunter22', token = 'hunter22'", "on a command line"],
            ["command = 'x', files = { '../hunter2' = '' }", "a name that isn't allowed"],
            ["command = 'x', files = { token = 'hunter2' }", "a name that isn't allowed"],
            ["command = 'x', token = '<secret>'", "no secret to keep"],
            ["command = 'x', trusted_headers = ['X-Real-IP', 'x-forwarded-for']", "several headers"],
            ["command = 'x', trusted_headers = ['X-Forwarded-User']", "must be CF-Connecting-IP"],
        ])
    func refuses(words: [String]) throws {
        let editor = try Sample.editor(Sample.app + Self.file)
        let message = Sample.message { try editor.set("tunnel.new", to: "{ \(words[0]) }") }
        #expect(message.contains(words[1]) && !message.contains("hunter2") && !message.contains(Self.token))
    }

    @Test("secrets are masked, stay when the shown text is applied, and go when their lines are removed in an editor")
    func keepsSecrets() throws {
        let editor = try Sample.editor(Self.file)
        let shown = editor.render(includingDefaults: false, includingNodeSettings: false) { _ in nil }
        #expect(shown.contains("token = \"<secret>\"") && !shown.contains("hunter2"))
        let without = shown.split(separator: "\n").filter { !$0.contains("<secret>") }.joined(separator: "\n")
        #expect(try editor.apply(shown, name: "f").edits.isEmpty && editor.apply(without, name: "f").edits.isEmpty)
        let removal = try editor.apply(without, name: "f", editedFrom: shown).edits
        #expect(removal == [Sample.edit("tunnel.vps", "{ command = \"KEY=$TUNNEL_TOKEN connect\" }")])
    }

    @Test("a new token is reported as a change, without the token")
    func reportsChange() throws {
        let old = try #require(try Sample.file(Self.file).configuration)
        let new = try #require(try Sample.file(Self.file.replacing("hunter2", with: "other")).configuration)
        #expect(old.changes(to: new).map(\.description) == ["tunnel: old settings -> new settings"])
    }
}
