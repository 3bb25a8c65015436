import Testing

@testable import Settings
@testable import TestSupport

/// `BRAMBLE_RECORD=1 make unit PART=Settings ONLY=SettingsTableTests` rewrites the files that are generated from the table.
struct SettingsTableTests {
    private static let project = "\(#filePath)".droppingLastComponent + "/../../.."
    private let all = SettingDefinition.all

    private func expect(_ text: String, at path: String) throws {
        if TestFiles.isRecording { try TestFiles.write(text, to: path) }
        let committed = try TestFiles.read(path)
        let isCurrent = committed == text
        #expect(isCurrent, "\(path) differs from the settings table; run this test with BRAMBLE_RECORD=1")
    }

    @Test("a reload can copy every reloadable setting")
    func reloadableSettingsAreCopied() {
        #expect(SettingDefinition.all.filter { !$0.needsRestart && $0.copy == nil }.map(\.path) == [])
    }

    @Test("the shipped bramble.toml is generated from the table")
    func shippedFile() throws {
        try expect(GeneratedFiles.shippedFile, at: Self.project + "/overlays/bootfs/bramble.toml")
    }

    @Test("the tables in the docs are generated from the table", arguments: GeneratedFiles.tablesByPage.keys.sorted())
    func documentation(page: String) throws {
        let (path, tables) = (Self.project + "/docs/reference/" + page, GeneratedFiles.tablesByPage[page] ?? [])
        var paragraphs = try TestFiles.read(path).split(separator: "\n\n", omittingEmptySubsequences: false)
        let indices = paragraphs.indices.filter { paragraphs[$0].hasPrefix(GeneratedFiles.tableHeader) }
        try #require(indices.count == tables.count)
        for (index, table) in zip(indices, tables) { paragraphs[index] = table[...] }
        if page == "configuration.md" {
            let index = try #require(paragraphs.firstIndex { $0.hasPrefix(GeneratedFiles.perNodeHeader) })
            paragraphs[index] = GeneratedFiles.perNodeParagraph[...]
        }
        try expect(paragraphs.joined(separator: "\n\n"), at: path)
    }

    @Test("the parser knows exactly the declared keys of each plain section")
    func declaredKeys() throws {
        for (section, settings) in Dictionary(grouping: all.filter { !$0.key.isEmpty }, by: \.section) {
            let problems = Configuration.parse("\(section).zzzzzzzz = 1", file: "f", hostName: "pi").problems
            let advice = try #require(problems.first?.advice)
            let known = advice.dropFirst("Known settings: ".count).dropLast().split(separator: ", ").map(String.init)
            let declared = settings.map(\.key) + settings.compactMap(\.alternativeKey)
            #expect(known.sorted() == declared.sorted())
        }
    }

    @Test("each setting has one row, in the table and in listings")
    func hasUniquePaths() {
        #expect(Set(all.map(\.path)).count == all.count)
        #expect(SettingDefinition.listed.map(\.path).sorted() == all.map(\.path).sorted())
    }

    @Test("only settings that describe one machine belong to the node")
    func scopes() {
        let sections = ["cluster", "node", "hooks", "log"]
        let paths = [
            "floating.interface", "floating.priority", "floating.weight", "floating.track_interfaces",
            "site.directory", "http.addresses", "http.access_log", "https.certificate", "https.key", "lights.output",
        ]
        for setting in all {
            let isNode = sections.contains(setting.section) || paths.contains(setting.path)
            #expect(setting.scope == (isNode ? .node : .cluster), "\(setting.path)")
        }
    }

    @Test("a node's settings may differ between nodes, except for the cluster's key and port")
    func mayDiffer() {
        #expect(all.filter { $0.mayDiffer != ($0.scope == .node) }.map(\.path) == ["cluster.key", "cluster.port"])
    }

    @Test("secrets are marked, and neither listings nor problems show them")
    func secrets() throws {
        #expect(
            all.filter(\.isSecret).map(\.path) == [
                "cluster.key", "https.eab_hmac_key", "protect", "app", "service", "registry", "tunnel", "dns.secret",
                "alert",
                "alerts.heartbeat", "backup.secret", "source", "mirror",
            ])
        let secrets = [
            KeyCommandSupport.NewKey().text, "c2VjcmV0LWhtYWM",
            "$2b$10$IVCgVO76RF1H0Bcg8uHT9us41ybJkSEVEtsj1OVbYddcYSkpCCf/a",
        ]
        func parse(suffix: String) -> Configuration.LoadResult {
            let text = """
                cluster.key = "\(secrets[0] + suffix)"
                https = { eab_key_id = "id", eab_hmac_key = "\(secrets[1] + suffix)" }
                protect = [{ path = "/", users = { ann = "\(secrets[2] + suffix)" } }]
                """
            return Configuration.parse(text, file: "f", hostName: "pi")
        }
        let problems = parse(suffix: "!").problems.map(\.description)
        let values = try #require(parse(suffix: "").configuration).settings.map(\.value)
        #expect(problems.count == 3)
        for secret in secrets { #expect(!(problems + values).joined().contains(secret)) }
    }

    @Test("the limits and choices in a setting's type are those that the parser applies")
    func types() {
        let keys = all.flatMap { setting -> [(header: String, key: String, type: SettingType)] in
            if case .sections(let header, let fields) = setting.type { return fields.map { (header, $0.key, $0.type) } }
            return [("[\(setting.section)]", setting.key, setting.type)]
        }
        for (header, key, type) in keys {
            func accepts(_ value: String) -> Bool {
                let problems = Configuration.parse("\(header)\n\(key) = \(value)", file: "f", hostName: "pi").problems
                return !problems.contains { $0.path?.hasSuffix(".\(key)") == true && $0.message.hasPrefix("must be") }
            }
            func expectLimits<Value>(_ values: [Value], _ text: (Value) -> String) {
                #expect(values.map(text).map(accepts) == [false, true, true, false], "\(header) \(key)")
            }
            switch type {
            case .integer(let range):
                expectLimits([range.lowerBound - 1, range.lowerBound, range.upperBound, range.upperBound + 1]) {
                    "\($0)"
                }
            case .size(let range):
                let (min, max) = (range.lowerBound >> 10, range.upperBound)
                expectLimits(["\(min - 1)KB", "\(min)KB", "\(max >> 20)MB", "\(max >> 20 + 1)MB"]) { "\"\($0)\"" }
            case .duration(let range):
                let (min, max, step) = (range.lowerBound, range.upperBound, Duration.milliseconds(10))
                expectLimits([min - step, min, max, max + step]) { "\"\(DurationFormat.format($0))\"" }
            case .choice(let names):
                #expect(names.allSatisfy { accepts("\"\($0)\"") } && !accepts("\"other\""), "\(header) \(key)")
            case .boolean: #expect(accepts("true") && !accepts("1"), "\(header) \(key)")
            case .string, .list, .stringOrList, .table, .sections: break
            }
        }
    }
}
