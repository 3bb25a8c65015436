import ClusterState
import Testing

@testable import Settings

struct SettingsEditorTests {
    private static let foreign = [
        Sample.edit("files.key", "\"hunter2\""), Sample.edit("dns.token", "\"hunter2\""),
        Sample.edit("app.book", "{ env = { URL = \"hunter2\" }, path = \"/book\", port = 8000, token = \"hunter2\" }"),
    ]
    private static let skipped = [
        Sample.edit("app.twin", "{ path = \"/book\", port = 8001 }"), Sample.edit("git.build", "\"hugo\""),
        Sample.edit("http.port", "0"), Sample.edit("git.branch", "["), Sample.edit("protect./locked", "{}"),
        Sample.edit("protect./PRIVATE.users.ben", "\"hunter2\""),
    ]

    @Test(
        "set takes values as people type them",
        arguments: [
            ["http.port", "8080", "http.port", "8080"],
            ["floating.interval", "0.2s", "floating.interval", "\"200ms\""],
            ["git.branch", "2024", "git.branch", "\"2024\""], ["git.branch", "'é'", "git.branch", "\"é\""],
            ["floating.address", "fd00::1", "floating.addresses", "[\"fd00::1\"]"],
            ["floating.addresses", "", "floating.addresses", "[]"],
            ["service.6379.to", "1", "service.6379", "{ to = 1 }"],
            ["sites.a.example.org.listings", "true", "sites.\"a.example.org\"", "{ listings = true }"],
            ["app.b", "{ name = 'b', port = 1, path = '/b/' }", "app.b", "{ path = \"/b\", port = 1 }"],
            ["protect./private.users.b.c", Sample.hash, "protect./private.users.\"b.c\"", "\"\(Sample.hash)\""],
        ])
    func set(words: [String]) throws {
        #expect(try Sample.editor().set(words[0], to: words[1]) == [Sample.edit(words[2], words[3])])
    }

    @Test(
        "set refuses with advice, and without a secret",
        arguments: [
            ["https.redirct", "true", "Did you mean https.redirect?"], ["http.redirect", "true", "https.redirect?"],
            ["log.level", "debug", "Edit bramble.toml"], ["site.listings", "true", "[node] own"],
            ["http.port", "0", "http.port = 0: must be a whole number"], ["http.port", "8000", "app.book.port = 8000"],
            ["app.boook.port", "1", "Did you mean book?"], ["app.book.prot", "1", "Did you mean app.book.port?"],
            ["app.book", "{ prot = 1 }", "app.book.port?"], ["app.book.name", "b", "add a new app"],
            ["https.names", "[bücher.de]", "isn't a valid list"], ["http.port", "1\n[a]", "whole number"],
            ["app.book.env.A=hunter2", "", "without a ="], ["app.book.env", "hunter2", "in braces"],
            ["app.book.env.1", "hunter2", "isn't allowed"], ["app.book.env.A", "<secret>", "no secret to keep"],
            ["app.book.env.A", "hunter2\0", "zero byte"], ["protect./a.users.ann", "hunter2", "no hash"],
            ["protect.a.users.ann", Sample.hash, "must start with /"], ["https.eab_hmac_key", "hunter2!", "Base64"],
            ["https.eab_key_id", "", "config edit"], ["files.key", "hunter2", "isn't a setting"],
            ["files.certificate", "hunter2", "bramble certificate set"], ["files.ssh.a", "hunter2", "bramble ssh-key"],
            ["app.shop.env.A", "hunter2", "path = \"/shop\""],
            ["https.names", "[\"*.example.org\"]", "needs a provider under [dns]"],
            ["https.names", "[\"w*.example.org\"]", "whole first part"], ["https.names", "[\"*.org\"]", "public name"],
        ])
    func refusals(words: [String]) throws {
        let editor = try Sample.editor(file: "node.own = [\"site.listings\"]")
        let message = Sample.message { try editor.set(words[0], to: words[1]) }
        #expect(message.contains(words[2]) && !message.contains("hunter2"), "\(message)")
    }

