import Certificates
import Synchronization
import Wire

@testable import WebServer

/// A running `HTTPServer` with HTTP and HTTPS on 127.0.0.1, whose configuration a test changes.
final class ReconfigurableServer: Sendable {
    static let loopback = IPAddress.v4(0x7F00_0001)
    private static let nextPort = Atomic(UInt16.random(in: 20000..<30000))

    private let server: HTTPServer
    private let configuration: Mutex<HTTPServer.Configuration>
    private let lastStatus = Mutex(ListenerStatus())

    private init(_ configuration: HTTPServer.Configuration, site: ServedSite, endpoints: NodeEndpoints) {
        server = HTTPServer(configuration: configuration, site: site, endpoints: endpoints, logger: TestServer.silent)
        self.configuration = Mutex(configuration)
    }

    var status: ListenerStatus { lastStatus.withLock { $0 } }
    var httpPort: UInt16 { status.http.number ?? 0 }
    var httpsPort: UInt16 { status.https.number ?? 0 }

    /// A free port below the ephemeral range, where no outgoing connection takes it.
    static func freePort() -> UInt16 {
        while true {
            let port = nextPort.add(1, ordering: .relaxed).newValue
            guard let socket = try? ListeningSocket.open(loopback, port: port) else { continue }
            socket.close()
            return port
        }
    }

    /// Runs `body` once the server has tried to bind its ports.
    static func with(
        endpoints: NodeEndpoints = .test(), configure: (inout HTTPServer.Configuration) -> Void = { _ in },
        _ body: (ReconfigurableServer) async throws -> Void
    ) async throws {
        let issued = try CertificateAuthority(from: 1_700_000_000).issue(
            for: ["a.local"], [], during: 1_700_000_000..<1_800_000_000)
        let certificate = ServerCertificate(chain: issued.chain, key: issued.key)
        var configuration = HTTPServer.Configuration()
        (configuration.addresses, configuration.threads) = ([loopback], 2)
        (configuration.port, configuration.https) = (freePort(), .init(port: freePort()))
        (configuration.headTimeout, configuration.idleTimeout) = (.seconds(600), .seconds(600))
        configuration.certificates.setSource(id: issued.chain) { _ in certificate }
        configure(&configuration)
        // That server only provides the site.
        try await TestServer.with { provider async throws in
            let server = ReconfigurableServer(configuration, site: provider.site, endpoints: endpoints)
            try await withThrowingTaskGroup(of: Void.self) { group in
                defer { group.cancelAll() }
                group.addTask { try await server.server.run { status in server.lastStatus.withLock { $0 = status } } }
                try await waitUntil { server.status != ListenerStatus() }
                try await body(server)
            }
        }
    }

    func change(_ change: (inout HTTPServer.Configuration) -> Void) async {
        var changed = configuration.withLock { $0 }
        change(&changed)
        configuration.withLock { [changed] in $0 = changed }
        await server.reconfigure(changed)
    }

    /// Polls `condition`, and throws if it stays false. It counts polls, because beside all other tests, one turn on the
    /// executor can take minutes.
    static func waitUntil(_ condition: () -> Bool) async throws {
        for _ in 0..<24_000 {
            if condition() { return }
            try await Task.sleep(for: .milliseconds(5))
        }
        throw Unexpected()
    }
}

extension Client {
    /// Sends a request without a body, and returns the response.
    func request(_ line: String = "GET /", _ fields: [String] = []) async throws -> Reply {
        try await Client.blocking {
            self.send("\(line) HTTP/1.1\r\nHost: a\r\n" + fields.map { $0 + "\r\n" }.joined() + "\r\n")
            return try self.reply()
        }
    }
}
