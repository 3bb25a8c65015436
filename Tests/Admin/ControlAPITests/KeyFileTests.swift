import Glibc
import LinuxPlatform
import Membership
import NodeCore
import Testing
import Wire

@testable import ControlAPI
@testable import Settings
@testable import TestSupport

struct KeyFileTests {
    private static let (old, new): (ClusterKey, ClusterKey) = {
        var random = SeededGenerator(seed: 7)
        return (ClusterKey(using: &random), ClusterKey(using: &random))
    }()

    /// The old key, replaced; and dropped, if it is.
    private static func ring(isDropped: Bool = false) throws -> KeyRing {
        let ring = try #require(KeyRing([.init(new, generation: 1), .init(old, generation: 0)], dropGeneration: 0))
        guard isDropped else { return ring }
        let mark = "\(String(old.hint, radix: 16)) \(old.fingerprint)"
        return try #require(KeyRing(text: "floor 2\nkey 2 \(new.text)\ndropped 2 \(mark)\n"))
    }

    @Test("keys are kept for nobody but their owner to read, and come back as they were")
    func keeps() throws {
        let directory = try TemporaryFolder()
        let files = NodeFiles(directory: directory.path)
        #expect(try files.loadKeyRing() == nil)
        let ring = try Self.ring()
        try files.save(ring)
        #expect(try files.loadKeyRing() == ring)
        var status = stat()
        #expect(stat(directory.file("keys"), &status) == 0 && status.st_mode & 0o777 == 0o600)
        try files.save(nil)
        #expect(try files.loadKeyRing() == nil)
        #expect(try TestFiles.read(directory.file("keys.set-aside")) == ring.text)
        try files.save(nil)
        // Another time, another cluster: what was set aside first may be the one that is missed.
        for number in 2...3 {
            try files.save(Self.ring(isDropped: true))
            try files.save(nil)
            #expect(TestFiles.list(directory.path).contains("keys.set-aside.\(number)"))
        }
        #expect(try TestFiles.read(directory.file("keys.set-aside")) == ring.text)
    }

    @Test("a damaged file is told as such", arguments: ["", "key 1 bramble-key-abc\n", "floor x\n", "floor 3\n"])
    func damaged(text: String) throws {
        let directory = try TemporaryFolder()
        try TestFiles.write(text, to: directory.file("keys"))
        let error = #expect(throws: NodeFilesError.self) { try NodeFiles(directory: directory.path).loadKeyRing() }
        #expect(error?.description.contains("is damaged") == true)
    }

    @Test("what the keys in a file are to those on the disk", arguments: [false, true])
    func fileStatus(isDropped: Bool) throws {
        let ring = try Self.ring(isDropped: isDropped)
        #expect(KeyStatus.fileStatus(of: SealingKeys(Self.new), in: ring) == "current")
        #expect(KeyStatus.fileStatus(of: SealingKeys(Self.old), in: ring) == (isDropped ? "dropped" : "behind"))
    }
}
