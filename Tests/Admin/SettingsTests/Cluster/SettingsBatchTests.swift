import ClusterState
import Testing

@testable import Settings

@Suite("Several settings in one change")
struct SettingsBatchTests {
    private func problemPaths(_ assignments: [(String, String?)], in editor: SettingsEditor) -> Set<String?> {
        do {
            _ = try editor.set(assignments)
            return []
        } catch {
            guard case .invalid(let problems) = error else { return [nil] }
            #expect(!"\(error)".contains("hunter2"))
            return Set(problems.map(\.path))
        }
    }

    @Test("settings that need each other can be set together")
    func partners() throws {
        let editor = try Sample.editor()
        #expect(throws: SettingsEditError.self) { try editor.set("git.build", to: "hugo") }
        let edits = try editor.set([("git.build", "hugo"), ("git.folder", "public")])
        #expect(edits == [Sample.edit("git.build", "\"hugo\""), Sample.edit("git.folder", "\"public\"")])
    }

    @Test("edits that cancel each other out are no change")
    func noChange() throws { #expect(try Sample.editor().set([("git.branch", "live"), ("git.branch", nil)]).isEmpty) }

    @Test("the error names each invalid setting")
    func allProblems() throws {
        let assignments: [(String, String?)] = [
            ("http.port", "0"), ("https.names", "[oops"), ("git.branch", "live"),
            ("app.shop", "{ path = \"/shop\", port = 70000, env = { KEY = \"hunter2\" } }"),
        ]
        #expect(problemPaths(assignments, in: try Sample.editor()) == ["http.port", "https.names", "app.shop.port"])
    }

    @Test("another DNS provider doesn't get the old secret unless the change says so")
    func dnsSecret() throws {
        let first = try Sample.editor()
        let edits = try first.set([("dns.provider", "cloudflare"), ("dns.secret", "hunter2")])
        let editor = SettingsEditor(file: first.file, values: first.values.applying(edits))
        #expect(problemPaths([("dns.provider", "duckdns")], in: editor) == ["dns.secret"])
        #expect(try editor.set([("dns.provider", "duckdns"), ("dns.secret", SettingsEditor.mask)]).count == 1)
    }
}
