import ClusterState
import Testing

@testable import Settings

@Suite("Stray blanks in settings")
struct StrayBlanksTests {
    private let hash = "$2b$10$h/KT9Z9PHPSA0XHWj7Lmb.ZnwrASFlQkdgNt2wnsvkAfJQ4XGx9Sy"

    @Test("a stored path and user work, and can be removed", arguments: [" ", "\u{A0}", "\u{200B}"])
    func stored(blank: String) throws {
        let key = SettingKey(["protect", "/family" + blank, "users", "Ann" + blank])
        let editor = try Sample.editor("", extra: [SettingEdit(key, to: TOMLNode.string(hash).line)])
        #expect(editor.configuration.protect.map(\.summary) == ["/family for Ann"])
        #expect(try editor.unset("protect./family") == [SettingEdit(key, to: nil)])
        // Earlier versions need the keys without blanks.
        let edits = try editor.setPassword(hash: hash, user: "Ann", protecting: "/family")
        #expect(edits.map(\.key.parts) == [["protect", "/family"], ["protect", "/family", "users", "Ann"]])
    }

    private func user(_ name: String, of path: String) -> SettingEdit {
        SettingEdit(SettingKey(["protect", path, "users", name]), to: TOMLNode.string(hash).line)
    }

    private func summaries(_ edits: [SettingEdit]) throws -> [String] {
        try Sample.editor("", extra: edits).configuration.protect.map(\.summary)
    }

    @Test(
        "a user of a path with blanks gets into the one without only when added", arguments: ["/family ", "/ family"])
    func shadowed(path: String) throws {
        let stored = [user("ann", of: "/family"), user("bob", of: path)]
        #expect(try summaries(stored) == ["/family for ann"])
        let editor = try Sample.editor("", extra: stored)
        #expect(try summaries(stored + editor.unset("protect./family")).isEmpty)
        let edits = try editor.setPassword(hash: hash, user: "bob", protecting: "/family")
        #expect(try summaries(stored + edits) == ["/family for ann, bob"])
    }

    @Test("a path that is only stored with a blank keeps its users when it gets another one")
    func migration() throws {
        let stored = [user("ann", of: "/family ")]
        let edits = try Sample.editor("", extra: stored).setPassword(hash: hash, user: "bob", protecting: "/family")
        #expect(try summaries(stored + edits) == ["/family for ann, bob"])
    }

    @Test("a file with both spellings gets a warning, and only the users of the one without blanks")
    func shadowedSection() throws {
        let file = try Sample.file("[[protect]]\npath = \"/private \"\nusers.bob = \"\(hash)\"\n" + Sample.privatePath)
        #expect(try file.clusterValues == Sample.file(Sample.privatePath).clusterValues)
        #expect(file.problems.map(\.path) == ["protect[0].path"])
    }

    @Test("variables, files, arguments and passwords keep their blanks")
    func verbatim() throws {
        let typed = """
            app = [{ name = "a ", env = { "B " = " c " } }]
            hooks.on_leader = ["/bin/echo ", " d "]
            dns = { provider = "dyndns2 ", secret = " e " }
            tunnel = [{ files = { key = "OpenSSH needs the last newline\\n" } }]
            """
        let expected = """
            app = [{ name = "a", env = { B = " c " } }]
            hooks.on_leader = ["/bin/echo", " d "]
            dns = { provider = "dyndns2", secret = " e " }
            tunnel = [{ files = { key = "OpenSSH needs the last newline\\n" } }]
            """
        #expect(try TOMLDocument(typed).trimmed.root == TOMLDocument(expected).root)
    }
}
