import HomeRecords
import Homes
import LinuxPlatform
import Synchronization
import Testing
import Wire

@testable import HomeLink
@testable import Releases
@testable import TestSupport

/// One end of an in-memory link that has only the channel for objects.
private final class ObjectPipe: LinkSession {
    typealias Queue = (stream: AsyncStream<[UInt8]>, continuation: AsyncStream<[UInt8]>.Continuation)

    let sentBytes = Atomic(0)
    private let incoming: Queue
    private let outgoing: Queue
    /// The link breaks when it has sent this much.
    private let limit: Int

    init(incoming: Queue, outgoing: Queue, limit: Int = .max) {
        (self.incoming, self.outgoing, self.limit) = (incoming, outgoing, limit)
    }

    func send(_ message: [UInt8], on channel: LinkChannel) async throws(LinkError) {
        guard sentBytes.load(ordering: .relaxed) < limit else {
            close()
            throw .closed
        }
        sentBytes.add(message.count, ordering: .relaxed)
        outgoing.continuation.yield(message)
    }

    func receive(on channel: LinkChannel) async throws(LinkError) -> [UInt8] {
        for await message in incoming.stream { return message }
        throw .closed
    }

    func close() { for queue in [incoming, outgoing] { queue.continuation.finish() } }
}

/// A link to a home that shares releases. It closes when it is destroyed.
private final class Source: Sendable {
    let channel: ObjectChannel
    private let remote: ObjectPipe

    var sentBytes: Int { remote.sentBytes.load(ordering: .relaxed) }

    init(_ store: ObjectStore, sharing releases: Set<ReleaseID>, limit: Int = .max, isSilent: Bool = false) {
        let (there, back) = (AsyncStream.makeStream(of: [UInt8].self), AsyncStream.makeStream(of: [UInt8].self))
        remote = ObjectPipe(incoming: there, outgoing: back, limit: limit)
        channel = ObjectChannel(ObjectPipe(incoming: back, outgoing: there))
        let server = ObjectServer(store)
        server.share(releases)
        Task { [channel] in await channel.run(answeringWith: ObjectServer(store)) }
        if !isSilent { Task { [remote] in await ObjectChannel(remote).run(answeringWith: server) } }
    }

    deinit { remote.close() }
}

@Suite(.timeLimit(.minutes(10)))
struct ReleaseDownloadTests {
    private let folder: TemporaryFolder
    private let theirs: ObjectStore
    private let ours: ObjectStore

    init() throws {
        folder = try TemporaryFolder()
        theirs = try ObjectStore(directory: folder.file("theirs"))
        ours = try ObjectStore(directory: folder.file("ours"))
    }

    /// Returns random bytes, each one of `values` different ones.
    private static func content(_ count: Int, seed: UInt64, values: Int = 256) -> [UInt8] {
        var random = SeededGenerator(seed: seed)
        return (0..<count).map { _ in UInt8(random.next() % UInt64(values)) }
    }

    /// Stores a release in the other home, with its compressed variants.
    private func publish(_ files: [String: [UInt8]]) throws -> Manifest {
        let entries = try files.map { Manifest.Entry(path: $0, object: try theirs.put($1), size: UInt64($1.count)) }
        var compressor = Precompressor(for: theirs, pin: nil) { true }
        let manifest = try compressor.precompress(try Manifest(entries: entries))
        try theirs.save(manifest)
        return manifest
    }

