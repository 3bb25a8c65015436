import Synchronization
import Testing
import Wire

@testable import HTTPCore
@testable import WebServer

@Suite("Endpoints below /.bramble/")
struct EndpointTests {
    @Test(
        "each endpoint answers with what the node says, never cached",
        arguments: [
            ("health", true, true, 200, "serving\n"), ("health", false, true, 503, "draining\n"),
            ("leader", true, true, 200, "leader\n"), ("leader", true, false, 503, "not the leader\n"),
            ("backup", true, false, 200, "backup\n"), ("backup", true, true, 503, "not a backup\n"),
            ("api/status", true, true, 200, "{\"node\":1}"), ("none", true, true, 404, nil), ("", true, true, 200, nil),
        ] as [(String, Bool, Bool, Int, String?)])
    func endpoints(name: String, serving: Bool, leader: Bool, status: Int, body: String?) async throws {
        try await TestServer.with(endpoints: .test(serving: serving, leader: leader)) { server async throws in
            let reply = try await server.get("/.bramble/" + name)
            #expect(reply.status == status)
            #expect(reply["Cache-Control"] == "no-store")
            if let body { #expect(reply.text == body) }
        }
    }

    @Test("the list begins with what is wrong, if anything is", arguments: [true, false])
    func warnings(isWell: Bool) async throws {
        try await TestServer.with(endpoints: .test(serving: isWell)) { server async throws in
            let text = try await server.get("/.bramble/").text
            #expect(text.contains("<li>the card is &lt;old&gt;</li>") == !isWell)
            #expect(text.contains("What you should know") == !isWell)
        }
    }

    @Test("the overview shows names and problems as text, and leads to the dashboard's port")
    func overview() async throws {
        var endpoints = NodeEndpoints.test()
        endpoints.overview = {
            var overview = ClusterOverview()
            overview.apps = [.init(name: "<i>", state: "<u>", condition: .bad, details: ["<script>"])]
            return overview
        }
        endpoints.dashboardPorts = { (7000, 7001) }
        try await TestServer.with(endpoints: endpoints) { server async throws in
            let text = try await server.get("/.bramble/").text
            #expect(text.contains("<h3>&lt;i&gt;</h3><b>&lt;u&gt;</b></div><p>&lt;script&gt;</p>"))
            #expect(text.contains("href=\"dashboard\""))
            let location = try await server.get("/.bramble/dashboard")["Location"]
            #expect(location?.hasPrefix("http://") == true && location?.hasSuffix(":7000/") == true)
        }
    }

    @Test("they answer without a site, and the prefix alone leads to the list")
    func withoutSite() async throws {
        try await TestServer.with(files: nil) { server async throws in
            #expect(try await server.get("/.bramble/health").status == 200)
            #expect(try await server.get("/.bramble")["Location"] == "/.bramble/")
            #expect(try await server.get("/.bramble/").text.contains("href=\"api/status\""))
        }
    }

    @Test("the metrics are the node's and the server's own")
    func metrics() async throws {
        try await TestServer.with { server async throws in
            for target in ["/", "/none", "/"] { _ = try await server.get(target) }
            let reply = try await server.get("/.bramble/metrics")
            #expect(reply["Content-Type"] == "text/plain; version=0.0.4; charset=utf-8")
            #expect(reply.text.hasPrefix("bramble_test 1\n# HELP"))
            #expect(reply.text.contains("bramble_http_requests_total{class=\"2xx\"} 2\n"))
            #expect(reply.text.contains("bramble_http_requests_total{class=\"4xx\"} 1\n"))
            #expect(reply.text.contains("bramble_http_connections_refused_total 0\n"))
        }
    }

    private static let outsider = NodeEndpoints.test(isInsider: { _ in false })
    private static let closed = ["", "api/status", "api/", "api", "metrics", "none"]

    @Test("outsiders learn whether the node serves and leads, and nothing else", arguments: [true, false])
    func outsiders(isWell: Bool) async throws {
        let endpoints = NodeEndpoints.test(serving: isWell, leader: isWell, isInsider: { _ in false })
        try await TestServer.with(endpoints: endpoints) { server async throws in
            let health = try await server.get("/.bramble/health")
            #expect(health.status == (isWell ? 200 : 503))
            #expect(health.text == (isWell ? "serving\n" : "not serving\n"))
            #expect(try await server.get("/.bramble/leader").status == (isWell ? 200 : 503))
            #expect(try await server.get("/.bramble/backup").status == (isWell ? 503 : 200))
            for target in Self.closed.map({ "/.bramble/\($0)" }) + [
                "/.bramble", "//.bramble//api/status", "/%2ebramble/",
            ] {
                let reply = try await server.get(target)
                #expect(reply.status == 403, "\(target)")
                #expect(reply["Cache-Control"] == "no-store" && reply["Location"] == nil)
                #expect(reply["X-Served-By"] == "pi-<1>")
                #expect(reply.text.contains("show_status_to") && !reply.text.contains("pi"))
                #expect(try await server.get(target, method: "HEAD").status == 403)
            }
            #expect(try await server.get("/").text == "home")
        }
    }

    @Test("why there is no site is for insiders")
    func reasonOfUnavailability() async throws {
        try await TestServer.with(files: nil, endpoints: Self.outsider) { server async throws in
            server.site.markUnavailable(reason: "The directory /srv/site is missing.")
            let reply = try await server.get("/any")
            #expect(reply.status == 503 && reply["Retry-After"] != nil)
            #expect(reply.text.contains("isn't available right now") && !reply.text.contains("/srv"))
        }
    }

    @Test("the node is told who asks: from where, and whether through a proxy")
    func visitors() async throws {
        let seen = Mutex<[ClientInfo]>([])
        let endpoints = NodeEndpoints.test(isInsider: { visitor in
            seen.withLock { $0.append(visitor) }
            return true
        })
        // By one socket for both families, where IPv4 addresses have an IPv6 form, and by one of IPv4.
        for addresses in [[], [.v4(0x7F00_0001)]] as [[IPAddress]] {
            try await TestServer.with(configure: { $0.addresses = addresses }, endpoints: endpoints) {
                server async throws in
                for isStranger in [false, true] {
                    try await server.client(stranger: isStranger) { client throws in
                        for field in ["", "X-Forwarded-For: 203.0.113.9\r\n", ""] {
                            client.send("GET /.bramble/ HTTP/1.1\r\nHost: a\r\n\(field)\r\n")
                            _ = try client.reply()
                        }
                    }
                }
            }
            let (own, other) = (IPAddress.v4(0x7F00_0001), IPAddress.v4(0x7F00_0002))
            // What comes by the same connection later has come through the proxy as well.
            let expected = [
                ClientInfo(address: own, connectedTo: own, isThisNode: true),
                ClientInfo(address: own, connectedTo: own, cameThroughProxy: true),
                ClientInfo(address: own, connectedTo: own, cameThroughProxy: true),
                ClientInfo(address: other, connectedTo: own),
                ClientInfo(address: other, connectedTo: own, cameThroughProxy: true),
                ClientInfo(address: other, connectedTo: own, cameThroughProxy: true),
            ]
            var visitors = seen.withLock { $0 }
            #expect(visitors.allSatisfy { $0.unverifiedHost != nil })
            for index in visitors.indices { visitors[index].unverifiedHost = nil }
            #expect(visitors == expected)
            seen.withLock { $0 = [] }
        }
    }
}
