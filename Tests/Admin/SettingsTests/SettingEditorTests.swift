import Testing

@testable import Settings

struct SettingEditorTests {
    @Test(
        "a setting is set where it stands, else below the comment that shows it, else at the head of its table",
        arguments: [
            ("", "[a]\nk = 2\n"),
            ("[a]\nk = 1\nx = 1\n", "[a]\nk = 2\nx = 1\n"),
            ("[a]\r\nk = 1\r\nx = 1\r\n", "[a]\r\nk = 2\r\nx = 1\r\n"),
            (
                "[a]\n# About k.\n#k = 1\n\n# About x.\n#x = 1\n",
                "[a]\n# About k.\n#k = 1\nk = 2\n\n# About x.\n#x = 1\n"
            ),
            ("[a]\n\n[b]\n#k = 1\n", "[a]\nk = 2\n\n[b]\n#k = 1\n"),
            ("[b]\nk = 3\n", "[b]\nk = 3\n\n[a]\nk = 2\n"),
            ("[a]", "[a]\nk = 2\n"),
            ("[a]\nk = [\n  1, # one\n  2,\n]\nx = 1\n", "[a]\nk = 2\nx = 1\n"),
            ("[a] # k\n  k  =  1 # said\n", "[a] # k\nk = 2\n"),
            ("\u{FEFF}[a]\nk = 1\n", "\u{FEFF}[a]\nk = 2\n"),
            ("[a]\ns = '''\n[a]\nk = 1\n'''\nk = 1", "[a]\ns = '''\n[a]\nk = 1\n'''\nk = 2"),
        ])
    func sets(text: String, expected: String) throws {
        var editor = SettingEditor(text, file: "f")
        try editor.set("a", "k", to: "2")
        #expect(editor.text == expected)
        let once = editor.text
        try editor.set("a", "k", to: "2")
        #expect(editor.text == once)
    }

    @Test(
        "a form that would have to be guessed is refused, and nothing of the value is told",
        arguments: ["a.k = 1\n", "a = { k = 1 }\n", "a.x = 1\n", "a = 3\n", "[a\n", "[[a]]\nk = 1\n"])
    func refuses(text: String) {
        var editor = SettingEditor(text, file: "f")
        let refusal = #expect(throws: FileEditError.self) { try editor.set("a", "k", to: "\"secret\"") }
        #expect(refusal?.description.contains("secret") == false && refusal?.description.hasPrefix("f") == true)
        #expect(editor.text == text)
    }

    @Test(
        "a setting is taken out with all of its lines",
        arguments: [
            ("[a]\nk = 1\nx = 1\n", "[a]\nx = 1\n"), ("[a]\nk = [\n1,\n]\n", "[a]\n"), ("[a]\nx = 1\n", "[a]\nx = 1\n"),
        ])
    func removes(text: String, expected: String) throws {
        var editor = SettingEditor(text, file: "f")
        try editor.remove("a", "k")
        #expect(editor.text == expected)
    }
}
