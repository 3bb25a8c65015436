import ControlAPI
import Synchronization
import Testing

@testable import Dashboard

@Suite("The stream of events", .timeLimit(.minutes(2)))
struct StreamTests {
    private struct ClientHasGone: Error {}

    /// A source that sends 1 and then waits, and reports when it starts and stops.
    private let activity = AsyncStream.makeStream(of: String.self)
    private let authenticator = TestAuthenticator()

    private func makeAPI() -> TestAPI {
        var backend = Backend.test(authenticator: authenticator)
        backend.topics = [
            .state("count", scope: .read, of: Int.self) { [log = activity.continuation] send in
                log.yield("start")
                send(1)
                try? await Task.sleep(for: .seconds(3600))
                log.yield("stop")
            },
            .state("secret", scope: .admin, of: Int.self) { $0(2) },
        ]
        return TestAPI(backend: backend)
    }

    /// Returns what a stream sends until `onText` returns false, or the stream ends.
    private func read(_ reply: Reply, while onText: (String) async throws -> Bool) async -> String {
        var text = ""
        guard case .stream(let produce) = reply.body else { return text }
        try? await produce { bytes in
            text += String(decoding: bytes, as: UTF8.self)
            guard try await onText(text) else { throw ClientHasGone() }
        }
        return text
    }

    @Test("a source runs once for all streams, gives a late one its last value, and stops after the last")
    func sharing() async {
        let (api, message) = (makeAPI(), "event: count\ndata: 1\n\n")
        var second = ""
        _ = await read(api.reply("GET", "/api/stream")) { text in
            guard text.contains(message) else { return true }
            second = await read(api.reply("GET", "/api/stream?topics=count,unknown")) { _ in false }
            return false
        }
        #expect(second == message)
        var log = activity.stream.makeAsyncIterator()
        #expect(await log.next() == "start")
        #expect(await log.next() == "stop")
    }

    @Test("a reader gets keep-alives and no admin's events, until the session ends")
    func signOut() async {
        let text = await read(makeAPI().reply("GET", "/api/stream", token: "read")) { text in
            if text.contains("data: 1\n\n:\n\n") { authenticator.revoke() }
            return true
        }
        #expect(text.contains("event: end\ndata: {\"error\":{\"code\":\"unauthorized\""))
        #expect(!text.contains("secret"))
    }

    @Test("a stream ends when its connection is to be closed")
    func closing() async {
        let text = await read(makeAPI().reply("GET", "/api/stream", isClosing: { true })) { _ in true }
        #expect(text.hasPrefix("event: end\ndata: {\"error\":{\"code\":\"unavailable\""))
    }

    @Test("a slow stream skips states, but is closed rather than lose an event")
    func slowClient() {
        let (state, events) = (
            StreamTopic.state("a", scope: .read, of: Int.self) { _ in },
            StreamTopic.events("b", scope: .read, of: Int.self) { _ in }
        )
        let buffer = StreamBuffer()
        for (byte, topic) in [(1, state), (2, events), (3, state), (4, events)] { buffer.add([UInt8(byte)], of: topic) }
        #expect(buffer.take() == [2, 3, 4])
        for _ in 0...StreamBuffer.maxMessages { buffer.add([0], of: events) }
        #expect(buffer.take() == nil)
    }
}
