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
}
