import NodeCore
import Testing

@testable import Settings
@testable import SystemUpdates

@Suite("The settings under [update]")
struct UpdateSettingsTests {
    private func parse(_ lines: String) -> (update: UpdateSettings?, problems: [String]) {
        let result = Configuration.parse("[update]\n" + lines, file: "f", hostName: "pi")
        return (result.configuration?.update, result.problems.map(\.description))
    }

    @Test("by default, nothing is looked for or installed")
    func defaults() throws {
        let update = try #require(parse("").update)
        #expect(update.feedURL.isEmpty && !update.installs && UpdateSettings.format(update.window) == "04:00-06:00")
    }

    @Test("a window may span midnight, or be the whole day")
    func windows() throws {
        let window = try #require(parse("window = \"23:30 - 01:00\"").update?.window)
        #expect(window.contains(10) && !window.contains(60))
        #expect(try #require(parse("window = \"always\"").update).window == nil)
    }

    @Test(
        "a wrong value is refused",
        arguments: [
            "window = \"never\"", "window = \"04:00-04:00\"", "window = \"4-6\"", "window = 4", "from = true",
            "from = \"file:///update.json\"",
            "from = \"https://me:secret@example.org/\"",
            "from = \"https://example.org/\(String(repeating: "a", count: 2048))\"",
        ])
    func wrong(line: String) {
        let (update, problems) = parse(line)
        #expect(update == nil && problems.count == 1 && problems.joined().contains("must be"))
    }

    @Test("install without a URL gets a warning")
    func installAlone() {
        let (update, problems) = parse("install = true")
        #expect(update?.installs == true && problems.joined().contains("does nothing without from"))
        #expect(parse("install = true\nfrom = \"https://example.org/update.json\"").problems.isEmpty)
    }
}
