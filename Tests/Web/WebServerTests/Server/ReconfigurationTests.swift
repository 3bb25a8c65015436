import NIOCore
import Testing
import Wire

@testable import WebServer

@Suite("Reconfiguration")
struct ReconfigurationTests {
    private typealias Server = ReconfigurableServer

    private func servesHTTP(on port: UInt16) async throws -> Bool {
        try await Client(port: port).request().text == "home"
    }

    private func servesHTTPS(on port: UInt16) async throws -> Bool {
        try await TLSClient(port: port).head().starts(with: "HTTP/1.1 200".utf8)
    }

    private func waitUntilClosed(_ port: UInt16) async throws {
        try await Server.waitUntil { (try? Client(port: port)) == nil }
    }

    @Test("a new port accepts when the change returns, and connections to the old one stay open")
    func newPort() async throws {
        try await Server.with { server async throws in
            let (old, new) = (server.httpPort, Server.freePort())
            let open = try Client(port: old)
            #expect(try await open.request().status == 200)
            await server.change { $0.port = new }
            #expect(server.httpPort == new)
            #expect(try await servesHTTP(on: new))
            try await waitUntilClosed(old)
            #expect(try await open.request().text == "home")
        }
    }

    @Test("while a new port is taken, the old one serves; going back clears the error, and a free port is bound")
    func takenPort() async throws {
        try await Server.with { server async throws in
            let (old, new) = (server.httpPort, Server.freePort())
            let other = try ListeningSocket.open(Server.loopback, port: new)
            await server.change { $0.port = new }
            #expect(server.status.http.error == .portInUse(other.address))
            #expect(try await servesHTTP(on: old))
            await server.change { $0.port = old }
            #expect(server.status.http.error == nil)
            await server.change { $0.port = new }
            other.close()
            try await Server.waitUntil { server.httpPort == new }
            #expect(server.status.http.error == nil)
            #expect(try await servesHTTP(on: new))
        }
    }

    @Test("a server that couldn't bind at its start takes a new port at once")
    func neverListened() async throws {
        let other = try ListeningSocket.open(Server.loopback, port: Server.freePort())
        defer { other.close() }
        try await Server.with(configure: { $0.port = other.address.port }) { server async throws in
            #expect(server.status.http == .init(addresses: [], error: .portInUse(other.address)))
            await server.change { $0.port = Server.freePort() }
            #expect(server.status.http.error == nil)
            #expect(try await servesHTTP(on: server.httpPort))
        }
    }

    @Test("a change before the start returns at once, and is used at the start")
    func beforeStart() async throws {
        let other = try ListeningSocket.open(Server.loopback, port: Server.freePort())
        defer { other.close() }
        var configuration = HTTPServer.Configuration()
        (configuration.addresses, configuration.port) = ([Server.loopback], 0)
        let server = HTTPServer(
            configuration: configuration, site: ServedSite(), endpoints: .test(), logger: TestServer.silent)
        configuration.port = other.address.port
        await server.reconfigure(configuration)
        await #expect(throws: BindError.portInUse(other.address)) { try await server.run() }
        await server.reconfigure(configuration)
    }

    @Test("HTTP and HTTPS can swap their ports")
    func swap() async throws {
        try await Server.with { server async throws in
            let (first, second) = (server.httpPort, server.httpsPort)
            await server.change { ($0.port, $0.https) = (second, .init(port: first)) }
            #expect(server.status.http.error == nil && server.status.https.error == nil)
            #expect(try await servesHTTP(on: second))
            #expect(try await servesHTTPS(on: first))
        }
    }

    @Test("a protocol that can't move keeps its port from the other", arguments: [false, true])
    func blockedMove(isHTTPBlocked: Bool) async throws {
        let other = try ListeningSocket.open(Server.loopback, port: Server.freePort())
        defer { other.close() }
        try await Server.with { server async throws in
            let (http, https, taken) = (server.httpPort, server.httpsPort, other.address.port)
            await server.change {
                $0.port = isHTTPBlocked ? taken : https
                $0.https?.port = isHTTPBlocked ? http : taken
            }
            #expect(server.status.http.error != nil && server.status.https.error != nil)
            #expect(try await servesHTTP(on: http))
            #expect(try await servesHTTPS(on: https))
        }
    }

    @Test("the redirect follows the settings and the HTTPS port on an open connection, and ends with HTTPS")
    func redirect() async throws {
        try await Server.with { server async throws in
            let open = try Client(port: server.httpPort)
            #expect(try await open.request().status == 200)
            await server.change { $0.https?.redirectsHTTP = true }
            #expect(try await open.request()["Location"] == "https://a:\(server.httpsPort)/")
            #expect(try await open.request("GET /.bramble/health").status == 200)
            let new = Server.freePort()
            await server.change { $0.https?.port = new }
            #expect(try await open.request()["Location"] == "https://a:\(new)/")
            await server.change { $0.https = nil }
            #expect(try await open.request().status == 200)
            try await waitUntilClosed(new)
            await server.change { $0.https = .init(port: new) }
            #expect(try await servesHTTPS(on: new))
        }
    }

