import Testing

@testable import Exchange

@Suite("Long responses from a peer")
struct PeerStreamsTests {
    private struct Failure: Error {}

    private static let timeout = Duration.seconds(60)

    @Test("all bytes arrive before the trailer, and each kind of failure is told apart")
    func responses() async throws {
        let (server, client) = (try TestNode(1), try TestNode(2))
        server.exchange.streams.setHandler(for: "echo") { request, send in
            try await send([UInt8](repeating: 7, count: 3_000_000)[1...])
            guard !request.isEmpty else { throw Failure() }
            return request
        }
        try await running([server]) {
            let (peer, streams) = (try await server.peer, client.exchange.streams)
            var count = 0
            let trailer = try await streams.read("echo", request: [1, 2], from: peer, timeout: Self.timeout) {
                count += $0.count
            }
            #expect(trailer == [1, 2] && count == 2_999_999)
            await #expect(throws: ControlCallError.unreachable) {
                try await streams.read("echo", request: [], from: peer, timeout: Self.timeout) { _ in }
            }
            await #expect(throws: ControlCallError.unsupported) {
                try await streams.read("other", request: [1], from: peer, timeout: Self.timeout) { _ in }
            }
            await #expect(throws: Failure.self) {
                try await streams.read("echo", request: [1], from: peer, timeout: Self.timeout) { _ in throw Failure() }
            }
        }
    }
}
