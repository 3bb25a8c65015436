import ClusterState
import Testing

@testable import Settings

struct CrossingTests {
    private func crossing(_ parts: [String]) -> SettingDefinition.Crossing { SettingKey(parts).crossing }

    @Test("what describes the site crosses, and an issuer's account is a credential")
    func shared() {
        let keys = [
            ["protect", "/a"], ["protect", "/a", "users", "ann"], ["app", "shop"], ["sites", "a.example.org"],
        ]
        #expect(keys.allSatisfy { crossing($0) == .always })
        #expect(crossing(["https", "eab_hmac_key"]) == .credential && crossing(["tunnel", "main"]) == .credential)
    }

    @Test(
        "keys, files, commands, network settings and unknown keys never cross",
        arguments: [
            "cluster.key", "files.ssh.x", "files.certificate", "files.homes.key", "files.received.app.shop",
            "git.build", "dashboard.enabled", "dashboard.port", "dashboard.https_port",
            "hooks.on_leader", "https.certificate", "site.directory", "https.port", "floating.addresses",
            "internet.forward_ports", "service.5432", "http.trusted_proxies", "protect", "app.shop.env", "update.url",
            "tunnel.this-home",
        ])
    func unshared(path: String) { #expect(crossing(path.split(separator: ".").map(String.init)) == .never) }

    @Test("no setting of one node crosses, and none that needs a restart")
    func table() {
        let crossing = SettingDefinition.all.filter { $0.crossing != .never }
        #expect(crossing.filter { $0.scope == .node || $0.needsRestart }.map(\.path) == [])
    }
}
