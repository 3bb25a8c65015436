import ClusterState
import Testing

@testable import Settings
@testable import TestSupport

struct CanonicalValueTests {
    /// Values that aren't the default, for the settings whose type doesn't provide one.
    private static let samples = [
        "floating.addresses": "[\"192.168.1.251\", \"auto\"]", "floating.mdns": "Shop", "site.fallback": "/index.html",
        "git.branch": "live", "git.folder": "./docs/", "git.build": "echo \"a\\b\"\t&& hugo",
        "http.trusted_proxies": "10.0.0.0/8", "http.sign_in_proxies": "10.0.0.1", "http.show_status_to": "nobody",
        "http.status_names": "Pi.example.org", "https.names": "example.org", "https.issuer": "https://ca.example.org/d",
        "https.email": "a@example.org", "https.eab_key_id": "other", "https.eab_hmac_key": "+/+/YQ==",
        "dns.key_id": "key", "dns.secret": "s3cret", "dns.server": "https://dns.example.org/update",
        "dns.names": "*.Example.org.", "dns.homes": "Parents", "dns.home_names": "{ Parents = \"P.example.org\" }",
        "lights.quiet": "21:00 - 06:00", "path": "/b//c/", "names": "www.example.org", "routes": "example.org/api",
        "check": "/other", "service.5432.check": "http://:8008", "check_host": "example.org", "fallback": "index.html",
        "backup": "https://Example.org/", "env": "{ B = \"2\", A = \"1\" }",
        "alerts.heartbeat": "https://example.org/ping", "hugo_version": "v0.150",
        "backup.time": "04:30", "backup.folder": "/srv/backups", "backup.bucket": "other", "backup.prefix": "/a",
        "backup.endpoint": "https://example.org/", "backup.region": "x", "backup.key_id": "other",
        "backup.secret": "other", "update.from": "https://example.org/update.json", "update.window": "23:00 - 01:00",
        "internet.address": "203.0.113.7", "stun_servers": "STUN.example.org", "echo_servers": "https://example.org/",
        "image": "node:22", "command": "node \"a b\"", "build": "npm ci", "volumes": "/a//b/", "home": "parents",
    ]

    private static let base = """
        floating.address = "192.168.1.250"
        git.folder = "public"
        backup = { folder = "/mnt/backups", bucket = "abc", key_id = "id", secret = "\(Sample.hmacKey)" }
        lights.quiet = "22:00-07:00"
        https = { eab_key_id = "id", eab_hmac_key = "\(Sample.hmacKey)" }
        sites."blog.example.org" = {}
        service = [{ port = 5432 }]
        \(Sample.app)
        """

    private func sample(_ path: String, _ type: SettingType, default value: String?) -> String? {
        switch type {
        case .boolean: value == "true" ? "false" : "true"
        case .integer(let range): "\(range.upperBound - 1)"
        case .duration(let range): DurationFormat.format(range.upperBound)
        case .size(let range): SizeFormat.format(range.upperBound)
        case .choice(let names): names.first { "\"\($0)\"" != value }
        default: Self.samples[path] ?? Self.samples[String(path.split(separator: ".").last ?? "")]
        }
    }

    @Test("every setting and field survives set, get, render, apply and a file")
    func everySetting() throws {
        var cases = SettingDefinition.plain.filter { $0.scope == .cluster }.map { ($0.path, $0.type, $0.defaultValue) }
        for (kind, entry) in zip(EntryKind.allCases, ["sites.\"blog.example.org\"", "app.book", "service.5432"]) {
            cases += kind.fields.map { ("\(entry).\($0.key)", $0.type, $0.defaultValue) }
        }
        let before = try Sample.editor(Self.base)
        for (path, type, defaultValue) in cases {
            let text = try #require(sample(path, type, default: defaultValue), "\(path) needs a sample")
            let edits = try before.set(path, to: text)
            let after = try Sample.editor(Self.base, extra: edits)
            #expect(edits.count == 1 && after.resolved.skipped.isEmpty, "\(path)")
            #expect(after.resolved.configuration != before.resolved.configuration, "\(path)")
            #expect(try after.set(path, to: after.get(path)) == [], "\(path)")
            let shown = after.render(includingDefaults: true, includingNodeSettings: true) { _ in nil }
            #expect(try after.apply(shown, name: "f").edits == [], "\(path)")
            guard !edits.contains(where: { $0.key.definition?.isSecret == true }),
                !path.hasSuffix(".env")
            else {
                continue
            }
            let lines = after.render(includingDefaults: false, includingNodeSettings: false) { _ in nil }
            let file = try Sample.file(lines.replacing(SettingsEditor.mask, with: Sample.hmacKey))
            #expect(file.clusterValues == after.values && file.configuration == after.resolved.configuration, "\(path)")
        }
    }

