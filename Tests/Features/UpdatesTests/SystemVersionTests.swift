import Foundation
import Testing
import Updates
import Wire

struct SystemVersionTests {
    @Test("the versions of image/version are ordered by their age")
    func order() throws {
        let texts = [
            "0.1.0~git20261227113052.b6906b7", "0.1.0~git20261227113052.b6906b7.changed",
            "0.1.0~git20261228000000.0000000",
            "0.1.0", "0.1.0+build202701010417", "0.1.0+git20270102000000.abcdef0", "0.9", "0.10", "0.10-1",
            "99999999999999999999999", "1:0.1",
        ]
        let versions = try texts.map { try #require(SystemVersion($0)) }
        #expect(versions.reversed().sorted().map(\.text) == texts)
    }

    @Test(
        "malformed versions are refused",
        arguments: [
            "", "v1", "1 0", "1.0\n", "1.0-", ":1", "a:1", "1:", "1:2:3", "1/2", "1.ä",
            String(repeating: "1", count: 61),
        ])
    func malformed(text: String) { #expect(SystemVersion(text) == nil) }

    @Test("dpkg agrees with the order", .enabled(if: FileManager.default.fileExists(atPath: "/usr/bin/dpkg")))
    func dpkg() throws {
        var random = SeededGenerator(seed: 1)
        let pieces = ["0", "1", "00", "9", "10", ".", ".", "~", "~", "+", "-", "a", "Z", "git"]
        let versions = (0..<300).compactMap { index in
            let tail = (0..<index % 6).compactMap { _ in pieces.randomElement(using: &random) }
            return SystemVersion((index % 20 == 0 ? "1:1" : "1") + tail.joined())
        }
        let sorted = Set(versions).sorted()
        #expect(sorted.count > 150)
        let script =
            #"while [ $# -gt 1 ]; do dpkg --compare-versions "$1" le "$2" || { echo "$1 > $2"; exit 1; }; shift; done"#
        let process = try Process.run(
            URL(fileURLWithPath: "/bin/sh"), arguments: ["-c", script, "sh"] + sorted.map(\.text))
        process.waitUntilExit()
        #expect(process.terminationStatus == 0)
    }
}
