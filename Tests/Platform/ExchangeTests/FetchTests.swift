import Foundation
import Publishing
import Synchronization
import Testing
import Wire

@testable import Exchange
@testable import Releases

struct FetchTests {
    private func site(_ count: Int, bytes: Int = 5000) -> [String: [UInt8]] {
        var files: [String: [UInt8]] = [:]
        for number in 0..<count { files["\(number % 7)/\(number).bin"] = noise(bytes, seed: UInt64(number)) }
        return files
    }

    /// Many small requests, so that there is a middle.
    private func slowSettings() -> Exchange.Settings {
        var settings = Exchange.Settings.test
        settings.fetching.plan.maxChunksPerRequest = 10
        return settings
    }

    @Test("a release comes whole from another node: empty, small and large files, and odd names")
    func oneToAnother() async throws {
        let (publisher, reader) = (try TestNode(1), try TestNode(2))
        let manifest = try publisher.publish([
            "index.html": Array("hello".utf8), "empty.txt": [], "a/copy.html": Array("hello".utf8),
            "a/ü\u{202E}\\x.bin": noise(70_000, seed: 1), "video.bin": noise(9_500_000, seed: 2),
            "middle.bin": noise(1_000_000, seed: 3),
        ])
        try await running([publisher]) {
            let fetched = try await reader.fetch(manifest.id, from: [try await publisher.peer])
            #expect(fetched == manifest)
        }
        try reader.expectWhole(manifest)
        // Nobody is there any more, and nobody is needed.
        #expect(try await reader.fetch(manifest.id, from: []) == manifest)
    }

    @Test("of a changed release, only what changed travels, its list of files too")
    func change() async throws {
        let (publisher, reader) = (try TestNode(1), try TestNode(2))
        let files = site(400, bytes: 50)
        let old = try publisher.publish(files)
        try await running([publisher]) {
            let source = try await publisher.peer
            try await reader.fetch(old.id, from: [source])
            var changed = files
            changed["3/10.bin"] = Array("new".utf8)
            changed["3/new.bin"] = Array("newer".utf8)
            changed["0/0.bin"] = nil
            let new = try publisher.publish(changed)
            let before = publisher.exchange.sentBytes
            let maxMissing = Mutex(0)
            // A damaged list of an earlier release is no help, and no hindrance.
            let damaged = try reader.store.save(Manifest(entries: []))
            try publisher.store.save(Manifest(entries: []))
            try Data([1]).write(to: URL(fileURLWithPath: reader.store.path + "/releases/\(damaged)"))
            try await reader.fetch(new.id, from: [source], known: [damaged, old.id]) { progress in
                maxMissing.withLock { $0 = max($0, progress.missingFiles) }
            }
            try reader.expectWhole(new)
            #expect(maxMissing.withLock { $0 } == 2)
            #expect(publisher.exchange.sentBytes - before < 2000)
        }
    }

    @Test("when a source dies in the middle, another one gives the rest")
    func dyingSource() async throws {
        let (dying, other) = (try TestNode(1), try TestNode(2))
        let reader = try TestNode(3, settings: slowSettings())
        let manifest = try dying.publish(site(300))
        try other.publish(site(300))
        dieAfterReads(60, dying)
        try await running([dying, other]) {
            try await reader.fetch(manifest.id, from: [try await dying.peer, try await other.peer])
        }
        #expect(dying.exchange.listeningPort == nil)
        try reader.expectWhole(manifest)
    }

    /// Stops a node when it has read so many files. What it reads after that takes long.
    private func dieAfterReads(_ count: Int, _ node: TestNode) {
        let counter = Counter()
        node.fault.set { [weak node] step, name in
            guard step == .read, name.hasPrefix("objects/"), counter.next() > count else { return nil }
            node?.stop()
            usleep(20_000)
            return nil
        }
    }

    @Test("a fetch that was interrupted goes on where it was")
    func resume() async throws {
        let (dying, other) = (try TestNode(1), try TestNode(2))
        let reader = try TestNode(3, settings: slowSettings())
        let manifest = try dying.publish(site(300))
        try other.publish(site(300))
        dieAfterReads(100, dying)
        try await running([dying]) {
            let source = try await dying.peer
            await #expect(throws: FetchError.unreachable) { try await reader.fetch(manifest.id, from: [source]) }
        }
        #expect(try !reader.store.releases.contains(manifest.id))
        let missing = Mutex<[Int]>([])
        try await running([other]) {
            try await reader.fetch(manifest.id, from: [try await other.peer]) { progress in
                missing.withLock { $0.append(progress.missingFiles) }
            }
        }
        let first = try #require(missing.withLock { $0.first })
        #expect(first > 0 && first <= 210)
        try reader.expectWhole(manifest)
    }

    @Test("a large file whose transfer broke off goes on where it was")
    func resumeLargeFile() async throws {
        var settings = Exchange.Settings.test
        settings.fetching.plan.chunkBytes = 300_000
        let (dying, other, reader) = (try TestNode(1), try TestNode(2), try TestNode(3, settings: settings))
        let files = ["x.bin": noise(9_000_000, seed: 1)]
        let manifest = try dying.publish(files)
        try other.publish(files)
        dieAfterReads(20, dying)
        try await running([dying]) {
            let source = try await dying.peer
            await #expect(throws: FetchError.unreachable) { try await reader.fetch(manifest.id, from: [source]) }
        }
        let missing = Mutex<[UInt64]>([])
        try await running([other]) {
            try await reader.fetch(manifest.id, from: [try await other.peer]) { progress in
                missing.withLock { $0.append(progress.missingBytes) }
            }
        }
        let first = try #require(missing.withLock { $0.first })
        #expect(first > 0 && first < 9_000_000)
        #expect(other.exchange.sentBytes == first)
        try reader.expectWhole(manifest)
    }