    @Test("an edit to an app keeps its secrets and the fields of newer versions")
    func keepsFields() throws {
        let editor = try Sample.editor(extra: Self.foreign)
        let value = "{ env = { URL = \"hunter2\" }, path = \"/book\", port = 1, token = \"hunter2\" }"
        let expected = [Sample.edit("app.book", value)]
        #expect(try editor.set("app.book.port", to: "1") == expected)
        #expect(try editor.set("app.book", to: "{ path = '/book', port = 1 }") == expected)
        #expect(try editor.apply(Sample.full.replacing("8000", with: "1"), name: "f").edits == expected)
    }

    @Test("unset removes a setting, an entry, a variable or a private path, but never the last user")
    func unset() throws {
        let editor = try Sample.editor()
        #expect(try editor.unset("https.redirect") == [Sample.edit("https.redirect", nil)])
        #expect(try editor.unset("https.strict") == [])
        #expect(try editor.unset("sites.blog.example.org") == [Sample.edit("sites.\"blog.example.org\"", nil)])
        #expect(try editor.unset("app.book.env.URL") == [Sample.edit("app.book", "{ path = \"/book\", port = 8000 }")])
        #expect(Sample.message { try editor.unset("app.book.port") }.contains("is missing"))
        #expect(try !editor.values.applying(editor.unset("protect./Private/")).keys.contains { $0.isProtection })
        for path in ["protect./private.users.ann", "protect./private.users"] {
            #expect(Sample.message { try editor.unset(path) }.contains("config unset 'protect.\"/private\"'"))
        }
        let two = try Sample.editor(extra: editor.setPassword(hash: Sample.hash, user: "ben", protecting: "/PRIVATE"))
        #expect(try two.unset("protect./private.users.ben") == [Sample.edit("protect./private.users.ben", nil)])
    }

