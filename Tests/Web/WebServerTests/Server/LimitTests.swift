import Testing
import Wire

@testable import WebServer

/// What one visitor, and all of them together, may take of the node.
@Suite("Limits")
struct LimitTests {
    private static let request = "GET / HTTP/1.1\r\nHost: a\r\n\r\n"

    private static func status(_ client: Client) throws -> Int {
        client.send(request)
        return try client.reply().status
    }

    @Test("one visitor may have so many connections, and the node itself and others are served all the same")
    func perVisitor() async throws {
        try await TestServer.with(configure: { $0.maximumConnectionsPerClient = 2 }) { server async throws in
            let port = server.port
            try await Client.blocking {
                let first = try (0..<2).map { _ in try Client(port: port, stranger: true) }
                for client in first { #expect(try Self.status(client) == 200) }
                #expect(try Client(port: port, stranger: true).rest() == [])
                let own = try (0..<3).map { _ in try Client(port: port) }
                for client in own + first { #expect(try Self.status(client) == 200) }
            }
            #expect(server.running.counters.refusedConnections == 1)
            // Those are gone, and their places are free.
            for _ in 0..<1000 where server.openConnections > 0 { try await Task.sleep(for: .milliseconds(5)) }
            #expect(try await server.client(stranger: true) { try Self.status($0) } == 200)
        }
    }

    @Test("a trusted proxy may have any number")
    func proxies() async throws {
        let configure = { (configuration: inout HTTPServer.Configuration) in
            configuration.maximumConnectionsPerClient = 1
            configuration.trustedProxies = [IPNetwork(.v4(0x7F00_0002), prefix: 32)]
        }
        try await TestServer.with(configure: configure) { server async throws in
            let port = server.port
            try await Client.blocking {
                let clients = try (0..<5).map { _ in try Client(port: port, stranger: true) }
                for client in clients { #expect(try Self.status(client) == 200) }
            }
        }
    }

    @Test("all addresses of one IPv6 network are one visitor")
    func networks() {
        let capacity = ConnectionLimiter(limit: 10, perClientLimit: 2, logger: TestServer.silent)
        let (one, neighbour) = (IPAddress.v6(0x2001_0DB8 << 32, 1), IPAddress.v6(0x2001_0DB8 << 32 | 0xFF, 2))
        let other = IPAddress.v6(0x2001_0DB8 << 32 | 0x100, 1)
        #expect(one.clientNetwork == neighbour.clientNetwork)
        #expect(capacity.acquire(isThisNode: false, for: one.clientNetwork))
        #expect(capacity.acquire(isThisNode: false, for: neighbour.clientNetwork))
        #expect(!capacity.acquire(isThisNode: false, for: one.clientNetwork))
        #expect(capacity.acquire(isThisNode: false, for: other.clientNetwork))
        capacity.release(for: neighbour.clientNetwork)
        #expect(capacity.acquire(isThisNode: false, for: one.clientNetwork))
    }

    @Test("when slow readers hold too much memory, the slowest are ended, and others are served")
    func slowReaders() async throws {
        // As much waits for each of them as the system takes, and more.
        let configure = { (configuration: inout HTTPServer.Configuration) in
            (configuration.threads, configuration.maximumBufferedBytes) = (1, 200 << 10)
        }
        let files = ["index.html": pattern(6 << 20)]
        let memory = ServedSite.MemoryBudget(preloadedBytes: 16 << 20, maxFileSize: 8 << 20)
        try await TestServer.with(files: files, memory: memory, configure: configure) { server async throws in
            let port = server.port
            let slow = try await Client.blocking {
                let slow = try (0..<20).map { _ in try Client(port: port, receiveBuffer: 4096) }
                for client in slow { client.send(Self.request) }
                return slow
            }
            // Each holds 32 KiB of its own: the file itself is there once for all.
            let ended = { server.running.counters.loops.reduce(0) { $0 + $1.timeouts } }
            for _ in 0..<4000 where ended() < 14 || server.openConnections > 6 {
                try await Task.sleep(for: .milliseconds(5))
            }
            #expect(ended() == 14 && server.openConnections == 6)
            #expect(try await server.get("/.bramble/health").status == 200)
            withExtendedLifetime(slow) {}
        }
    }
}
