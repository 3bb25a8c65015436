import ClusterState

@testable import Settings

extension FuzzTarget {
    private static let secret = "hunter2-hunter2"

    /// The arguments of `bramble config set`: a path, a newline and a value. The value also serves as a stored one.
    static let settingEdit = FuzzTarget("setting-edit", maxLength: 600) {
        [
            "https.redirect\ntrue", "floating.interval\n0.02s", "floating.address\n192.0.2.250", "http.port\n0x50",
            "https.names\n[\"example.org\", 'www.example.org']", "git.branch\n\"caf\\u00e9\"", "service.5432.to\n5433",
            "app.book.env.URL\npostgres://é", "app.shop\n{ path = \"/shop\", port = 8001, env = { A = \"b\" } }",
            "sites.blog.example.org.listings\ntrue", "sites.\"blog.example.org\"\n{}", "node.name\n[1.5, { a = [] }]",
            "protect.\"/a b\".users.ann\n$2b$10$IVCgVO76RF1H0Bcg8uHT9us41ybJkSEVEtsj1OVbYddcYSkpCCf/a",
        ].map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        let path = String(decoding: bytes.prefix { $0 != 10 }, as: UTF8.self)
        let text = String(decoding: bytes.drop { $0 != 10 }.dropFirst(), as: UTF8.self)
        if let line = LineParser.value(text)?.line {
            try require(LineParser.value(line)?.line == line, "a value changes when it is written and parsed: \(line)")
        }
        try require(LineParser.value(TOMLNode.string(text).line) == .string(text), "a string changes on the way")
        let key = SettingKey([path, text])
        try require(LineParser.path(key.description)?.map(\.text) == key.parts, "a key changes on the way: \(key)")

        let file = Configuration.parse("", file: "f", hostName: "pi")
        let values = [SettingKey(["app", "book"]): "{ env = { KEY = \"\(secret)\" }, path = \"/book\", port = 8000 }"]
        let editor = SettingsEditor(file: file, values: values)
        var outputs = [try? editor.get(path)].compactMap { $0 }
        var edits = (try? editor.unset(path)) ?? []
        do throws(SettingsEditError) {
            edits = try editor.set(path, to: text)
        } catch {
            outputs.append(error.description)
        }
        let next = SettingsEditor(file: file, values: values.applying(edits))
        try require(next.resolved.skipped.isEmpty, "an accepted edit isn't in force: \(next.resolved.skipped)")
        let shown = next.render(includingDefaults: true, includingNodeSettings: true) { _ in path }
        try require((try? next.apply(shown, name: "f"))?.edits == [], "applying the output changes something: \(shown)")
        for output in outputs + [shown] {
            try require(!output.contains(secret) || (path + text).contains(secret), "a secret is shown")
            try require(output.utf8.allSatisfy { $0 >= 32 || $0 == 10 }, "a control character is shown")
        }
    }
}
