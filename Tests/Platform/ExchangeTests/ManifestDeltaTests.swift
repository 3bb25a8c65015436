import Testing
import Wire

@testable import Releases

struct ManifestDeltaTests {
    private func manifest(_ paths: [String: UInt8]) throws -> Manifest {
        try Manifest(
            entries: paths.map { Manifest.Entry(path: $0.key, object: ObjectID(hashing: [$0.value]), size: 1) })
    }

    @Test("a difference turns one list into the other, whatever the names")
    func roundTrip() throws {
        var random = SeededGenerator(seed: 5)
        let parts = ["a", "a-b", "é", "e\u{301}", "\\", "\u{202E}x", "\n", "\u{7F}", "z", "~", " ", "日本", "\u{85}"]
        for _ in 0..<300 {
            let lists = try (0..<2).map { _ in
                var files: [String: UInt8] = [:]
                for _ in 0..<Int.random(in: 0...30, using: &random) {
                    let names = (0...Int.random(in: 0...2, using: &random)).map { _ in
                        parts.randomElement(using: &random) ?? ""
                    }
                    files[names.joined(separator: Bool.random(using: &random) ? "/" : "")] = .random(
                        in: 0...2, using: &random)
                }
                return try manifest(files)
            }
            #expect(ManifestDelta(from: lists[0], to: lists[1]).applied(to: lists[0]) == lists[1])
        }
    }

    @Test("one changed file of ten thousand costs a few hundred bytes")
    func small() throws {
        var files: [String: UInt8] = [:]
        for number in 0..<10_000 { files["pages/\(number).html"] = 0 }
        let old = try manifest(files)
        files["pages/777.html"] = 1
        #expect(ManifestDelta(from: old, to: try manifest(files)).bytes.count < 300)
    }

    @Test("a hostile difference gives no manifest")
    func hostile() throws {
        let old = try manifest(["a": 1, "b": 2])
        var random = SeededGenerator(seed: 6)
        let good = ManifestDelta(from: old, to: try manifest(["a": 1, "c": 3])).bytes
        for _ in 0..<2000 {
            var bytes = good
            bytes[Int.random(in: bytes.indices, using: &random)] = .random(in: 0...255, using: &random)
            bytes.removeLast(Int.random(in: 0...bytes.count / 2, using: &random))
            // Whatever comes of it was checked as any manifest is.
            if let made = ManifestDelta(bytes: bytes).applied(to: old) {
                #expect(try Manifest(decoding: made.encoded) == made)
            }
        }
        #expect(
            ManifestDelta(bytes: [0xFF, 0xFF, 0xFF, 0xFF] + Array(repeating: 0, count: 8)).applied(to: old) == nil)
    }
}
