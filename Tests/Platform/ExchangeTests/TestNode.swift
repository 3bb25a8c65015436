import Foundation
import Logging
import NIOCore
import Synchronization
import Testing
import Wire

@testable import Exchange
@testable import Publishing
@testable import Releases

/// A node with a store of its own and an exchange on a port of 127.0.0.1 that the system chose.
final class TestNode: Sendable {
    let id: NodeID
    let directory: String
    let store: ObjectStore
    let exchange: Exchange
    private let keys: KeyBox
    private let ending = AsyncStream.makeStream(of: Void.self)
    let log: Log
    let fault: Fault

    init(
        _ number: UInt64, sealingKeys: SealingKeys = .test, settings: Exchange.Settings = .test
    ) throws {
        let fault = Fault()
        self.fault = fault
        let id = NodeID(high: number, low: 0)
        self.id = id
        directory = FileManager.default.temporaryDirectory.path + "/exchange-\(UUID().uuidString)"
        store = try ObjectStore(directory: directory + "/store", faultInjector: { fault.code($0, $1) })
        let keys = KeyBox(sealingKeys)
        let log = Log()
        self.log = log
        self.keys = keys
        exchange = Exchange(
            port: 0, localNode: { id }, keys: { keys.value }, store: store, logger: log.logger, settings: settings)
    }

    deinit { try? FileManager.default.removeItem(atPath: directory) }

    /// Serves until the task is cancelled or somebody calls ``stop()``.
    func run() async {
        await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await self.exchange.run() }
            for await _ in ending.stream {}
            group.cancelAll()
        }
    }

    func stop() { ending.continuation.finish() }

    func use(_ sealingKeys: SealingKeys) { keys.value = sealingKeys }

    /// Where the others find it. Waits until it listens.
    var peer: Peer {
        get async throws {
            while true {
                if let port = exchange.listeningPort {
                    return Peer(node: id, address: Wire.SocketAddress(ip: .v4(0x7F00_0001), port: port))
                }
                try await Task.sleep(for: .milliseconds(2))
            }
        }
    }

    /// Makes a release of these files and activates it.
    @discardableResult
    func publish(_ files: [String: [UInt8]]) throws -> Manifest {
        let site = directory + "/site-\(UUID().uuidString)"
        for (path, content) in files {
            let file = site + "/" + path
            try FileManager.default.createDirectory(
                atPath: (file as NSString).deletingLastPathComponent, withIntermediateDirectories: true)
            try Data(content).write(to: URL(fileURLWithPath: file))
        }
        return try store.importAndActivate(site).manifest
    }

    @discardableResult
    func fetch(
        _ release: ReleaseID, from sources: [Peer], with receivers: [Peer] = [], known: [ReleaseID] = [],
        progress: @escaping @Sendable (FetchProgress) -> Void = { _ in }
    ) async throws(FetchError) -> Manifest {
        try await exchange.fetch(release, from: sources, with: receivers, known: known, progress: progress)
    }

    /// Checks that every file of a release is here, byte for byte, and that nothing is left over.
    func expectWhole(_ manifest: Manifest, sourceLocation: SourceLocation = #_sourceLocation) throws {
        #expect(try store.manifest(manifest.id) == manifest, sourceLocation: sourceLocation)
        for entry in manifest.entries {
            #expect(try store.read(entry.object).count == Int(entry.size), sourceLocation: sourceLocation)
        }
        let left = try FileManager.default.contentsOfDirectory(atPath: directory + "/store/tmp")
        #expect(left.isEmpty, sourceLocation: sourceLocation)
    }
}

/// Keys that a test changes.
private final class KeyBox: Sendable {
    private let sealingKeys: Mutex<SealingKeys>

    init(_ sealingKeys: SealingKeys) { self.sealingKeys = Mutex(sealingKeys) }

    var value: SealingKeys {
        get { sealingKeys.withLock { $0 } }
        set { sealingKeys.withLock { $0 = newValue } }
    }
}

/// Makes steps of a store fail, or take long.
final class Fault: Sendable {
    private let body = Mutex<(@Sendable (StoreOperation, String) -> Int32?)?>(nil)

    func code(_ step: StoreOperation, _ name: String) -> Int32? { body.withLock { $0 }?(step, name) }

    func set(_ body: (@Sendable (StoreOperation, String) -> Int32?)?) { self.body.withLock { $0 = body } }
}

/// Lets the exchanges of these nodes run while `body` does.
func running(_ nodes: [TestNode], _ body: @escaping @Sendable () async throws -> Void) async throws {
    try await withThrowingTaskGroup(of: Void.self) { group in
        for node in nodes { group.addTask { await node.run() } }
        defer { group.cancelAll() }
        try await body()
    }
}

extension ClusterKey {
    static func test(_ number: UInt64) -> ClusterKey {
        var random = SeededGenerator(seed: number)
        return ClusterKey(using: &random)
    }
}

extension SealingKeys {
    static let test = SealingKeys(.test(1))
}

extension Exchange.Settings {
    static var test: Exchange.Settings {
        var settings = Exchange.Settings()
        settings.address = .v4(0x7F00_0001)
        // Other tests can occupy the thread pool for longer than the default timeouts.
        settings.readTimeout = .seconds(120)
        settings.connectionLimits.authenticationTimeout = .seconds(120)
        return settings
    }
}

/// Bytes without a pattern, the same ones for the same seed.
func noise(_ count: Int, seed: UInt64) -> [UInt8] {
    var random = SeededGenerator(seed: seed)
    let words = (0...(count / 8)).map { _ in random.next() }
    return words.withUnsafeBytes { Array(UnsafeRawBufferPointer(rebasing: $0[..<count])) }
}

/// What was logged, warnings and worse.
final class Log: Sendable {
    private let lines = Mutex<[String]>([])

    var warnings: [String] { lines.withLock { $0 } }

    var logger: Logger { Logger(label: "test") { _ in Handler(log: self) } }

    private struct Handler: LogHandler {
        let log: Log
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.warning

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) { log.lines.withLock { $0.append("\(event.message)") } }
    }
}
