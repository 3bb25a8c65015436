@testable import Cards
import Testing

@Suite("Broken and oversized YAML")
struct YAMLLimitsTests {
    private static func repeated(_ text: String, _ count: Int) -> String { String(repeating: text, count: count) }

    private static func problem(_ text: String) -> String? {
        do { _ = try UserData(parsing: text) } catch { return error.description }
        return nil
    }

    @Test(
        "an error gives the line, and quotes nothing",
        arguments: [
            ("a: 1\npasswd: \"secret", "line 2"), ("user:\n\tpasswd: secret", "line 2"), ("a: *secret", "line 1"),
            ("secret: 1\nsecret: 2", "twice"), ("[secret]: 1\n[secret]: 2", "twice"), ("a: secret\u{0}", "character"),
            ("a: 1\n---\nb: secret", "line 2"), ("#!/bin/sh\necho secret", "name: value"), ("- secret", "name: value"),
        ])
    func errors(text: String, expected: String) throws {
        let problem = try #require(Self.problem(text))
        #expect(problem.contains(expected) && !problem.contains("secret"))
    }

    @Test("the size is limited")
    func size() {
        #expect(Self.problem(Self.repeated("#", YAMLLimits.maxSize)) == nil)
        #expect(Self.problem(Self.repeated("#", YAMLLimits.maxSize + 1)) == "it is larger than 64 KiB")
    }

    @Test("deep nesting is refused before it can overflow the stack", arguments: ["[", "{a: ", "- ", "? ", "- ? "])
    func depth(level: String) {
        for lineBreak in ["\n", "\r", "\u{85}", "\u{2028}"] {
            let problem = Self.problem("a:\(lineBreak) " + Self.repeated(level, 15_000))
            #expect(problem?.contains("more than") == true)
        }
    }

    @Test("the deepest document that the limits allow is read")
    func deepest() {
        let block = (0..<98).map { Self.repeated(" ", $0) + "k:\n" }.joined() + Self.repeated(" ", 99)
        #expect(Self.problem(block + Self.repeated("[a: ", 200) + Self.repeated("]", 200)) == nil)
    }

    @Test("a few aliases work, and a bomb is refused")
    func aliases() throws {
        #expect(try UserData(parsing: "a: &name orchard\nhostname: *name").hostName == "orchard")
        let levels = (1...40).map { "a\($0): &a\($0) [*a\($0 - 1), *a\($0 - 1)]\n" }
        #expect(Self.problem("a0: &a0 x\n" + levels.joined() + "*a40 : 1") == "it has more than 8 aliases (*name)")
    }
}