    @Test("a password for a new path makes it private")
    func password() throws {
        #expect(
            try Sample.editor().setPassword(hash: Sample.hash, user: "ann", protecting: "/a/")
                == [Sample.edit("protect./a", "{}"), Sample.edit("protect./a.users.ann", "\"\(Sample.hash)\"")])
    }

    @Test("a skipped value blocks no other change, and a change can put it in force")
    func toleratesSkipped() throws {
        let editor = try Sample.editor(extra: Self.skipped)
        #expect(try editor.set("https.strict", to: "true").count == 1)
        let fixed = try Sample.editor(extra: Self.skipped + editor.set("git.folder", to: "public"))
        #expect(try editor.get("git.build") == "\"\"" && fixed.get("git.build") == "\"hugo\"")
        #expect(Sample.message { try editor.set("app.twin.port", to: "1") }.contains("belongs to the app book"))
    }

    @Test(
        "get returns the value in force",
        arguments: [
            ("https.redirect", "true"), ("http.port", "80"), ("node.name", "\"pi\""), ("floating.interface", "none"),
            ("app.book.strip", "false"), ("service.5432.to", "5432"), ("cluster.key", "\"<secret>\""),
            ("app.book.env", "{ URL = \"<secret>\" }"), ("protect./private.users", "{ ann = \"<secret>\" }"),
        ])
    func get(path: String, value: String) throws { #expect(try Sample.editor(file: Sample.full).get(path) == value) }

    @Test("applying the rendered settings changes nothing", arguments: [true, false], [true, false])
    func renderThenApply(defaults: Bool, nodeSettings: Bool) throws {
        let file = "node.own = [\"floating.addresses\", \"service\"]\nfloating.address = \"10.0.0.2\""
        for extra in [[], Self.foreign, Self.skipped] {
            let editor = try Sample.editor(extra: extra, file: file)
            let text = editor.render(includingDefaults: defaults, includingNodeSettings: nodeSettings) { _ in "a\nb = 1"
            }
            let result = try editor.apply(text, name: "f")
            #expect(result.edits == [] && result.notes.isEmpty, "\(text)")
        }
    }

    @Test("rendered settings have normal sections and their origins")
    func render() throws {
        let editor = try Sample.editor("https.redirect = true\n" + Sample.privatePath + Sample.app)
        #expect(
            editor.render(includingDefaults: false, includingNodeSettings: false) { $0.isProtectedArea ? nil : "oak" }
                == """
                [https]
                redirect = true  # oak

                [[protect]]
                path = "/private"
                users.ann = "<secret>"  # oak

                [[app]]  # oak
                name = "book"
                path = "/book"
                port = 8000

                """)
    }

    @Test("apply resets what the text lacks, but keeps omitted secrets, files and unknown keys")
    func apply() throws {
        let editor = try Sample.editor(extra: Self.foreign)
        let text = "log.level = \"debug\"\nhttps.eab_key_id = \"id\"\n[[protect]]\npath = \"/private\"\n" + Sample.app
        let result = try editor.apply(text, name: "f")
        let removed = ["floating.addresses", "https.redirect", "service.5432", "sites.\"blog.example.org\""]
        #expect(result.edits == removed.map { Sample.edit($0, nil) })
        #expect(result.notes.count == 1 && result.notes[0].contains("log.level"))
        let cleared = try editor.apply("", name: "f")
        #expect(editor.values.applying(cleared.edits).keys.map(\.description).sorted() == ["dns.token", "files.key"])
        #expect(editor.consequences(of: cleared.edits).first == "This makes \"/private\" public.")
    }

    @Test(
        "an error in applied text names its file and line",
        arguments: [
            ("\nhttp.port = 0", 2), ("\n\nhttp.prot = 1", 3), ("\n[", 2), ("http.port = 8000\n" + Sample.app, 1),
            (Sample.app + "env.NEW = \"<secret>\"", 5), (Sample.app + Sample.app, 6),
            ("\n[[protect]]\npath = \"/new\"", 2),
            ("[[protect]]\npath = \"/private\"\nusers = {}", 3),
        ])
    func applyErrors(text: String, line: Int) throws {
        let editor = try Sample.editor()
        let message = Sample.message { try editor.apply(text, name: "new.toml") }
        #expect(message.hasPrefix("new.toml:\(line): "), "\(message)")
    }

    @Test("lines that differ from the cluster are named with the value in force")
    func outOfDate() throws {
        #expect(try Sample.editor(file: Sample.full).outOfDateLines() == [])
        let file =
            "http.port = 81\nhttps.port = 443\n" + Sample.app.replacing("8000", with: "1")
            + Sample.privatePath.replacing(Sample.hash, with: Sample.otherHash)
        #expect(
            try Sample.editor(file: file).outOfDateLines().map { "\($0.line ?? 0) \($0.message)" } == [
                "1 is out of date: the cluster has 80", "6 is out of date: the cluster has 8000",
                "9 is out of date: the cluster has another password for \"ann\"",
            ])
    }

    @Test("no output has a secret")
    func secrets() throws {
        let other = Sample.full.replacing("hunter2", with: "x").replacing(Sample.hmacKey, with: "YQ")
        let editor = try Sample.editor(extra: Self.foreign + Self.skipped, file: other)
        var outputs = [editor.render(includingDefaults: true, includingNodeSettings: true) { _ in nil }]
        outputs += editor.list(includingDefaults: true, includingNodeSettings: true) { _ in nil }.map { "\($0)" }
        outputs += editor.values.map { SettingsEditor.display($0.value, of: $0.key) }
        outputs += editor.outOfDateLines().map(\.description) + editor.resolved.skipped.map(\.reason)
        outputs += try ["app", "app.book.env.URL", "protect", "https.eab_hmac_key"].map { try editor.get($0) }
        for secret in Sample.secrets {
            #expect(!outputs.joined().contains(secret))
            #expect(editor.values.allSatisfy { $0.key.isSecret || !$0.value.contains(secret) })
        }
        #expect(SettingsEditor.display(nil, of: Sample.key("http.port")) == "80")
    }
}
