import LinuxPlatform
import Testing

@testable import Releases

@Suite("Damage on the disk, and what releases take")
struct StoreVerificationTests {
    private let directory = TemporaryFolder.make()

    private func file(of id: ObjectID) -> String { "store/" + ObjectStore.relativePath(of: id) }

    @Test("a damaged object is found and removed, and the release that lacks it is known")
    func damage() throws {
        let store = try ObjectStore(directory: directory["store"])
        directory.write("site/index.html", "home")
        directory.write("site/big.bin", [UInt8](repeating: 7, count: 300_000))
        let manifest = try store.importAndActivate(directory["site"]).manifest
        let big = try #require(manifest.entries["big.bin"]?.object)
        var read = 0
        let whole = try store.verify(big) { count in
            read += count
            return true
        }
        #expect(whole == .valid && read == 300_000)
        #expect(try store.verify(big) { _ in false } == .cancelled)
        #expect(try store.firstMissingPath(in: manifest.id) == nil)
        directory.write(file(of: big), [UInt8](repeating: 8, count: 300_000))
        #expect(try store.verify(big) { _ in true } == .corrupt)
        #expect(try store.verify(big) { _ in true } == .missing)
        #expect(try store.firstMissingPath(in: manifest.id) == "big.bin")
        #expect(try store.objects(inShard: big.bytes[0]).contains(big) == false)
        // The folder has it yet.
        #expect(try store.importAndSave(directory["site"]).manifest == manifest)
        #expect(try store.firstMissingPath(in: manifest.id) == nil)
        #expect(try store.objects(inShard: big.bytes[0]).contains(big))
    }

    @Test("a release takes what none before it has")
    func sizes() throws {
        let store = try ObjectStore(directory: directory["store"])
        func release(_ files: [String: Int]) throws -> ReleaseID {
            let entries = try files.map { path, count in
                let content = [UInt8](path.utf8) + [UInt8](repeating: 1, count: count)
                return Manifest.Entry(path: path, object: try store.put(content), size: UInt64(content.count))
            }
            return try store.save(Manifest(entries: entries))
        }
        let current = try release(["a": 10_000])
        let older = try release(["a": 10_000, "b": 5000])
        let oldest = try release(["b": 5000, "c": 1])
        let gone = try #require(ReleaseID(String(repeating: "0", count: 64)))
        #expect(store.diskUsage(of: [older, oldest, gone], excluding: [current]) == [8192, 4096, 0])
        #expect(store.diskUsage(of: [oldest], excluding: []) == [8192 + 4096])
    }
}
