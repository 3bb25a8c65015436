import Testing
import Wire

@testable import Settings

@Suite("The hosts that a health check tries")
struct HealthCheckHostsTests {
    private static let cluster = """
        [http]
        status_names = ["tunnel.example.org", "blog.example.org"]
        [sites."blog.example.org"]
        names = ["www.blog.example.org"]
        """

    private func parse(app: String) -> Configuration.LoadResult {
        let text = "\(Self.cluster)\n[[app]]\nname = \"a\"\nport = 8000\n\(app)\n"
        return Configuration.parse(text, file: "bramble.toml", hostName: "pi")
    }

    private func hosts(ofApp settings: String) throws -> [String] {
        let configuration = try #require(parse(app: settings).configuration)
        let app = try #require(configuration.apps.first)
        return configuration.healthCheckHosts(of: app, leasedAddress: .v4(0x0A00_0032))
    }

    @Test("an app with a path gets its own names, then the cluster's names and addresses, then localhost")
    func order() throws {
        let expected = [
            "shop.example.org", "blog.example.org", "www.blog.example.org", "tunnel.example.org", "bramble.local",
            "10.0.0.50", "localhost",
        ]
        #expect(try hosts(ofApp: "path = '/a'\nnames = ['shop.example.org']") == expected)
    }

    @Test("an app without a path gets no host that isn't routed to it, except localhost")
    func namesOnly() throws {
        #expect(try hosts(ofApp: "names = ['shop.example.org']") == ["shop.example.org", "localhost"])
    }

    @Test("check_host replaces all other hosts, and shows in listings")
    func explicit() throws {
        let app = "path = '/a'\ncheck = '/up'\ncheck_host = 'Public.example.org'"
        #expect(try hosts(ofApp: app) == ["public.example.org"])
        #expect(parse(app: app).configuration?.apps.first?.description.contains("public.example.org/up") == true)
    }

    @Test("check_host must be a host name", arguments: ["", "https://a.example/up", "a.example:80", "a b", "a\\r\\nb"])
    func invalid(host: String) {
        let result = parse(app: "path = '/a'\ncheck = '/up'\ncheck_host = \"\(host)\"")
        #expect(result.configuration == nil)
        #expect(result.problems.contains { $0.description.contains("must be the name of a host") })
    }

    @Test("check_host without check is a warning")
    func unused() {
        let result = parse(app: "path = '/a'\ncheck_host = 'a.example'")
        #expect(result.configuration != nil)
        #expect(result.problems.contains { $0.description.contains("does nothing without check") })
    }
}
