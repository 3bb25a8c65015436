import Testing

@testable import Settings

/// The keys of the repeated sections, such as `[[app]]`.
struct SettingFieldTests {
    private let sections = SettingDefinition.all.compactMap {
        row -> (row: SettingDefinition, header: String, fields: [SettingField])? in
        if case .sections(let header, let fields) = row.type { (row, header, fields) } else { nil }
    }

    /// Valid values for the keys whose type and example don't provide one.
    private static let samples = [
        "names": "[\"www.example.org\"]", "fallback": "\"index.html\"", "routes": "[\"example.org/api\"]",
        "check": "\"/up\"", "check_host": "\"example.org\"", "backup": "[\"https://example.org\"]",
        "env": "{ TOKEN = \"x\" }", "token": "\"x\"", "files": "{ key = \"x\" }",
        "trusted_headers": "[\"X-Real-IP\"]", "chat": "\"@name\"", "hugo_version": "\"0.150.0\"",
        "name": "\"x\"", "site": "\"example.org\"", "app": "\"y\"", "previews": "[\"*\"]", "marker": "\"done\"",
        "webhook_secret": "\"0123456789abcdef\"", "bucket": "\"abc\"", "prefix": "\"x\"", "region": "\"x\"",
        "endpoint": "\"https://example.org\"", "key_id": "\"x\"", "secret": "\"x\"", "image": "\"node\"",
        "command": "\"x\"", "build": "\"x\"", "volumes": "[\"/data\"]", "password": "\"x\"", "home": "\"parents\"",
    ]

    private func parse(_ text: String) -> Configuration.LoadResult {
        Configuration.parse(text, file: "f", hostName: "pi")
    }

    /// Returns a valid value that isn't the default.
    private func sample(for field: SettingField) -> String? {
        switch field.type {
        case .boolean: field.defaultValue == "true" ? "false" : "true"
        case .integer(let range): "\(range.upperBound)"
        case .duration(let range): "\"\(DurationFormat.format(range.upperBound))\""
        case .size(let range): "\"\(SizeFormat.format(range.upperBound))\""
        case .choice(let names): names.map { "\"\($0)\"" }.first { $0 != field.defaultValue }
        case .table: field.example?.replacing("…", with: String(repeating: "a", count: 53)) ?? Self.samples[field.key]
        case .string, .list, .stringOrList, .sections: field.example ?? Self.samples[field.key]
        }
    }

    @Test("each declared key is parsed into a property of its own")
    func areParsed() throws {
        for (_, header, fields) in sections {
            var seen: Set = [parse(header).partial]
            for field in fields {
                let value = try #require(sample(for: field), "\(header) \(field.key) needs a sample")
                let isNew = seen.insert(parse("\(header)\n\(field.key) = \(value)").partial).inserted
                #expect(isNew, "\(header) \(field.key)")
            }
        }
    }

    @Test("each declared key is in the docs")
    func areDocumented() {
        let tables = GeneratedFiles.tablesByPage.values.joined()
        for (row, _, _) in sections { #expect(tables.contains(GeneratedFiles.table(of: row.path)), "\(row.path)") }
    }

    @Test("setting a key to its declared default changes nothing")
    func defaults() {
        for (_, header, fields) in sections {
            let lines = fields.compactMap { field in field.defaultValue.map { "\n\(field.key) = \($0)" } }
            let (explicit, implicit) = (parse(header + lines.joined()), parse(header))
            #expect(explicit.partial == implicit.partial && explicit.problems == implicit.problems, "\(header)")
        }
    }

    @Test("a missing key is reported with its example if it is required")
    func required() {
        for (_, header, fields) in sections {
            let advice = parse(header).problems.filter { $0.message == "is missing" }.compactMap(\.advice)
            // An app without an image needs its port.
            #expect(
                advice
                    == fields.filter { $0.isRequired || header == "[[app]]" && $0.key == "port" }.map {
                        "Add it, such as \($0.key) = \($0.example ?? "")."
                    })
        }
    }

    @Test("a problem shows the invalid value unless the key is secret, and a secret key makes its section secret")
    func secrets() throws {
        for (row, header, fields) in sections {
            #expect(row.isSecret == fields.contains(where: \.isSecret), "\(header)")
            for field in fields {
                // The IDs of Telegram's groups are negative numbers.
                let invalid = field.key == "chat" ? "true" : "-1"
                let problems = parse("\(header)\n\(field.key) = \(invalid)").problems
                let problem = try #require(problems.first { $0.line == 2 }, "\(header) \(field.key)")
                // An address may have a password.
                let isHidden = field.isSecret || field.key == "repository"
                #expect(problem.value == (isHidden ? nil : invalid), "\(header) \(field.key)")
            }
        }
    }

    @Test("an app with an image gets a port of its own, and keeps the stated one inside")
    func containerPorts() {
        // These names have the same hash.
        let text = """
            app = [{ name = "an", path = "/a", image = "nginx", port = 80 }, { name = "c0", path = "/c", image = "nginx" }]
            """
        let apps = parse(text).partial?.apps ?? []
        #expect(parse(text).problems.isEmpty && apps.map(\.container.port) == [80, nil])
        #expect(apps.map(\.port) == [21117, 21118])
    }

    @Test("problems in one line come in a fixed order: invalid values, missing keys, unknown keys")
    func orderInOneLine() {
        let problems = parse("app = [{ zzzzzzzz = 1, connect_timeout = 1, queue_timeout = 1, strip = 1 }]").problems
        let keys = ["strip", "queue_timeout", "connect_timeout", "name", "port", "path", "zzzzzzzz"]
        #expect(problems.compactMap(\.path) == keys.map { "app[0].\($0)" })
        #expect(
            problems.last?.advice?.hasSuffix("connect_timeout, queue_timeout, answer_timeout, idle_timeout.") == true)
    }
}
