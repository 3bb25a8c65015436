import LinuxPlatform
import Testing

@testable import Releases

@Suite("Shared manifests")
struct SharedManifestTests {
    private let directory = TemporaryFolder.make()

    private func savedManifest(in store: ObjectStore) throws -> Manifest {
        let manifest = try Manifest(entries: [.init(path: "a", object: store.put([1]), size: 1)])
        try store.save(manifest)
        return manifest
    }

    private func haveSameBuffer(_ left: Manifest, _ right: Manifest) -> Bool {
        left.encoded.withUnsafeBytes { first in right.encoded.withUnsafeBytes { first.baseAddress == $0.baseAddress } }
    }

    @Test("the store returns a shared manifest without a copy, and doesn't retain it")
    func noCopy() throws {
        let store = try ObjectStore(directory: directory["store"])
        let manifest = try savedManifest(in: store)
        do {
            let shared = SharedManifest(manifest, in: store)
            defer { withExtendedLifetime(shared) {} }
            #expect(haveSameBuffer(try store.manifest(manifest.id), manifest))
        }
        #expect(!haveSameBuffer(try store.manifest(manifest.id), manifest))
    }

    @Test("a corrupt or missing file is still an error")
    func damaged() throws {
        let store = try ObjectStore(directory: directory["store"])
        let manifest = try savedManifest(in: store)
        let shared = SharedManifest(manifest, in: store)
        defer { withExtendedLifetime(shared) {} }
        directory.write("store/releases/\(manifest.id)", "garbage")
        #expect(throws: StoreError.releaseCorrupt(manifest.id)) { try store.manifest(manifest.id) }
        try store.directory.remove("releases/\(manifest.id)")
        #expect(throws: StoreError.releaseMissing(manifest.id)) { try store.manifest(manifest.id) }
    }
}
