import Foundation
import Testing

/// The kernel's error number stands in a place that the next call overwrites. So it is read before any words are put
/// together, which may call the system: nowhere stands `errno` behind an interpolation of the same statement.
@Suite("Error numbers are read in time")
struct ErrorNumberTests {
    private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()

    /// The lines on which `errno` is read after words were put together in the same statement.
    private static func lateReadings(in source: String) -> [Int] {
        var late: [Int] = []
        var hasWords = false
        for (index, line) in source.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            let code = line.drop { $0 == " " }
            if code.hasPrefix("//") { continue }
            let pieces = code.components(separatedBy: "errno")
            let isRead = pieces.dropFirst().contains { $0.first?.isLetter != true }
            if isRead, hasWords || pieces[0].contains("\\(") { late.append(index + 1) }
            // A statement goes on where a line ends in what needs more, and begins anew behind a brace.
            let goesOn = [",", "(", "+", "?", ":"].contains { code.hasSuffix($0) }
            hasWords = goesOn && (hasWords || code.contains("\\("))
        }
        return late
    }

    @Test("no source reads one behind an interpolation")
    func sources() throws {
        let folder = Self.root.appendingPathComponent("Sources").path
        let files = try FileManager.default.subpathsOfDirectory(atPath: folder).filter { $0.hasSuffix(".swift") }
        #expect(files.count > 100, "the sources were not found")
        for file in files {
            let source = try String(contentsOfFile: "\(folder)/\(file)", encoding: .utf8)
            for line in Self.lateReadings(in: source) { Issue.record("Sources/\(file):\(line) reads errno too late") }
        }
    }

    @Test("this finds what it looks for")
    func finds() {
        let samples = [
            ("throw .failure(\"read \\(path)\", errno)", [1]), ("fail(\n    \"read \\(path)\",\n    errno)", [3]),
            ("\"\\(path): \\(reason(errno))\"", [1]),
            ("let code = errno\nfail(\"read \\(path)\", code)", []), ("// \\(x) errno", []),
            ("say(\"\\(path)\")\nreturn errno", []), ("\"\\(errnoDescription(code))\"", []),
        ]
        for (source, lines) in samples { #expect(Self.lateReadings(in: source) == lines, "\(source)") }
    }
}
