import ControlAPI
import Testing
import Wire

@testable import Dashboard

@Suite("Routing, scopes and errors")
struct RouterTests {
    private struct Note: Codable, Hashable { var text: String }

    private static let routes: [Route] = [
        Route(
            .get, "/api/things/{name}", scope: .read, summary: "", query: [.init("n", .integer, "")],
            returns: [String: String].self
        ) { $0.parameters },
        Route(.get, "/api/things/all", scope: .read, summary: "", returns: String.self) { _ in "literal" },
        Route(.post, "/api/notes", scope: .public, summary: "", body: Note.self, maxBodySize: 30, returns: Note.self) {
            $1
        },
        Route(
            .post, "/api/publish", scope: .publish, summary: "",
            query: [.init("site", .string, ""), .init("app", .string, "")], returns: Bool.self
        ) { _ in true },
        Route(.post, "/api/drain/{node}", scope: .admin, summary: "", returns: ActionResult.self) { call in
            ActionResult(try await call.send(DrainNode(node: call.required("node"))))
        },
        Route(.get, "/api/broken", scope: .read, summary: "", returns: Bool.self) { _ in throw CancellationError() },
    ]

    private let api = TestAPI(
        routes: routes,
        backend: .test { $0 as? DrainNode == DrainNode(node: "oak") ? .success("drained") : .failure("no such node") })

    @Test("parameters are decoded, and undeclared ones are dropped")
    func parameters() async throws {
        let response = try await api.send("GET", "/api/things/a%2Fb+%C3%A4?n=7&n=8&site=x&name=y")
        #expect(try response.decode([String: String].self) == ["name": "a/b+ä", "n": "7"])
        #expect(try await api.send("GET", "/api/things/all").text == #""literal""#)
        #expect(RequestTarget("/?text=a+b%2B")?.query == ["text": "a b+"])
    }

    @Test(
        "each failure has its status and code",
        arguments: [
            ("GET", "/api/nothing", nil, 404, "not_found"), ("PUT", "/api/notes", nil, 405, "method_not_allowed"),
            ("GET", "/api/things/", nil, 404, "not_found"), ("GET", "/api/things/%FF", nil, 400, "invalid_request"),
            ("GET", "/api/things/%0", nil, 400, "invalid_request"),
            ("GET", "/api/things/%00", nil, 400, "invalid_request"),
            ("GET", "/api/things/a?n=x", nil, 400, "invalid_request"),
            ("GET", "/api/broken", nil, 500, "internal_error"),
            ("POST", "/api/notes", "{", 400, "invalid_request"), ("POST", "/api/notes", "{}", 400, "invalid_request"),
            ("POST", "/api/notes", #"{"text":"longer than thirty bytes"}"#, 413, "too_large"),
            ("POST", "/api/notes", nil, 415, "unsupported_media_type"), ("POST", "/api/drain/elm", nil, 409, "refused"),
            ("POST", "/api/drain/" + String(repeating: "x", count: 65), nil, 400, "invalid_request"),
        ] as [(String, String, String?, Int, String)])
    func failures(method: String, path: String, body: String?, status: Int, code: String) async throws {
        let response = try await api.send(method, path, body: body)
        #expect(response.status == status)
        #expect(response.errorCode == code)
    }

    @Test("an error about the body names the field, and never its value")
    func secrets() async throws {
        let text = try await api.send("POST", "/api/notes", body: #"{"text":31337}"#).text
        #expect(text.contains("text") && !text.contains("31337"))
    }

    @Test(
        "a token reaches only its scope, and publishes only its own site or app",
        arguments: [
            (nil, "/api/drain/oak", 401), ("forged", "/api/drain/oak", 401), ("read", "/api/drain/oak", 403),
            ("site", "/api/drain/oak", 403), ("admin", "/api/drain/oak", 200), ("read", "/api/publish", 403),
            ("sites", "/api/publish", 403), ("site", "/api/publish", 200), ("site", "/api/publish?site=a.test", 403),
            ("site:a.test", "/api/publish?site=a.test", 200), ("site:a.test", "/api/publish", 403),
            ("site:a.test", "/api/publish?site=b.test", 403), ("app:shop", "/api/publish?app=shop", 200),
            ("app:shop", "/api/publish?app=wiki", 403), ("app:shop", "/api/publish?app=shop&site=a.test", 400),
        ] as [(String?, String, Int)])
    func scopes(token: String?, path: String, status: Int) async throws {
        #expect(try await api.send("POST", path, token: token).status == status)
    }

    @Test(
        "proxies, unknown names and other origins are refused, even on a public route",
        arguments: [
            (["X-Forwarded-For": "192.168.1.9"], "foreign_network"), (["Via": "1.1 proxy"], "foreign_network"),
            (["Host": "evil.example:7380"], "unknown_host"), (["Host": ""], "unknown_host"),
            (["Origin": "http://bramble.local"], "cross_origin"), (["Origin": "null"], "cross_origin"),
            (["Origin": "https://bramble.local:7380"], "cross_origin"),
            (["Sec-Fetch-Site": "same-site", "Sec-Fetch-Mode": "navigate"], "cross_origin"),
            (["Content-Type": "text/plain"], "unsupported_media_type"), (["Origin": "http://bramble.local:7380"], nil),
        ] as [([String: String], String?)])
    func guards(headers: [String: String], code: String?) async throws {
        let response = try await api.send("POST", "/api/notes", token: nil, body: #"{"text":""}"#, headers: headers)
        #expect(response.errorCode == code)
        #expect(response.headers["Content-Security-Policy"] == SecurityHeaders.contentSecurityPolicy)
    }

    @Test("another page may link to the dashboard, but not load its files")
    func links() async throws {
        for (mode, status) in [("navigate", 200), ("no-cors", 403)] {
            let headers = ["Sec-Fetch-Site": "same-site", "Sec-Fetch-Mode": mode]
            #expect(try await api.send("GET", "/", token: nil, headers: headers).status == status)
        }
    }
}
