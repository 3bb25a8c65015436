import Testing

@testable import Settings
@testable import TestSupport

/// The table of settings in `docs/configuration.md`.
struct ManualSettingsTests {
    /// One line of the table.
    private struct Row {
        let path: String
        let isReloaded: Bool
        let value: String

        /// Nil for a line that is about no setting: `| `[log] level` ↻ | `"info"` | … |`.
        init?(_ line: Substring) {
            let cells = line.split(separator: " | ").map { $0.trimmingPrefix("| ") }
            guard cells.count >= 3, cells[0].hasPrefix("`[") else { return nil }
            path = String(cells[0].dropFirst(2).prefix { $0 != "`" }.replacing("] ", with: ".")).filter {
                !"[]".contains($0)
            }
            isReloaded = cells[0].contains("↻")
            value = String(cells[1]).filter { $0 != "`" }
        }
    }

    private let rows: [Row]
    private let settings: [ConfigurationSetting]

    init(from here: String = #filePath) throws {
        let project = here.split(separator: "/").dropLast(3).map { "/" + $0 }.joined()
        rows = try TestFiles.read(project + "/docs/configuration.md").split(separator: "\n").compactMap(Row.init)
        settings = try #require(Configuration.parse("", file: "", hostName: "pi").configuration).settings
    }

    @Test("it has every setting once")
    func isComplete() {
        let written = ["cluster.keys": "cluster.key", "sites": "sites.\"blog.example.org\""]
        let expected = settings.map { written[$0.path] ?? $0.path } + ["floating.interface"]
        #expect(rows.map(\.path).sorted() == expected.sorted())
    }

    @Test("what it says of each is true: the default, and whether a reload is enough")
    func isTrue() {
        for setting in settings {
            guard let row = rows.first(where: { $0.path == setting.path }) else { continue }
            #expect(row.isReloaded == !setting.needsRestart, "\(row.path)")
            let isDescribed = ["[]", "\"\""].contains(setting.value) && !row.value.contains("\"")
            #expect(
                isDescribed || row.value == setting.value || ["node.name", "https.issuer"].contains(row.path),
                "\(row.path)")
        }
    }
}
