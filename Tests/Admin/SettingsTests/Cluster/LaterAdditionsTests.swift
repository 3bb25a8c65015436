import ClusterState
import Testing

@testable import Settings

@Suite("Keeping what was added after a backup")
struct LaterAdditionsTests {
    private func restore(_ saved: String, over current: String) throws -> (SettingsRestore, SettingValues) {
        let editor = try Sample.editor(current)
        let plan = SettingsRestore(
            try Sample.values(saved), editor: editor,
            mode: .init(isBlank: false, restoresCredentials: true, keepsAdded: true))
        return (plan, editor.values.applying(plan.edits + plan.held))
    }

    @Test("an app keeps its new variable, and gets its old port")
    func fields() throws {
        let current = #"app = [{ name = "a", path = "/a", port = 9000, env = { KEY = "hush" } }]"#
        let (plan, values) = try restore(#"app = [{ name = "a", path = "/a", port = 8000 }]"#, over: current)
        #expect(plan.losses == ["The app a no longer gets KEY."])
        #expect(values == (try Sample.values(current.replacing("9000", with: "8000"))))
    }

    @Test("an app of the backup that conflicts with a kept one is left out and named")
    func conflict() throws {
        let current = #"app = [{ name = "new", path = "/a", port = 8000 }]"#
        let (plan, values) = try restore(current.replacing("new", with: "old"), over: current)
        #expect(values == (try Sample.values(current)))
        #expect(plan.notes.contains { $0.hasPrefix("app.old isn't restored") })
    }

    @Test("a restored secret never goes to a server that was set later")
    func secret() throws {
        let saved = #"dns = { provider = "duckdns", secret = "old" }"#
        let current = #"dns = { provider = "duckdns", secret = "new", server = "https://dns.example.org" }"#
        #expect(try restore(saved, over: current).1 == Sample.values(saved))
    }
}
