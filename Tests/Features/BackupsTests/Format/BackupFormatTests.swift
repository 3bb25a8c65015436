import ClusterState
import Releases
import Testing

@testable import Backups

@Suite("Writing and reading a backup's tar")
struct BackupFormatTests {
    private func failure(_ tar: [UInt8]) -> BackupError.Kind? {
        do { _ = try ReadBackup(tar) } catch { return error.kind }
        return nil
    }

    private func sampleEntries() async throws -> TarEntries { try TarEntries(await SampleBackup().write().tar) }

    @Test(
        "the reader hands out what was written, each object once, in chunks of any size", arguments: [1, 511, 1 << 20])
    func roundTrip(chunkSize: Int) async throws {
        let sample = try SampleBackup()
        let (tar, summary) = try await sample.write()
        let read = try ReadBackup(tar, chunkSize: chunkSize)
        #expect(read.summary == summary && read.cluster == sample.cluster)
        #expect(read.manifests == sample.manifests && read.completed.sorted() == sample.manifests.keys.sorted())
        #expect(read.objects == sample.objects && read.objectCount == sample.index.objects)
        #expect(read.states == [sample.index.states[0]: sample.stateBytes])
        let contents = Array(sample.objects.values) + sample.manifests.values.map(\.encoded)
        #expect(summary.index.storeBytes == UInt64(contents.joined().count))
    }

    @Test("current releases are plain files, and other objects are only there once")
    func layout() async throws {
        let names = try await sampleEntries().files.map(\.name)
        #expect(names.first == "index.json" && names.last == "end.json")
        for name in ["site/twin", "sites/blog.test/" + SampleBackup.longPath, "programs/shop/app.tar.gz"] {
            #expect(names.contains(name))
        }
        #expect(names.filter { $0.hasPrefix("objects/") } == ["objects/\(ObjectID(hashing: Array("one".utf8)))"])
    }

    @Test("what only describes the running cluster is left out, and tombstones and unknown kinds are kept")
    func selection() throws {
        let cluster = try SampleBackup().cluster
        #expect(cluster.records.all.map(\.name) == ["from-the-future 1", "token 1"])
        #expect(cluster.settings.map(\.key.parts) == [["dns", "secret"]])
    }

    @Test("a large state folder comes in parts, and one that breaks off is named as missing")
    func stateFolders() async throws {
        var sample = try SampleBackup()
        sample.stateBytes = [UInt8](repeating: 7, count: 2_500_000)
        sample.stateEnd = AppStateEnd(problem: "oak didn't answer in time")
        let tar = try await sample.write().tar
        #expect(try TarEntries(tar).files.count { $0.name.hasSuffix(".part") } == 3)
        let read = try ReadBackup(tar)
        #expect(read.states.values.first?.count == 2_500_000 && read.summary.completeStates.isEmpty)
        #expect(read.summary.missing == ["The state of the app shop on oak is missing: oak didn't answer in time."])
    }

    @Test("an object that has rotted on the card stops the writer")
    func corruptObject() async throws {
        var sample = try SampleBackup()
        sample.objects[ObjectID(hashing: Array("one".utf8))] = Array("ono".utf8)
        let broken = sample
        await #expect(throws: BackupWriter.CorruptObject.self) { _ = try await broken.write() }
    }

    @Test("a tar that is cut off anywhere is refused")
    func truncation() async throws {
        let tar = try await SampleBackup().write().tar
        for count in Array(stride(from: 0, to: tar.count, by: 512)) + [700, tar.count - 1] {
            #expect(failure(Array(tar.prefix(count))) == .truncated, "\(count)")
        }
    }

    @Test("a change to any entry, or its loss, is noticed")
    func damage() async throws {
        let entries = try await sampleEntries()
        for index in entries.files.indices {
            var (changed, shorter) = (entries, entries)
            changed.files[index].content = changed.files[index].content.dropLast(2) + [1, 2]
            shorter.files.remove(at: index)
            #expect(failure(try changed.tar(isSealed: false)) != nil, "\(entries.files[index].name)")
            #expect(failure(try shorter.tar(isSealed: false)) != nil, "\(entries.files[index].name)")
        }
        #expect(failure(try entries.tar() + [1]) == .damaged)
        #expect(failure([UInt8](repeating: 65, count: 2000)) == .notABackup)
    }

    @Test("a matching end marker doesn't hide a missing, false or surplus entry")
    func inconsistency() async throws {
        let entries = try await sampleEntries()
        let changes: [(inout TarEntries) -> Void] = [
            { $0.files.removeAll { $0.name == "cluster.json" } },
            { $0.files.removeAll { $0.name.hasPrefix("objects/") } },
            { $0.files.removeAll { $0.name.hasPrefix("state/") } },
            { $0.files.removeAll { $0.name.hasSuffix("/end.json") } },
            { $0.files.insert($0.files[0], at: 4) },
            { $0.files.insert(("site/../../etc/passwd", []), at: 5) },
            { $0.files.insert(("objects/\(ObjectID(hashing: [9]))", [9]), at: 5) },
            { $0.replace("two", with: "too", in: "site/index.html") },
            { $0.replace("\"app\" : \"shop\"", with: "\"app\" : \"../x\"", in: "index.json") },
            { $0.replace("blog.test", with: "blog/test", in: "index.json") },
            { $0.replace("\"store_bytes\"", with: "\"store_bytes\" : 9, \"x\"", in: "index.json") },
            { $0.files[0].content += repeatElement(0x20, count: BackupFormat.maxIndexBytes) },
        ]
        for (number, change) in changes.enumerated() {
            var changed = entries
            change(&changed)
            #expect(failure(try changed.tar()) == .damaged, "\(number)")
        }
    }

    @Test("unknown entries and fields are ignored, and a higher version is refused")
    func newerVersions() async throws {
        var entries = try await sampleEntries()
        entries.replace("\"format\"", with: "\"colour\" : [1], \"format\"", in: "index.json")
        for index in entries.files.indices.dropFirst().reversed() {
            entries.files.insert(("new/\(index)", [1]), at: index)
        }
        #expect(try ReadBackup(entries.tar()).objects == SampleBackup().objects)
        entries.replace("\"version\" : 1", with: "\"version\" : 2", in: "index.json")
        #expect(failure(try entries.tar()) == .newerFormat)
    }

    @Test(
        "a header has room for any name and for more than 8 GB", arguments: [1, 89, 90, 100, 101, 989, 990, 991, 1300])
    func headers(length: Int) throws {
        let name = "é" + String(repeating: "a", count: length)
        var (parser, rest) = (TarParser(), TarHeader.encode(name: name, size: 9 << 30, mode: 0o600, time: .max)[...])
        guard case .begin(name, 9 << 30)? = try parser.next(from: &rest) else {
            Issue.record("another header was read")
            return
        }
    }
}
