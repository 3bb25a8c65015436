import Testing
import Wire

@testable import Exchange

/// A node sends a request to another node's daemon.
struct ControlRequestTests {
    private static let timeout = Duration.seconds(60)

    @Test("the reply comes back, and a request that the peer doesn't know leaves the connection usable")
    func reply() async throws {
        let (server, client) = (try TestNode(1), try TestNode(2))
        server.exchange.setControlHandler { $0.isEmpty ? nil : $0.reversed() }
        try await running([server]) {
            let peer = try await server.peer
            await #expect(throws: ControlCallError.unsupported) {
                try await client.exchange.sendControlRequest([], to: peer, timeout: Self.timeout)
            }
            let reply = try await client.exchange.sendControlRequest([1, 2], to: peer, timeout: Self.timeout)
            #expect(reply == [2, 1])
        }
    }

    @Test("a request or a reply over the limit is refused")
    func limits() async throws {
        let (server, client) = (try TestNode(1), try TestNode(2))
        server.exchange.setControlHandler { Array(repeating: 0, count: Exchange.maxControlReplyBytes + $0.count) }
        try await running([server]) {
            let peer = try await server.peer
            func send(_ count: Int) async throws -> Int {
                let request = [UInt8](repeating: 0, count: count)
                return try await client.exchange.sendControlRequest(request, to: peer, timeout: Self.timeout).count
            }
            let count = try await send(0)
            #expect(count == Exchange.maxControlReplyBytes)
            await #expect(throws: ControlCallError.unreachable) { try await send(1) }
            await #expect(throws: ControlCallError.requestTooLarge) { try await send(Frames.maxRequestBytes + 1) }
        }
    }

    @Test("a peer that doesn't reply, or has another key, is unreachable")
    func unreachable() async throws {
        let (server, client) = (try TestNode(1), try TestNode(2))
        let stranger = try TestNode(3, sealingKeys: SealingKeys(.test(7)))
        server.exchange.setControlHandler { request in
            if request.isEmpty { try? await Task.sleep(for: .seconds(3600)) }
            return request
        }
        try await running([server]) {
            let peer = try await server.peer
            await #expect(throws: ControlCallError.unreachable) {
                try await client.exchange.sendControlRequest([], to: peer, timeout: .milliseconds(100))
            }
            await #expect(throws: ControlCallError.unreachable) {
                try await stranger.exchange.sendControlRequest([1], to: peer, timeout: Self.timeout)
            }
        }
    }
}
