import LinuxPlatform
import Testing

@testable import Releases

@Suite("Releases that a reader holds")
struct ReleaseHoldTests {
    private let directory = TemporaryFolder.make()

    @Test("a release outlasts garbage collection until its last hold ends, whatever happens to its pin")
    func holds() throws {
        let store = try ObjectStore(directory: directory["store"])
        let object = try store.put([1])
        let release = try store.save(Manifest(entries: [.init(path: "a", object: object, size: 1)]))
        let (first, second) = (ReleaseHold([release], in: store), ReleaseHold([release], in: store))
        store.unpin(release)
        first.release()
        try store.removeUnreferenced(keeping: [])
        #expect(try store.firstMissingPath(in: release) == nil)
        second.release()
        #expect(try store.removeUnreferenced(keeping: []).objects == 1)
    }
}
