import FoundationEssentials
import Testing
import Wire

@Suite("A boxed property")
struct BoxedTests {
    private struct Report: Codable, Hashable {
        @Boxed var counts: [Int]
        @Boxed var name: String?
    }

    @Test("has value semantics")
    func copies() {
        let original = Report(counts: [1])
        var copy = original
        copy.counts.append(2)
        #expect(original == Report(counts: [1]) && copy == Report(counts: [1, 2]) && copy != original)
    }

    @Test("has the same JSON as a plain one", arguments: [#"{"counts":[1]}"#, #"{"counts":[],"name":"a"}"#])
    func coding(json: String) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        let report = try JSONDecoder().decode(Report.self, from: Data(json.utf8))
        #expect(String(decoding: try encoder.encode(report), as: UTF8.self) == json)
    }
}