    private func fetch(_ manifest: Manifest, base: Manifest? = nil, from sources: Source...) async throws {
        let channels = Dictionary(uniqueKeysWithValues: sources.enumerated().map { (HomeID(UInt64($0)), $1.channel) })
        let fetched = try await ReleaseDownload(manifest.id, base: base?.id, store: ours) { channels }.run()
        #expect(fetched == manifest)
        for entry in manifest.entries { #expect(try ours.read(entry.object).count == entry.size) }
        withExtendedLifetime(sources) {}
    }

    @Test("one changed page costs that page and a small delta")
    func changedPage() async throws {
        var files = Dictionary(uniqueKeysWithValues: (0..<100).map { ("\($0).html", Self.content($0, seed: 1)) })
        let old = try publish(files)
        try await fetch(old, from: Source(theirs, sharing: [old.id]))
        files["7.html"] = Self.content(500, seed: 2)
        let new = try publish(files)
        let source = Source(theirs, sharing: [old.id, new.id])
        try await fetch(new, base: old, from: source)
        #expect((500..<900).contains(source.sentBytes))
    }

    @Test("a file and its compressed variants cost no more than the file", arguments: [2, 32])
    func variants(values: Int) async throws {
        let manifest = try publish(["text.txt": Self.content(300_000, seed: 1, values: values)])
        try #require(manifest.entries.count == 2)
        let source = Source(theirs, sharing: [manifest.id])
        try await fetch(manifest, from: source)
        #expect(source.sentBytes < 301_000)
    }

    @Test("variants that this home would compress differently are fetched")
    func foreignVariants() async throws {
        let (file, packed) = (Self.content(150_000, seed: 1), Self.content(160_000, seed: 2))
        let manifest = try Manifest(entries: [
            Manifest.Entry(path: "a", object: try theirs.put(file), size: 150_000),
            Manifest.Entry(path: CompressedVariants.path(for: "a"), object: try theirs.put(packed), size: 160_000),
        ])
        try theirs.save(manifest)
        try await fetch(manifest, from: Source(theirs, sharing: [manifest.id]))
    }

    @Test("a large file continues on the next link")
    func resumes() async throws {
        let size = 1 << 20
        let manifest = try publish(["film.mp4": Self.content(size, seed: 1)])
        let (first, second) = (
            Source(theirs, sharing: [manifest.id], limit: size / 2), Source(theirs, sharing: [manifest.id])
        )
        _ = try await ReleaseDownload(manifest.id, base: nil, store: ours) {
            [HomeID(1): first.sentBytes < size / 2 ? first.channel : second.channel]
        }.run()
        #expect(first.sentBytes >= size / 2 && first.sentBytes + second.sentBytes < size + 1000)
    }

    @Test("two homes share the work, and a silent one doesn't stop it", arguments: [false, true])
    func twoSources(isSilent: Bool) async throws {
        let manifest = try publish(["film.mp4": Self.content(1 << 20, seed: 1)])
        let (first, second) = (
            Source(theirs, sharing: [manifest.id], isSilent: isSilent), Source(theirs, sharing: [manifest.id])
        )
        try await fetch(manifest, from: first, second)
        #expect(first.sentBytes + second.sentBytes < 2 << 20)
    }

    @Test("a release that isn't shared, and bytes beyond a shared one, are unavailable")
    func unshared() async throws {
        let (shared, draft) = (try publish(["a": [1]]), try publish(["a": [2]]))
        let source = Source(theirs, sharing: [shared.id])
        let requests: [ObjectMessage.Request] = [
            .manifest(draft.id, base: nil, offset: 0), .manifest(shared.id, base: draft.id, offset: 0),
            .pieces(draft.id, [ObjectPiece(position: 0, offset: 0, count: 1)]),
            .pieces(shared.id, [ObjectPiece(position: 1, offset: 0, count: 1)]),
            .pieces(shared.id, [ObjectPiece(position: 0, offset: 1, count: 1)]),
        ]
        for request in requests { #expect(try await source.channel.send(request) == .unavailable) }
        withExtendedLifetime(source) {}
    }

    @Test("a damaged file is never stored", arguments: [10, 300_000])
    func damaged(size: Int) async throws {
        let manifest = try publish(["a.jpg": Self.content(size, seed: 1)])
        try TestFiles.write(Self.content(size, seed: 2), to: theirs.filePath(of: manifest.entries[0].object))
        await #expect(throws: DownloadError.damaged) {
            try await fetch(manifest, from: Source(theirs, sharing: [manifest.id]))
        }
        #expect(try !ours.contains(manifest.entries[0].object) && ours.releases.isEmpty)
    }

    @Test("a release with a hidden file is refused")
    func hiddenFile() async throws {
        let manifest = try publish([".well-known/a.b": [1], "b/.git/hooks/pre-commit": [2]])
        await #expect(throws: DownloadError.hiddenFile("b/.git/hooks/pre-commit")) {
            try await fetch(manifest, from: Source(theirs, sharing: [manifest.id]))
        }
    }

    @Test("a release that can't fit is refused before any file is requested")
    func tooLarge() async throws {
        let manifest = try Manifest(entries: [Manifest.Entry(path: "a", object: ObjectID(hashing: []), size: 1 << 60)])
        try theirs.save(manifest)
        await #expect(throws: DownloadError.store(.noSpace(path: ours.path))) {
            try await fetch(manifest, from: Source(theirs, sharing: [manifest.id]))
        }
    }
}
