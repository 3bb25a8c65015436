import Exchange
import Glibc
import Testing

@testable import HomeLink

/// Two multiplexers, connected by queues. The far one serves the app `a`.
private final class Line: Sendable {
    let near: StreamMultiplexer
    let far: StreamMultiplexer
    let toNear = AsyncStream.makeStream(of: [UInt8].self)
    let toFar = AsyncStream.makeStream(of: [UInt8].self)
    private let served = AsyncStream.makeStream(of: Int32.self)

    init(farLimit: StreamLimit) {
        let server = StreamMultiplexer.Server(accepts: { $0 == "a" }) { [sockets = served.continuation] in
            sockets.yield($0)
            return true
        }
        // Other tests can occupy the thread pool for longer than the default timeout.
        near = StreamMultiplexer(server: server, limit: StreamLimit(), connectTimeout: .seconds(3600)) {
            [queue = toFar.continuation] in queue.yield($0)
        }
        far = StreamMultiplexer(server: server, limit: farLimit) { [queue = toNear.continuation] in queue.yield($0) }
    }

    static func with(farLimit: StreamLimit = StreamLimit(), _ body: (Line) async throws -> Void) async throws {
        let line = Line(farLimit: farLimit)
        async let near: Void = line.near.run { await line.toNear.stream.first { _ in true } }
        async let far: Void = line.far.run { await line.toFar.stream.first { _ in true } }
        try await body(line)
        line.cut()
        _ = await (near, far)
    }

    func cut() { for queue in [toNear, toFar] { queue.continuation.finish() } }

    func open(_ app: String) async throws -> (client: Int32, server: Int32) {
        let client: Int32 = try await withCheckedThrowingContinuation { opened in
            near.open(to: app) { opened.resume(with: $0) }
        }
        return (client, try #require(await served.stream.first { _ in true }))
    }
}

/// Writes as much as the socket takes now.
private func fill(_ socket: Int32, with bytes: [UInt8]) -> Int {
    max(0, send(socket, bytes, bytes.count, Int32(MSG_DONTWAIT | MSG_NOSIGNAL)))
}

/// Reads `count` bytes, or until the socket ends.
private func drain(_ socket: Int32, count: Int = .max) async throws -> [UInt8] {
    var (all, buffer) = ([UInt8](), [UInt8](repeating: 0, count: 1 << 16))
    while all.count < count {
        let read = recv(socket, &buffer, 1 << 16, Int32(MSG_DONTWAIT))
        guard read != 0 else { break }
        if read > 0 { all += buffer.prefix(read) } else { try await Task.sleep(for: .milliseconds(2)) }
    }
    return all
}

@Suite("Byte streams over a link", .timeLimit(.minutes(5)))
struct StreamMultiplexerTests {
    @Test("a reader that stalls stops its own writer and no other stream, and then gets every byte")
    func flowControl() async throws {
        try await Line.with { line in
            let (slow, other) = (try await line.open("a"), try await line.open("a"))
            var (sent, stalls) = ([UInt8](), 0)
            while stalls < 50, sent.count < 8 << 20 {
                let piece = [UInt8](repeating: UInt8(truncatingIfNeeded: sent.count / 9999), count: 9999)
                let count = fill(slow.server, with: piece)
                sent += piece.prefix(count)
                stalls = count == 0 ? stalls + 1 : 0
                if count == 0 { try await Task.sleep(for: .milliseconds(10)) }
            }
            #expect(sent.count < 8 << 20)
            #expect(fill(other.client, with: [1, 2]) == 2)
            #expect(try await drain(other.server, count: 2) == [1, 2])
            close(slow.server)
            let isComplete = try await drain(slow.client) == sent
            #expect(isComplete)
            for socket in [slow.client, other.client, other.server] { close(socket) }
        }
    }

    @Test("an app that can't be served is refused")
    func refusal() async throws {
        try await Line.with { line in
            await #expect(throws: PeerTunnelError.refused) { _ = try await line.open("b") }
        }
    }

    @Test("all links share one limit, and a link that ends gives its streams back")
    func totalLimit() async throws {
        let limit = StreamLimit(maxStreams: 1)
        try await Line.with(farLimit: limit) { other in
            var sockets: [Int32] = []
            try await Line.with(farLimit: limit) { line in
                let first = try await line.open("a")
                sockets = [first.client, first.server]
                await #expect(throws: PeerTunnelError.refused) { _ = try await other.open("a") }
            }
            let second = try await other.open("a")
            for socket in sockets + [second.client, second.server] { close(socket) }
        }
    }

    @Test("the end of the link closes both sockets, and no stream opens after it")
    func linkEnds() async throws {
        try await Line.with { line in
            let sockets = try await line.open("a")
            line.cut()
            for socket in [sockets.client, sockets.server] {
                #expect(try await drain(socket).isEmpty)
                close(socket)
            }
            await #expect(throws: PeerTunnelError.self) { _ = try await line.open("a") }
        }
    }

    @Test("more bytes than the credit allows end the stream")
    func overrun() async throws {
        try await Line.with { line in
            let sockets = try await line.open("a")
            let data = StreamFrame.Content.data([UInt8](repeating: 0, count: LinkStream.window + 1))
            line.toFar.continuation.yield(StreamFrame(number: 1, isFromOpener: true, data).encoded)
            #expect(try await drain(sockets.server).isEmpty)
            for socket in [sockets.client, sockets.server] { close(socket) }
        }
    }
}
