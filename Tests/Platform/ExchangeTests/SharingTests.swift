import NIOCore
import NIOPosix
import Publishing
import Releases
import SharedLoop
import Testing
import Wire

@testable import Exchange

struct SharingTests {
    private let files: [String: [UInt8]] = {
        var files = ["large.bin": noise(6_000_000, seed: 1000)]
        for number in 0..<300 { files["\(number).bin"] = noise(20_000, seed: UInt64(number)) }
        return files
    }()

    private func receivers(_ count: UInt64) throws -> [TestNode] {
        var settings = Exchange.Settings.test
        settings.fetching.plan.chunkBytes = 500_000
        // Tests share two processors with each other: nobody is late only because of that.
        settings.fetching.plan.minRelayTimeout = .seconds(120)
        return try (0..<count).map { try TestNode(100 + $0, settings: settings) }
    }

    @Test("three receivers share: the publisher sends about one copy")
    func share() async throws {
        let publisher = try TestNode(1)
        let receivers = try receivers(3)
        let manifest = try publisher.publish(files)
        try await running([publisher] + receivers) {
            let source = try await publisher.peer
            var peers: [Peer] = []
            for receiver in receivers { peers.append(try await receiver.peer) }
            try await withThrowingTaskGroup(of: Void.self) { [peers] group in
                for receiver in receivers {
                    let others = peers.filter { $0.node != receiver.id }
                    group.addTask { try await receiver.fetch(manifest.id, from: [source], with: others) }
                }
                try await group.waitForAll()
            }
        }
        for receiver in receivers { try receiver.expectWhole(manifest) }
        let copies = Double(publisher.exchange.sentBytes) / Double(manifest.totalSize)
        #expect(copies > 0.99 && copies < 1.1)
        for receiver in receivers {
            // Each passes its third on to two others.
            let passedOn = Double(receiver.exchange.sentBytes) / Double(manifest.totalSize)
            #expect(passedOn > 0.3 && passedOn < 1.1)
        }
    }

    @Test("receivers that have not begun, or are gone, hold nobody up")
    func absentReceivers() async throws {
        let (publisher, idle, reader) = (try TestNode(1), try TestNode(2), try TestNode(3))
        let manifest = try publisher.publish(files)
        try await running([publisher, idle]) {
            // A socket of this test's own that ends every connection at once.
            let mock = try await ServerBootstrap(group: SharedLoop.group)
                .childChannelInitializer { $0.close() }
                .bind(host: "127.0.0.1", port: 0).get()
            let port = try #require(mock.localAddress?.port.flatMap(UInt16.init(exactly:)))
            let gone = Peer(
                node: NodeID(high: 9, low: 9), address: Wire.SocketAddress(ip: .v4(0x7F00_0001), port: port))
            let receivers = [try await idle.peer, gone]
            try await reader.fetch(manifest.id, from: [try await publisher.peer], with: receivers)
            try await mock.close()
        }
        try reader.expectWhole(manifest)
        #expect(idle.exchange.sentBytes == 0)
    }
}