    @Test("a valid file resolves to its own configuration", arguments: ConfigurationCaseTests.names)
    func cases(name: String) throws {
        let text = try TestFiles.read("\(ConfigurationCaseTests.directory)/\(name).toml")
        let file = Configuration.parse(text, file: "f", hostName: "pi")
        guard let expected = file.configuration else {
            #expect(file.clusterValues.isEmpty && file.baselineValues.isEmpty)
            return
        }
        for values in [file.clusterValues, file.nonDefaultClusterValues] {
            let resolved = ResolvedConfiguration(file: file, values: values.sortedByKey.reversed())
            #expect(resolved.configuration == expected && resolved.skipped.isEmpty)
            #expect(resolved.warnings.count == file.problems.count)
        }
    }

    @Test("a file's lines become these keys and values")
    func keys() throws {
        let lines = try Sample.values(Sample.full).sortedByKey.map { "\($0.key) = \($0.value)" }
        #expect(
            lines == [
                "app.book = { env = { URL = \"hunter2\" }, path = \"/book\", port = 8000 }",
                "floating.addresses = [\"192.168.1.250\"]", "https.eab_hmac_key = \"\(Sample.hmacKey)\"",
                "https.eab_key_id = \"id\"", "https.redirect = true", "protect.\"/private\" = {}",
                "protect.\"/private\".users.ann = \"\(Sample.hash)\"", "service.5432 = {}",
                "sites.\"blog.example.org\" = { listings = true }",
            ])
    }

    @Test(
        "the same meaning has the same value",
        arguments: [
            ("floating.interval = \"20ms\"", "floating.interval = '0.02s'"), ("http.port = 81", "http.port = 0x51"),
            ("http.max_upload = \"1GB\"", "http.max_upload = \"1024 mb\""),
            ("http.drain_timeout = \"1.5ms\"", "http.drain_timeout = \"0.0015s\""),
            ("service = [{ port = 5432 }]", "service = [{ to = 5432, port = 5432 }]"),
            (Sample.app, "app = [{ port = 8000, strip = false, env = {}, path = \"/book/\", name = \"book\" }]"),
            ("sites.\"a.org\" = {}", "sites.\"A.org.\".listings = false"),
        ])
    func sameMeaning(one: String, other: String) throws { #expect(try Sample.values(one) == Sample.values(other)) }

    @Test(
        "lines that only look like defaults keep their meaning",
        arguments: [
            "git = { build = \"make\", folder = \".\" }", "app = [{ name = \"a\", port = 8000, routes = [] }]",
            "sites.\"intranet.\" = {}", "http.drain_timeout = \"0.5ms\"",
            "floating = { mode = \"standard\", address = \"fe80::1\" }",
        ])
    func edgeCases(text: String) throws {
        let file = try Sample.file(text)
        let values = file.nonDefaultClusterValues.sortedByKey
        #expect(ResolvedConfiguration(file: try Sample.file(), values: values).configuration == file.configuration)
        #expect(try SettingValues().applying(Sample.editor("").apply(text, name: "f").edits) == file.clusterValues)
    }

    @Test("lines that state the default are sent only on request")
    func defaults() throws {
        let file = try Sample.file("http.port = 80\nhttps.strict = true\nlog.level = \"debug\"")
        #expect(file.clusterValues.count == 2 && file.nonDefaultClusterValues == [Sample.key("https.strict"): "true"])
    }

    @Test(
        "any text is one line that both parsers read back",
        arguments: [
            "\"\\", "a\nb\r\n\t", "\u{1B}[31m\u{7F}\u{85}", "\u{202E}\u{2028}\u{E0001}", "\u{301}é🫐“", "'''#]}", "",
        ])
    func hostileText(text: String) throws {
        let node = TOMLNode.table([text: .array([.string(text), .integer(-1), .boolean(true), .table([:])])])
        #expect(TerminalText.escape(node.line) == node.line)
        #expect(LineParser.value(node.line) == node)
        #expect(try TOMLDocument("a = " + node.line).root["a"] == node)
        #expect(Sample.key(SettingKey(["protect", text]).description).parts == ["protect", text])
    }

    @Test(
        "malformed values aren't read",
        arguments: [
            "", "\"a", "[1 2]", "{ a = 1, a = 2 }", "1\n", "\"\\uD800\"", "x", String(repeating: "[", count: 9999),
        ])
    func malformed(text: String) { #expect(LineParser.value(text) == nil) }

    @Test("a value of more than 32 KB is an error in a file and in a command")
    func sizeLimit() throws {
        let long = String(repeating: "x", count: 32 << 10)
        let file = Configuration.parse("[git]\nfolder = \"a\"\nbuild = \"\(long)\"", file: "f", hostName: "pi")
        #expect(file.isRejected && file.problems.map(\.line) == [3] && file.clusterValues.isEmpty)
        let editor = try Sample.editor("git.folder = \"a\"")
        #expect(Sample.message { try editor.set("git.build", to: long) }.contains("the limit is 32 KB"))
        #expect(try editor.set("git.build", to: String(long.dropFirst(2))).count == 1)
    }

    @Test(
        "[node] own takes only whole cluster settings, and never private pages",
        arguments: [
            ("protect", "private pages"), ("protect./a", "private pages"), ("log.level", "in any case"),
            ("floating.adresses", "Did you mean floating.addresses?"), ("app.book.port", "[\"app.book\"]"),
            ("app.a/b", "small letters"), ("service.x", "by its port"),
        ])
    func invalidOwn(entry: String, advice: String) {
        let file = Configuration.parse("node.own = [\"\(entry)\"]", file: "f", hostName: "pi")
        #expect(file.isRejected && file.problems.first?.description.contains(advice) == true, "\(file.problems)")
    }

    @Test("a change of an app's environment is reported without its values")
    func environment() throws {
        let old = try #require(try Sample.file(Sample.app).configuration)
        let new = try #require(try Sample.file(Sample.app + "env.URL = \"hunter2\"").configuration)
        #expect(new.apps.map(\.environment) == [["URL": "hunter2"]])
        #expect(old.changes(to: new).map(\.description) == ["app: old settings -> new settings"])
    }

    @Test(
        "an error in a secret's line doesn't show it",
        arguments: [
            "env = \"QQ\"", "env = { A = [\"QQ\"] }", "env = { \"A=QQ\" = \"\" }", "env = { 1A = \"QQ\" }",
            "env = { A = \"a\"QQ\" }", "env = { A = \"\\QQ\" }", "env = { A = QQ }", "env.A = 10.77.7.7",
            "env.A = 0x77777777777777777", "env.A = \"QQ\\u0000\"", "env.A = \"<secret>\"",
            "env.PORT = \"QQ\"", "env.RELEASE = \"QQ\"", "env.A = \"QQ\\uFFFE\"",
            "env.A = \"\(String(repeating: "Q", count: 20_000))\"", "[https]\neab_hmac_key = [\"QQ\"]",
        ])
    func secretErrors(line: String) {
        let file = Configuration.parse(Sample.app + line, file: "f", hostName: "pi")
        let text = file.problems.map(\.description).joined()
        #expect(file.isRejected && !text.contains("Q") && !text.contains("77"), "\(text)")
    }
}
