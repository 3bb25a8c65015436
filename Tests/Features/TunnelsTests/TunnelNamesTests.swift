import Testing
@testable import Tunnels
import Wire

@Suite("The names in cloudflared's configuration")
struct TunnelNamesTests {
    private func names(version: Int = 3, _ rules: (host: String, path: String, service: String)...) -> [String]? {
        let ingress = rules.map { #"{"hostname":"\#($0.host)","path":\#($0.path),"service":"\#($0.service)"}"# }
        let json = #"{"version":\#(version),"config":{"ingress":[\#(ingress.joined(separator: ","))]}}"#
        return TunnelNames.parse(Array(json.utf8), port: 7390)?.map(\.description)
    }

    @Test("leave out other machines, programs and protocols, paths and wildcards")
    func selection() {
        let found = names(
            ("example.org", "null", "http://localhost:7390"), ("www.example.org", "null", "https://127.0.0.1:7390"),
            ("charts.example.org", "null", "http://localhost:3000"),
            ("nas.example.org", "null", "http://192.168.1.9:5000"), ("ssh.example.org", "null", "ssh://localhost:22"),
            ("api.example.org", #""^/v1""#, "http://localhost:7390"),
            ("*.example.org", "null", "http://localhost:7390"),
            ("", "null", "http_status:404"))
        #expect(found == ["example.org", "www.example.org"])
    }

    @Test("include a LAN address if no rule has the node itself")
    func lanAddress() {
        #expect(names(("example.org", "null", "http://192.168.1.250")) == ["example.org"])
    }

    @Test("are unknown before the first configuration, and for another response")
    func unknown() {
        #expect(names(version: -1, ("", "null", "http_status:503")) == nil)
        #expect(TunnelNames.parse(Array("404 page not found".utf8), port: 7390) == nil)
    }
}
