import Outside
import Testing

@testable import SystemUpdates

@Suite("The file update.json")
struct UpdateFeedTests {
    private static let digest = String(repeating: "0f", count: 32)
    private static let bundle = #"{"compatible": "pi", "url": "a.raucb", "sha256": "\#(digest)", "size": 123, "x": 1}"#
    private static let valid = #"{"version": "1.2", "notes": {}, "bundles": [\#(bundle)]}"#

    private func parse(_ text: String) throws(OutsideHTTPError) -> UpdateFeed {
        try UpdateFeed(Array(text.utf8), url: "https://example.org/latest/update.json?token=secret")
    }

    @Test("unknown keys are ignored, and a relative URL is beside the file")
    func reads() throws {
        let feed = try parse(Self.valid.replacing("0f", with: "0F"))
        let bundle = try #require(feed.bundles.first)
        #expect(
            feed.version == "1.2" && bundle.compatible == "pi" && bundle.sha256 == Self.digest && bundle.size == 123)
        #expect(bundle.url == "https://example.org/latest/a.raucb")
    }

    @Test(
        "a mistake is named",
        arguments: [
            [valid, "<html>", "isn't an update.json"], ["123", "-1", "isn't an update.json"], ["123", "0", "\"size\""],
            ["1.2", #"1\u001b"#, "\"version\""], ["\"pi\"", "\"\"", "\"compatible\""], [digest, "../x", "\"sha256\""],
            ["a.raucb", "http://example.org/a", "isn't https"],
            [bundle, Array(repeating: bundle, count: 17).joined(separator: ","), "more than 16"],
        ])
    func mistakes(change: [String]) {
        let error = #expect(throws: OutsideHTTPError.self) {
            try parse(Self.valid.replacing(change[0], with: change[1]))
        }
        #expect(error?.description.contains(change[2]) == true)
    }

    @Test("a file over the limit is refused")
    func limit() {
        let padding = String(repeating: " ", count: UpdateFeed.maxSize - Self.valid.utf8.count)
        #expect(throws: Never.self) { try parse(Self.valid + padding) }
        #expect(throws: OutsideHTTPError.self) { try parse(Self.valid + padding + " ") }
    }
}
