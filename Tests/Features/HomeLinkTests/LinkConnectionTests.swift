import HomeLink
import HomeRecords
import Homes
import Testing
import Wire

@Suite("Links over loopback", .timeLimit(.minutes(3)))
struct LinkConnectionTests {
    private static let key = [UInt8](repeating: 1, count: 32)
    private let acceptor = HomeID(1)
    private let dialer = HomeID(2)
    private let loopback = IPAddress.v4(0x7F00_0001)

    private func listen() async throws -> LinkListener {
        try await LinkListener(as: acceptor) { $0 == .home(dialer) ? Self.key : nil }
    }

    private func dial(_ listener: LinkListener, as id: HomeID, key: [UInt8] = key, wanting wanted: HomeID) async throws
        -> LinkConnection
    {
        try await LinkDialer(.home(id), key: key) { $0 == wanted }
            .connect(to: HomeAddress(ip: loopback, port: listener.port, usesTLS: false), at: loopback)
    }

    private func withLink(_ body: (_ dialed: LinkConnection, _ accepted: LinkConnection) async throws -> Void)
        async throws
    {
        let listener = try await listen()
        defer { listener.close() }
        let dialed = try await dial(listener, as: dialer, wanting: acceptor)
        defer { dialed.close() }
        let accepted = try #require(await listener.connections.first { _ in true })
        defer { accepted.close() }
        #expect(accepted.credential == .home(dialer))
        try await body(dialed, accepted)
    }

    @Test("a blocked channel doesn't hold up another, and goes on when it is read")
    func channels() async throws {
        try await withLink { dialed, accepted in
            let large = [UInt8](repeating: 7, count: LinkChannel.maxMessageSize)
            let sender = Task { for _ in 0..<4 { try await accepted.send(large, on: .objects) } }
            try await accepted.send([1], on: .state)
            #expect(try await dialed.receive(on: .state) == [1])
            for _ in 0..<4 { #expect(try await dialed.receive(on: .objects) == large) }
            try await sender.value
            await #expect(throws: LinkError.tooLarge) { try await dialed.send(large + [1], on: .objects) }
        }
    }

    @Test("a cancelled receive loses nothing, and the last message arrives before the end")
    func ending() async throws {
        try await withLink { dialed, accepted in
            await #expect(throws: LinkError.timedOut) {
                try await LinkError.withTimeout(.milliseconds(20)) { try await accepted.receive(on: .homes) }
            }
            try await dialed.send([1], on: .homes)
            dialed.close()
            #expect(try await accepted.receive(on: .homes) == [1])
            await #expect(throws: LinkError.closed) { try await accepted.receive(on: .homes) }
        }
    }

    @Test("a wrong key, an unknown home and the wrong destination are told apart")
    func refusals() async throws {
        let listener = try await listen()
        defer { listener.close() }
        await #expect(throws: DialFailure.keyRefused) {
            try await dial(listener, as: dialer, key: [UInt8](repeating: 2, count: 32), wanting: acceptor)
        }
        await #expect(throws: DialFailure.keyRefused) { try await dial(listener, as: HomeID(3), wanting: acceptor) }
        await #expect(throws: DialFailure.otherHome(acceptor)) {
            try await dial(listener, as: dialer, wanting: HomeID(3))
        }
    }

    @Test("requests get their own responses, and fail when the link ends")
    func requests() async throws {
        try await withLink { dialed, accepted in
            let (client, server) = (LinkRequests(dialed), LinkRequests(accepted))
            async let _ = client.run { _, _, _ in [] }
            async let _ = server.run { kind, _, body in
                if kind == .dns { throw LinkError.refused }
                if kind == .certificate {
                    accepted.close()
                    try await Task.sleep(for: .seconds(600))
                }
                return body + body
            }
            async let first = client.request(.probe, [1], to: acceptor)
            async let second = client.request(.probe, [2], to: acceptor)
            let responses = try await [first, second]
            #expect(responses == [[1, 1], [2, 2]])
            await #expect(throws: LinkError.refused) { try await client.request(.dns, [], to: acceptor) }
            await #expect(throws: LinkError.self) { try await client.request(.certificate, [], to: acceptor) }
            await #expect(throws: LinkError.closed) { try await client.request(.probe, [], to: acceptor) }
        }
    }
}
