import NIOCore
import NIOPosix
import Releases
import SharedLoop
import Testing
import Wire

@testable import Exchange

/// Whoever has no key of the cluster gets nothing, and whoever has one may still send nonsense.
struct StrangerTests {
    private let site = ["index.html": Array("hello".utf8)]

    private func sealingKeys(_ numbers: UInt64...) throws -> SealingKeys {
        try SealingKeys(newestFirst: numbers.map(ClusterKey.test))
    }

    @Test("nodes that have a key in common understand each other, whichever it is")
    func commonKey() async throws {
        let publisher = try TestNode(1, sealingKeys: sealingKeys(1, 2))
        let manifest = try publisher.publish(site)
        try await running([publisher]) {
            let source = try await publisher.peer
            for sealingKeys in [
                try sealingKeys(1), try sealingKeys(2), try sealingKeys(3, 2), try sealingKeys(3, 4, 1),
            ] {
                let reader = try TestNode(2, sealingKeys: sealingKeys)
                try await reader.fetch(manifest.id, from: [source])
                try reader.expectWhole(manifest)
            }
        }
    }

    @Test("a wrong key gets nothing")
    func wrongKey() async throws {
        let (publisher, stranger) = (try TestNode(1), try TestNode(2, sealingKeys: sealingKeys(7)))
        let manifest = try publisher.publish(site)
        try await running([publisher]) {
            let source = try await publisher.peer
            await #expect(throws: FetchError.unreachable) { try await stranger.fetch(manifest.id, from: [source]) }
        }
        #expect(publisher.exchange.sentBytes == 0)
    }

    @Test("a key that was removed is good for nothing, not even on a connection that is open")
    func removedKey() async throws {
        let (publisher, reader) = (
            try TestNode(1, sealingKeys: sealingKeys(1, 2)), try TestNode(2, sealingKeys: sealingKeys(2))
        )
        let old = try publisher.publish(site)
        let new = try publisher.publish(["index.html": Array("hello again".utf8)])
        try await running([publisher]) {
            let source = try await publisher.peer
            try await reader.fetch(old.id, from: [source])
            publisher.use(try sealingKeys(1))
            await #expect(throws: FetchError.unreachable) { try await reader.fetch(new.id, from: [source]) }
            reader.use(try sealingKeys(1))
            try await reader.fetch(new.id, from: [source])
        }
        try reader.expectWhole(new)
    }

    @Test(
        "who sends no TLS, junk or nothing at all is sent away soon",
        arguments: [
            [], Frames.preamble, Array("GET / HTTP/1.1\r\n\r\n".utf8), noise(5000, seed: 1), [22, 3, 1, 0xFF, 0xFF],
        ])
    func noTLS(bytes: [UInt8]) async throws {
        var settings = Exchange.Settings.test
        settings.connectionLimits.authenticationTimeout = .milliseconds(200)
        let publisher = try TestNode(1, settings: settings)
        try await running([publisher]) {
            let channel = try await connect(to: publisher)
            try? await channel.writeAndFlush(ByteBuffer(bytes: bytes))
            try await channel.closeFuture.get()
        }
        #expect(publisher.exchange.sentBytes == 0)
    }

    private func connect(to node: TestNode) async throws -> any Channel {
        let port = Int(try await node.peer.address.port)
        return try await ClientBootstrap(group: SharedLoop.group).connect(host: "127.0.0.1", port: port).get()
    }

    @Test("many who say nothing don't keep out a node with a key")
    func crowd() async throws {
        var settings = Exchange.Settings.test
        settings.connectionLimits.maxUnauthenticated = 4
        let (publisher, reader) = (try TestNode(1, settings: settings), try TestNode(2))
        let manifest = try publisher.publish(site)
        try await running([publisher]) {
            var crowd: [any Channel] = []
            for _ in 0..<20 { crowd.append(try await connect(to: publisher)) }
            try await reader.fetch(manifest.id, from: [try await publisher.peer])
            for channel in crowd { try? await channel.close() }
        }
        try reader.expectWhole(manifest)
    }

    @Test("a question of an unknown kind is refused, and the next one is answered")
    func unknownQuestion() async throws {
        let publisher = try TestNode(1)
        let manifest = try publisher.publish(site)
        try await running([publisher]) {
            let connections = ExchangeConnectionPool(keys: { .test }, readTimeout: .seconds(120))
            var connection = try await connections.checkOut(to: try await publisher.peer.address)
            _ = connection.stream.write(ByteBuffer(bytes: Frames.header(99, count: 3) + [1, 2, 3]))
            #expect(try await connection.stream.read(5).elements == Frames.header(0, count: 0))
            #expect(try await connection.fetchManifest(of: manifest.id, known: [], store: publisher.store) == manifest)
            connection.stream.close()
        }
    }

    @Test(
        "a question that makes no sense ends the connection",
        arguments: [
            Frames.header(1, count: 31) + noise(31, seed: 1), Frames.header(2, count: 1) + [0],
            Frames.header(2, count: 53) + noise(53, seed: 2), Frames.header(1, count: 1 << 30),
            Frames.header(1, count: 0),
        ])
    func nonsense(question: [UInt8]) async throws {
        let publisher = try TestNode(1)
        try await running([publisher]) {
            var connection = try await ExchangeConnectionPool(keys: { .test }, readTimeout: .seconds(120)).checkOut(
                to: try await publisher.peer.address)
            _ = connection.stream.write(ByteBuffer(bytes: question))
            await #expect(throws: StreamError.closed) { try await connection.stream.read(1) }
        }
    }
}
