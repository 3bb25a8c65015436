import LinuxPlatform
import NodeCore
import Testing
import Wire

@testable import BrambleDaemon
@testable import Settings
@testable import TestSupport

@Suite("The keys that a node starts with")
struct StartupKeysTests {
    private static let keys: [ClusterKey] = {
        var random = SeededGenerator(seed: 31)
        return (0..<3).map { _ in ClusterKey(using: &random) }
    }()
    private static let (old, new, foreign) = (keys[0], keys[1], keys[2])

    private static func rotated() throws -> KeyRing {
        try #require(KeyRing([.init(new, generation: 1), .init(old, generation: 0)], dropGeneration: 0))
    }

    /// A start with this key in the file.
    private static func start(_ files: NodeFiles, _ key: ClusterKey?, pairing: Bool = true) throws -> StartupKeys {
        var configuration = Configuration(nodeName: "pi")
        configuration.node.dataDirectory = files.directory
        configuration.cluster.sealingKeys = key.map { SealingKeys($0) }
        configuration.cluster.allowsPairing = pairing
        return try StartupKeys(configuration, files)
    }

    @Test("a node that has paired, and whose cluster has rotated its key, keeps that when the pairing file is lost")
    func lostPairing() throws {
        let directory = try TemporaryFolder()
        let files = NodeFiles(directory: directory.path)
        try files.save(Self.rotated())
        let keys = try Self.start(files, nil)
        let rotated = try Self.rotated()
        #expect(keys.ring == rotated && keys.sealingKeys.newest == Self.new && keys.warnings.isEmpty)
        #expect(keys.pairing?.record.state == .closed && keys.pairing?.record.isEstablished == true)
        #expect(try files.loadKeyRing() == rotated)
        #expect(try files.loadPairing()?.record.key == Self.new)
    }

    @Test("a line that is missing for one start changes nothing, and people are told", arguments: [false, true])
    func lostLine(isRotated: Bool) throws {
        let directory = try TemporaryFolder()
        let files = NodeFiles(directory: directory.path)
        let paired = try files.loadOrCreatePairing()
        if isRotated { try files.save(Self.rotated()) }
        _ = try Self.start(files, Self.old)
        let keys = try Self.start(files, nil)
        #expect((keys.ring?.newest.key ?? keys.sealingKeys.newest) == (isRotated ? Self.new : Self.old))
        #expect(keys.warnings == [StartupKeys.keyRemovedWarning])
        #expect(keys.pairing?.record.state == .closed && keys.pairing?.isKeyConfigured == false)
        #expect(keys.pairing?.identity.bytes == paired.secret)
        let back = try Self.start(files, Self.old)
        #expect((back.ring?.newest.key ?? back.sealingKeys.newest) == (isRotated ? Self.new : Self.old))
        #expect(back.warnings.isEmpty && !TestFiles.list(directory.path).contains { $0.hasPrefix("keys.set-aside") })
    }

    @Test(
        "a former group does not come back when the line is taken away, whether pairing was on or not",
        arguments: [true, false])
    func formerGroup(pairing: Bool) throws {
        let directory = try TemporaryFolder()
        let files = NodeFiles(directory: directory.path)
        let before = try files.loadOrCreatePairing().record.key
        _ = try Self.start(files, Self.old, pairing: pairing)
        let keys = try Self.start(files, nil)
        #expect(keys.sealingKeys.newest == Self.old && keys.sealingKeys.newest != before)
    }

    @Test("a node that opened its cluster and lost the line gathers nobody by itself")
    func opened() throws {
        let directory = try TemporaryFolder()
        let files = NodeFiles(directory: directory.path)
        var record = PairingRecord(configured: Self.old)
        record.state = .open
        try files.save(PairingFile(secret: files.loadOrCreatePairing().secret, record: record))
        #expect(try Self.start(files, nil).pairing?.record.state == .closed)
    }

    @Test("a key of another cluster sets the ring aside; a damaged one is told of")
    func others() throws {
        let directory = try TemporaryFolder()
        let files = NodeFiles(directory: directory.path)
        try files.save(Self.rotated())
        let moved = try Self.start(files, Self.foreign)
        #expect(moved.ring == nil && moved.warnings == [StartupKeys.clusterChangedWarning])
        #expect(try TestFiles.read(directory.file("keys.set-aside")) == Self.rotated().text)
        #expect(try files.loadPairing()?.record == PairingRecord(configured: Self.foreign))
        try TestFiles.write("key\n", to: directory.file("keys"))
        for key in [Self.old, nil] {
            #expect(try Self.start(files, key).warnings.contains { $0.contains("is damaged") })
        }
    }

    @Test("what a card is given is the key in force, named or not, with the pairing file or without")
    func advice() throws {
        let directory = try TemporaryFolder()
        let files = NodeFiles(directory: directory.path)
        #expect(try files.effectiveKeys(configured: nil) == nil)
        let paired = try files.loadOrCreatePairing().record.key
        #expect(try files.effectiveKeys(configured: nil)?.newest.key == paired)
        #expect(try files.effectiveKeys(configured: SealingKeys(Self.old))?.newest.key == Self.old)
        try files.save(Self.rotated())
        #expect(try files.effectiveKeys(configured: nil)?.newest.key == Self.new)
        #expect(try files.effectiveKeys(configured: SealingKeys(Self.old))?.newest.key == Self.new)
    }
}
