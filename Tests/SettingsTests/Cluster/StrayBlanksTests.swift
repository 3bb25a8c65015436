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

    @Test("variables, arguments and passwords keep their blanks")
    func verbatim() throws {
        let typed = """
            app = [{ name = "a ", env = { "B " = " c " } }]
            hooks.on_leader = ["/bin/echo ", " d "]
            dns = { provider = "dyndns2 ", secret = " e " }
            """
        let expected = """
            app = [{ name = "a", env = { B = " c " } }]
            hooks.on_leader = ["/bin/echo", " d "]
            dns = { provider = "dyndns2", secret = " e " }
            """
        #expect(try TOMLDocument(typed).trimmed.root == TOMLDocument(expected).root)
    }
}
