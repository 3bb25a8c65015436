import Balancing
import ReverseProxy
import Testing
import Wire

@testable import WebServer

@Suite("Requests from a home that uses this one as a backup")
struct LinkedHomeTests {
    /// Runs `body` with the home `b`. No app has an upstream, and only `/shared` names `b` as a backup.
    private static func with(_ body: (TestServer) async throws -> Void) async throws {
        var shared = AppRoute(name: "shared", path: "/shared", port: 1)
        shared.backups = [.home("b"), .home("c")]
        let apps = AppRegistry()
        apps.setHomeName("b")
        apps.setRoutes([shared, AppRoute(name: "own", path: "/own", port: 2)])
        let users = ["ann": try PasswordHash(of: "one", cost: 4)]
        let pages = PrivatePages([PrivateArea(path: "/shared/private", users: users)])
        try await TestServer.with(configure: { ($0.apps, $0.privatePages) = (apps, pages) }, body)
        // Nothing went on to the other backup.
        #expect(apps.statuses.flatMap(\.backups).map { "\($0.target) \($0.metrics[.requests])" } == ["c 0"])
    }

    /// The response to a request whose visitor seems to be this node; nil if the connection is closed without one.
    private static func get(_ path: String, from server: TestServer) async throws -> Reply? {
        try await Client.blocking {
            let client = try Client(linkedTo: server.running)
            client.send("GET \(path) HTTP/1.1\r\nHost: localhost\r\nX-Real-IP: 127.0.0.1\r\n\r\n")
            return try? client.reply()
        }
    }

    @Test("they reach neither the site, nor the status, nor other apps", arguments: ["/", "/.bramble/", "/own/"])
    func onlyBackups(path: String) async throws {
        try await Self.with { server in
            let reply = try await Self.get(path, from: server)
            #expect(reply?.status == 503 && reply?.text.contains("available right now") == true)
        }
    }

    @Test("private pages need their password here, too")
    func privatePages() async throws {
        try await Self.with { server in
            let reply = try await Self.get("/shared/private/", from: server)
            #expect(reply?.status == 401)
        }
    }

    @Test("if the app is down here too, the connection ends, and no backup is tried")
    func noLoop() async throws {
        try await Self.with { server in
            let reply = try await Self.get("/shared/", from: server)
            #expect(reply == nil)
        }
    }
}
