import Releases
import Testing

@testable import ControlAPI

@Suite("What the daemon says of the files of two releases")
struct ComparisonLineTests {
    private static let object = ObjectID(hashing: [1])

    @Test(
        "a line is read as it was written, whatever the file's name is",
        arguments: ["index.html", "a b/c d.html", "two\nlines", "back\\slash", "end", "failed", "- -"])
    func reads(path: String) {
        for line in [
            ComparisonLine.file(path: path, before: nil, new: Self.object),
            .file(path: path, before: Self.object, new: nil), .failed(path),
        ] {
            #expect(ComparisonLine(line.text) == line && !line.text.contains("\n"))
        }
    }

    @Test("anything else is no line", arguments: ["", "-", "- -", "- x page", "0123 - page", "endless"])
    func refuses(text: String) { #expect(ComparisonLine(text) == nil) }
}
