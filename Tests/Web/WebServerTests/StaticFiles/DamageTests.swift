import Glibc
import Releases
import Synchronization
import Testing

@testable import WebServer

@Suite("Damaged files")
struct DamageTests {
    private final class Listener: Sendable {
        let told = Mutex<[(object: ObjectID, isBroken: Bool)]>([])
    }

    private func damage(_ content: [UInt8], in store: ObjectStore) throws {
        let name = ObjectID(hashing: content).description
        let file = open("\(store.path)/objects/\(name.prefix(2))/\(name.dropFirst(2))", O_WRONLY)
        guard file >= 0, pwrite(file, "!", 1, 5) == 1 else { throw Unexpected() }
        close(file)
    }

    @Test("a release isn't prepared if an object was discarded after its transfer")
    func discarded() async throws {
        let large = [UInt8](repeating: 2, count: 300_000)
        try await TestServer.with(files: ["index.html": [1]]) { server in
            let object = try server.store.put(large)
            let manifest = try Manifest(entries: [.init(path: "large.bin", object: object, size: UInt64(large.count))])
            _ = try server.site.prepare(manifest, from: server.store, isVerified: true)
            try server.store.discard(object)
            #expect(throws: StoreError.objectMissing(object)) {
                try server.site.prepare(manifest, from: server.store, isVerified: true)
            }
        }
    }

    @Test("a small file that is damaged is not sent, and a large one is looked at once it was")
    func sending() async throws {
        let small = [UInt8](repeating: 1, count: 60_000)
        let large = [UInt8](repeating: 2, count: 70_000)
        let files = ["small.bin": small, "large.bin": large]
        try await TestServer.with(files: files, memory: .init(preloadedBytes: 0, maxFileSize: 0)) { server in
            let listener = Listener()
            server.site.onSuspectedCorruption { object, isBroken in
                listener.told.withLock { $0.append((object, isBroken)) }
            }
            try damage(small, in: server.store)
            #expect(try await server.get("/small.bin").status == 500)
            for _ in 0..<2 { #expect(try await server.get("/large.bin").body == large) }
            let told = listener.told.withLock { $0 }
            #expect(told.map(\.object) == [ObjectID(hashing: small), ObjectID(hashing: large)])
            #expect(told.map(\.isBroken) == [true, false])
            // It has come again.
            try server.store.put(small)
            #expect(try await server.get("/small.bin").body == small)
        }
    }
}
