import LinuxPlatform
import Testing

@testable import BrambleDaemon
@testable import TestSupport

@Suite("Notices of the system around the daemon")
struct SystemNoticesTests {
    private func read(_ files: [String: String]) throws -> [String] {
        let directory = try TemporaryFolder()
        for (name, text) in files { try TestFiles.write(text, to: directory.file(name)) }
        return SystemNotices(directory: directory.path).read()
    }

    @Test("each file is a text on one line, in the order of their names")
    func texts() throws {
        let notices = try read(["b": "Second,\nof two lines.\n", "a": "First.", ".hidden": "No.", "c": "\n"])
        #expect(notices == ["First.", "Second, of two lines."])
    }

    @Test("that the node has lost its data is known by the name", arguments: [("data", true), ("data-size", false)])
    func lostData(_ name: String, _ isLost: Bool) throws {
        let directory = try TemporaryFolder()
        try TestFiles.write("Something.", to: directory.file(name))
        #expect(SystemNotices(directory: directory.path).reportsDataLoss == isLost)
    }

    @Test("nothing is said where there is nothing")
    func none() { #expect(SystemNotices(directory: "/does/not/exist").read().isEmpty) }

    @Test("what is long, many or unprintable is bounded")
    func bounded() throws {
        let many = Dictionary(uniqueKeysWithValues: (0..<20).map { ("\($0)", String(repeating: "x", count: 5000)) })
        let notices = try read(many)
        #expect(notices.count == SystemNotices.maxCount)
        #expect(notices.allSatisfy { $0.utf8.count == SystemNotices.maxLength })
        #expect(try read(["a": "red \u{1B}[31m"]).allSatisfy { !$0.contains("\u{1B}") })
    }
}
