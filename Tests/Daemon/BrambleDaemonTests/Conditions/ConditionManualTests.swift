import Alerting
import Testing

@testable import TestSupport

@Test("the troubleshooting page has the catalog's conditions, and says what to do about each")
func troubleshootingPageMatchesTheCatalog() throws {
    let root = #filePath.split(separator: "/").dropLast(5).map { "/" + $0 }.joined()
    let tables = try TestFiles.read(root + "/docs/reference/troubleshooting.md").split(separator: "\n### ").dropFirst()
    #expect(tables.count == Condition.Severity.allCases.count)
    for (table, severity) in zip(tables, Condition.Severity.allCases) {
        let rows = table.split(separator: "\n").dropFirst(3)
        let codes = Condition.Code.allCases.filter { $0.definition.severity == severity }
        #expect(rows.count == codes.count)
        for (row, code) in zip(rows, codes) {
            let definition = code.definition
            let delay = definition.delayFactor == 1 ? "30 s" : "\(definition.delayFactor / 2) min"
            let alerts = severity != .advice || definition.traits.contains(.notice)
            let start = "| \(definition.title(for: "…")) | `\(code.rawValue)` | \(alerts ? delay : "never") | "
            #expect(row.hasPrefix(start) && row.hasSuffix(". |"))
        }
    }
}