    @Test("a damaged file comes from another source; if there is none, the error names it", arguments: [3000, 900_000])
    func damagedObject(size: Int) async throws {
        var settings = Exchange.Settings.test
        settings.fetching.plan.chunkBytes = 300_000
        let (bad, good, reader) = (try TestNode(1), try TestNode(2), try TestNode(3, settings: settings))
        let files = ["index.html": Array("hello".utf8), "x.bin": noise(size, seed: 1)]
        let manifest = try bad.publish(files)
        try good.publish(files)
        let object = try #require(manifest.entries["x.bin"]?.object)
        var content = noise(size, seed: 1)
        content[size / 2] ^= 1
        try Data(content).write(to: URL(fileURLWithPath: bad.store.path + "/" + ObjectStore.relativePath(of: object)))
        try await running([bad, good]) {
            let (first, second) = (try await bad.peer, try await good.peer)
            await #expect(throws: FetchError.damaged(object)) { try await reader.fetch(manifest.id, from: [first]) }
            #expect(try !reader.store.contains(object))
            try await reader.fetch(manifest.id, from: [first, second])
        }
        try reader.expectWhole(manifest)
    }

    @Test("a fetch can be cancelled, and leaves nothing half-done")
    func cancel() async throws {
        let (publisher, reader) = (try TestNode(1), try TestNode(2, settings: slowSettings()))
        let manifest = try publisher.publish(site(400))
        try await running([publisher]) {
            let source = try await publisher.peer
            let begun = AsyncStream.makeStream(of: Void.self)
            await withTaskGroup(of: Void.self) { group in
                group.addTask {
                    await #expect(throws: FetchError.cancelled) {
                        try await reader.fetch(manifest.id, from: [source]) { progress in
                            if progress.missingFiles < 380 { begun.continuation.finish() }
                        }
                    }
                }
                for await _ in begun.stream {}
                group.cancelAll()
            }
            #expect(try FileManager.default.contentsOfDirectory(atPath: reader.store.path + "/tmp").isEmpty)
            #expect(try !reader.store.releases.contains(manifest.id))
            try await reader.fetch(manifest.id, from: [source])
        }
        try reader.expectWhole(manifest)
    }

    @Test("a full disk is told, and what came is removed", arguments: [StoreOperation.write, .sync])
    func fullDisk(step: StoreOperation) async throws {
        let (publisher, reader) = (try TestNode(1), try TestNode(2))
        let manifest = try publisher.publish(site(50))
        reader.fault.set { found, name in found == step && name.hasPrefix("tmp/") ? ENOSPC : nil }
        try await running([publisher]) {
            let source = try await publisher.peer
            let error = await #expect(throws: FetchError.self) { try await reader.fetch(manifest.id, from: [source]) }
            guard case .store(.noSpace) = error else {
                Issue.record("\(String(describing: error))")
                return
            }
            #expect(try FileManager.default.contentsOfDirectory(atPath: reader.store.path + "/tmp").isEmpty)
            reader.fault.set(nil)
            try await reader.fetch(manifest.id, from: [source])
        }
        try reader.expectWhole(manifest)
    }

    @Test("what can't fit on the disk is not begun")
    func tooLarge() async throws {
        let (publisher, reader) = (try TestNode(1), try TestNode(2))
        let entry = Manifest.Entry(path: "x", object: ObjectID(hashing: [1]), size: 1 << 60)
        let release = try publisher.store.save(Manifest(entries: [entry]))
        try await running([publisher]) {
            let source = try await publisher.peer
            await #expect(throws: FetchError.store(.noSpace(path: reader.store.path))) {
                try await reader.fetch(release, from: [source])
            }
        }
    }

    @Test("the garbage collection leaves alone what is being fetched, and what came last")
    func garbage() async throws {
        let (publisher, reader) = (try TestNode(1), try TestNode(2, settings: slowSettings()))
        var settings = slowSettings()
        settings.fetching.maxUncommitted.objects = 20
        let eager = try TestNode(3, settings: settings)
        let manifest = try publisher.publish(site(200))
        try await running([publisher]) {
            for node in [reader, eager] {
                try await node.fetch(manifest.id, from: [try await publisher.peer]) { _ in
                    _ = try? node.store.removeUnreferenced(keeping: [])
                }
                try node.store.removeUnreferenced(keeping: [])
                try node.expectWhole(manifest)
            }
        }
    }

    @Test("a port that another program has is told")
    func portInUse() async throws {
        let node = try TestNode(1)
        try await running([node]) {
            let port = try await node.peer.address.port
            let second = Exchange(
                port: port, localNode: { node.id }, keys: { .test }, store: node.store, logger: node.log.logger,
                settings: .test)
            let error = await #expect(throws: ListenError.self) { try await second.run() }
            #expect(error?.description.contains("port \(port): another program uses it") == true)
        }
    }

    @Test("it is told apart that nobody answers and that nobody has the release")
    func nobody() async throws {
        let (publisher, reader) = (try TestNode(1), try TestNode(2))
        let missing = try #require(ReleaseID(String(repeating: "ab", count: 32)))
        await #expect(throws: FetchError.unreachable) { try await reader.fetch(missing, from: []) }
        try await running([publisher]) {
            let source = try await publisher.peer
            await #expect(throws: FetchError.missing(missing)) { try await reader.fetch(missing, from: [source]) }
        }
    }
}

/// Counts calls from several threads.
final class Counter: Sendable {
    private let count = Atomic(0)

    func next() -> Int { count.add(1, ordering: .relaxed).newValue }
}
