import Publishing
import Testing
import Wire

@testable import Exchange
@testable import Releases

@Suite(.timeLimit(.minutes(10)))
struct PrefetchTests {
    private let (publisher, worker, standby): (TestNode, TestNode, TestNode)
    private let manifest: Manifest
    private let files = [
        "a.jpg": noise(1000, seed: 1), "b.jpg": noise(2000, seed: 2), "c.mp4": noise(50_000, seed: 3),
    ]

    init() throws {
        var settings = Exchange.Settings.test
        settings.fetching.plan.chunkBytes = 40_000
        (publisher, worker, standby) = (try TestNode(1), try TestNode(2), try TestNode(3, settings: settings))
        manifest = try publisher.publish(files)
    }

    /// Gives the worker one small file and the first 40,000 bytes of the large one.
    private func receiveSome(into transfer: ReleaseTransfer) throws {
        let (small, large) = (try #require(files["a.jpg"]), try #require(files["c.mp4"]))
        #expect(try small.withUnsafeBytes { try transfer.add($0, as: ObjectID(hashing: small)) })
        let id = ObjectID(hashing: large)
        try large.prefix(40_000).withUnsafeBytes { try transfer.write($0, of: id, at: 0) }
        transfer.finishPart(of: id, at: 0, count: 40_000)
    }

    @Test("a fetch continues with what a prefetch has copied, also inside a file", arguments: [false, true])
    func resumes(repeats: Bool) async throws {
        let transfer = try worker.store.startTransfer(of: manifest)
        defer { transfer.close() }
        try receiveSome(into: transfer)
        try await running([publisher, worker]) {
            let address = try await worker.peer.address
            async let prefetch: Void = standby.exchange.prefetch(
                manifest.id, chunkBytes: 10_000, repeats: repeats, from: { [address] })
            // The prefetch commits at the end of a pass.
            let small = try #require(manifest.files["a.jpg"]).object
            while try !standby.store.contains(small) { try await Task.sleep(for: .milliseconds(5)) }
            #expect(try standby.store.releases.isEmpty)
            try await standby.fetch(manifest.id, from: [try await publisher.peer])
            await prefetch
        }
        try standby.expectWhole(manifest)
        #expect(publisher.exchange.sentBytes == 2000 + 10_000)
    }

    @Test("a node sends a stored file although one of its transfers still waits for the same file")
    func storedMeanwhile() async throws {
        let transfer = try worker.store.startTransfer(of: manifest)
        defer { transfer.close() }
        let other = try worker.publish(files.filter { $0.key == "b.jpg" })
        try await running([worker]) { try await standby.fetch(other.id, from: [try await worker.peer]) }
        try standby.expectWhole(other)
    }
}
