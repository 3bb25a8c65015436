import LinuxPlatform
import Releases
import Synchronization
import Testing

@testable import SystemUpdates
@testable import TestSupport

@Suite("Storing and copying bundles")
struct BundleStoreTests {
    private static let content = (0..<1000).map { UInt8($0 % 251) }
    private static let digest = ObjectID(hashing: content)

    private let temporary: TemporaryFolder
    private let store: BundleStore

    init() throws {
        temporary = try TemporaryFolder()
        store = BundleStore(BundleFolder(path: temporary.file("updates")))
    }

    private var names: [String] { Directory.names(in: store.folder.path).sorted() }

    /// A source that sends at most `step` bytes for each request, and nothing from `end` on.
    private final class Source: BundleSource {
        let name = "oak"
        let size: UInt64 = 1000
        let offsets = Mutex<[UInt64]>([])
        private let content: [UInt8]
        private let step: Int
        private let end: Int

        init(_ content: [UInt8] = BundleStoreTests.content, step: Int = .max, end: Int = .max) {
            self.content = content
            self.step = step
            self.end = end
        }

        func read(from offset: UInt64, to sink: BundleSink) async throws {
            offsets.withLock { $0.append(offset) }
            try await sink(Array(content.prefix(end).dropFirst(Int(offset)).prefix(step)))
        }
    }

    private func fetch(from sources: [Source], into store: BundleStore? = nil) async throws(BundleError) {
        try await (store ?? self.store).complete(Self.digest, progress: { _ in }) { writer in
            var copier = BundleCopier(Self.digest, into: writer)
            guard try await copier.copy(from: sources) else {
                throw BundleError(.unavailable, copier.problems.joined(separator: " "))
            }
        }
    }

    @discardableResult
    private func add(_ bytes: [UInt8]) async throws(BundleError) -> ObjectID {
        try await store.add(progress: { _ in }) { try $0.append(bytes) }
    }

    private func stored() throws -> [UInt8] { try WholeFile.read(store.folder.path(of: Self.digest), limit: 2000) }

    @Test("a bundle is named by its digest, and one that fails, is empty or is too large leaves nothing")
    func adds() async throws {
        let cut = await #expect(throws: BundleError.self) {
            try await store.add(progress: { _ in }) { writer in
                try writer.append([1, 2, 3])
                try writer.expect(BundleFolder.maxSize + 1)
            }
        }
        let empty = await #expect(throws: BundleError.self) { try await add([]) }
        #expect(cut?.kind == .tooLarge && empty?.kind == .refused && names.isEmpty)
        #expect(try await add(Self.content) == Self.digest)
        #expect(try names == ["\(Self.digest).raucb"] && stored() == Self.content)
    }

    @Test("a second bundle is refused while one arrives")
    func busy() async throws {
        _ = try await store.add(progress: { _ in }) { writer in
            try writer.append(Self.content)
            let error = await #expect(throws: BundleError.self) { try await add([1]) }
            #expect(error?.kind == .busy)
        }
        #expect(try stored() == Self.content)
    }

    @Test("only the wanted bundle and the latest one stay, and nothing goes before the target is known")
    func prunes() async throws {
        let (first, second) = (try await add([1]), try await add([2]))
        #expect(names.count == 2)
        store.keep(["\(first)"])
        let third = try await add([3])
        #expect(Set(names) == ["\(first).raucb", "\(third).raucb"] && store.folder.size(of: second) == nil)
        await store.reject(first)
        await store.reject(third)
        #expect(names == ["\(first).raucb"])
    }

    @Test("a copy resumes after a break: from the same source, from the next one, and after a restart")
    func resumes() async throws {
        let (flaky, dying, good) = (Source(step: 200, end: 400), Source(end: 700), Source())
        let error = await #expect(throws: BundleError.self) { try await fetch(from: [flaky, dying]) }
        #expect(error?.description.contains("broke off") == true && names == ["\(Self.digest).part"])
        try await fetch(from: [good], into: BundleStore(store.folder))
        #expect([flaky, dying, good].map { $0.offsets.withLock { $0 } } == [[0, 200, 400], [400, 700], [700]])
        #expect(try names == ["\(Self.digest).raucb"] && stored() == Self.content)
    }

    @Test("wrong bytes are never stored, and don't count against the source that continues them")
    func damaged() async throws {
        let wrong = Array(Self.content.reversed())
        let error = await #expect(throws: BundleError.self) {
            try await fetch(from: [Source(wrong), Source(wrong + [0])])
        }
        #expect(error?.description == "The copy from oak is damaged. The copy from oak is damaged." && names.isEmpty)
        let good = Source()
        try await fetch(from: [Source(wrong, end: 500), good])
        #expect(try good.offsets.withLock { $0 } == [500, 0] && stored() == Self.content)
    }

    @Test("concurrent fetches share one transfer, and a file that the card has damaged is fetched again")
    func once() async throws {
        let source = Source()
        async let other: Void = fetch(from: [source])
        try await fetch(from: [source])
        try await other
        try await fetch(from: [source], into: BundleStore(store.folder))
        #expect(source.offsets.withLock { $0 } == [0])
        try TestFiles.write("rotten", to: store.folder.path(of: Self.digest))
        try await fetch(from: [source], into: BundleStore(store.folder))
        #expect(try stored() == Self.content)
    }
}
