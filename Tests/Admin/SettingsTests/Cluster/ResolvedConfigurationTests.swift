import ClusterState
import Testing

@testable import Settings

struct ResolvedConfigurationTests {
    private let hash = "\"\(Sample.hash)\""

    @Test("the file gives only node settings and own ones, and the cluster can't set those")
    func sources() throws {
        let text = """
            node.own = ["floating.address", "app.book", "https.strict"]
            floating.address = "10.0.0.9"
            log.level = "debug"
            http.port = 81
            \(Sample.app)
            """
        let configuration = try Sample.resolve(
            [
                "floating.addresses": "[\"10.0.0.1\"]", "https.strict": "true", "https.redirect": "true",
                "hooks.on_leader": "[\"/bin/sh\"]", "app.book": "{ path = \"/x\", port = 1 }",
            ], file: text
        ).configuration
        var expected = try #require(try Sample.file(text).configuration)
        (expected.http.port, expected.https.redirectsHTTP) = (80, true)
        #expect(configuration == expected)
        #expect(try Sample.values(text) == [Sample.key("http.port"): "81"])
    }

    @Test("of two values that conflict, the older stays in force")
    func conflicts() throws {
        let resolved = try Sample.resolve([
            "app.old": "{ path = \"/a\", port = 8000 }", "floating.mode": "\"standard\"", "https.eab_key_id": "\"id\"",
            "app.new": "{ path = \"/a\", port = 8001 }", "http.port": "8000", "https.strict": "true", "git.branch": "[",
        ])
        #expect(resolved.configuration.apps.map(\.name) == ["old"] && resolved.configuration.https.usesHSTS)
        let keys = ["app.new", "floating.mode", "git.branch", "http.port", "https.eab_key_id"]
        #expect(resolved.skipped.map(\.key.description) == keys)
        #expect(
            resolved.skipped.first?.reason
                == "app.new.path = \"/a\": belongs to the app old already. Give each app another path.")
    }

    @Test("values that need each other apply although others are skipped")
    func pairs() throws {
        let resolved = try Sample.resolve([
            "https.eab_key_id": "\"id\"", "floating.addresses": "[\"fe80::1\"]",
            "app.a": "{ path = \"/a\", port = 80 }",
            "floating.router_id": "0", "floating.mode": "\"standard\"", "http.port": "8080",
            "https.eab_hmac_key": "\"\(Sample.hmacKey)\"",
        ])
        #expect(resolved.skipped.map(\.key.description) == ["floating.router_id"])
    }

    @Test("files, and the keys and fields of newer versions, are ignored")
    func unknown() throws {
        let resolved = try Sample.resolve([
            "files.key": "x", "dns.token": "\"x\"", "app.a": "{ cpu = 1.5, path = \"/a\", port = 8000 }",
        ])
        #expect(resolved.skipped.isEmpty && resolved.warnings.isEmpty && resolved.configuration.apps.count == 1)
    }

    @Test("any key makes its path private, and without a valid user the path is locked")
    func failsClosed() throws {
        let resolved = try Sample.resolve([
            "protect./a": "?", "protect./b.users.ann": hash, "protect./c.users.ann": "\"hunter2\"",
            "protect./d.groups.x": "1", "protect./e*": "{}", "protect./B.users.ben": hash,
        ])
        #expect(
            resolved.configuration.protect == [
                .init(path: "/a"), .init(path: "/B", users: ["ann": Sample.hash, "ben": Sample.hash]),
                .init(path: "/c"),
                .init(path: "/d"), .init(path: "/e*"),
            ])
        #expect(resolved.skipped.map(\.key) == [Sample.key("protect./c.users.ann")] && resolved.warnings.count == 4)
        #expect(!resolved.skipped.contains { $0.reason.contains("hunter2") })
    }

    @Test("entries come in the order of the file, then by name, and warnings name them")
    func order() throws {
        let resolved = try Sample.resolve(
            [
                "app.z": "{ names = [\"z.org\"], port = 1, strip = true }", "app.a": "{ path = \"/a\", port = 2 }",
                "app.book": "{ path = \"/b\", port = 3 }",
            ], file: Sample.app)
        #expect(resolved.configuration.apps.map(\.name) == ["book", "a", "z"])
        #expect(resolved.warnings == ["warning: app.z.strip = true: does nothing without path"])
    }
}