    @Test("HSTS starts and ends with the next response of an open connection", arguments: [false, true])
    func strict(usesHTTP2: Bool) async throws {
        let encoded = HPACKResponseEncoder.encode([("strict-transport-security", "max-age=31536000")])
        // Without the name's index, whose encoding differs for a field that enters the dynamic table.
        let header = usesHTTP2 ? Array(encoded.readableBytesView.dropFirst(2)) : Array("Strict-Transport-Security".utf8)
        try await Server.with { server async throws in
            let open = try await TLSClient(port: server.httpsPort, usesHTTP2: usesHTTP2)
            for sendsHSTS in [false, true, false] {
                await server.change { $0.https?.sendsHSTS = sendsHSTS }
                let head = try await open.head()
                #expect((head.firstRange(of: header) != nil) == sendsHSTS)
            }
        }
    }

    @Test("the access log and the trusted proxies apply to the next request of an open connection")
    func logAndProxies() async throws {
        try await Server.with { server async throws in
            let (addresses, log) = AsyncStream.makeStream(of: String?.self)
            let open = try Client(port: server.httpPort, stranger: true)
            let forwarded = ["X-Forwarded-For: 192.0.2.7"]
            _ = try await open.request("GET /", forwarded)
            await server.change { $0.accessLog = { log.yield($0.address?.description) } }
            _ = try await open.request("GET /", forwarded)
            await server.change { $0.trustedProxies = [IPNetwork(Server.loopback, prefix: 8)] }
            _ = try await open.request("GET /", forwarded)
            await server.change { $0.accessLog = nil }
            _ = try await open.request("GET /", forwarded)
            log.finish()
            var logged: [String?] = []
            for await address in addresses { logged.append(address) }
            #expect(logged == ["127.0.0.2", "192.0.2.7"])
        }
    }

    @Test("a lower connection limit refuses only new clients, and never the node itself")
    func connectionLimit() async throws {
        try await Server.with { server async throws in
            let port = server.httpPort
            let open = try (0..<ConnectionLimiter.reservedSlots + 4).map { _ in try Client(port: port, stranger: true) }
            for client in open { _ = try await client.request() }
            await server.change { $0.maximumConnections = 2 }
            await #expect(throws: Unexpected.self) { try await Client(port: port, stranger: true).request() }
            #expect(try await servesHTTP(on: port))
            await server.change { $0.maximumConnections = 100 }
            #expect(try await Client(port: port, stranger: true).request().status == 200)
            for client in open { #expect(try await client.request().status == 200) }
        }
    }

    @Test("a shorter idle timeout closes a connection that is already open")
    func idleTimeout() async throws {
        try await Server.with { server async throws in
            let open = try Client(port: server.httpPort)
            _ = try await open.request()
            await server.change { $0.idleTimeout = .milliseconds(50) }
            #expect(try await Client.blocking { open.rest() } == [])
        }
    }

    @Test("a lower upload limit applies to an open connection")
    func uploadLimit() async throws {
        var endpoints = NodeEndpoints.test()
        endpoints.decideUpload = { _ in .accept { _ in } }
        try await Server.with(endpoints: endpoints) { server async throws in
            let open = try Client(port: server.httpPort)
            _ = try await open.request()
            await server.change { $0.maximumUploadSize = 10 }
            #expect(try await open.request("POST \(UploadRequest.basePath)", ["Content-Length: 11"]).status == 413)
        }
    }

    @Test("no request fails while the settings change")
    func underLoad() async throws {
        try await Server.with { server async throws in
            let (http, https) = (server.httpPort, server.httpsPort)
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    for round in 0... {
                        try await Task.sleep(for: .milliseconds(1))
                        await server.change {
                            $0.maximumConnections = 1000 + round % 2
                            $0.maximumBufferedBytes = (16 + round % 2) << 20
                            $0.https?.sendsHSTS = round % 2 == 0
                        }
                    }
                }
                defer { group.cancelAll() }
                let (plain, http2) = (try Client(port: http), try await TLSClient(port: https, usesHTTP2: true))
                for _ in 0..<100 {
                    #expect(try await plain.request().text == "home")
                    #expect(try await !http2.head().isEmpty)
                    #expect(try await servesHTTP(on: http))
                    #expect(try await servesHTTPS(on: https))
                }
            }
        }
    }

    @Test("a bind check ignores this process's servers, but not other sockets on their port")
    func rebinding() async throws {
        try await Server.with { server async throws in
            let (port, second) = (server.httpPort, IPAddress.v4(0x7F00_0002))
            let local = [Server.loopback, second]
            try HTTPServer.checkRebinding(port: port, addresses: local, localAddresses: local)
            try HTTPServer.checkRebinding(port: port, addresses: [], localAddresses: local)
            let other = try ListeningSocket.open(second, port: port)
            defer { other.close() }
            for addresses in [local, [], [.v4(0)]] {
                #expect(throws: BindError.portInUse(other.address)) {
                    try HTTPServer.checkRebinding(port: port, addresses: addresses, localAddresses: local)
                }
            }
        }
    }
}
