import ClusterState
import Testing

@testable import Settings

@Suite("Restoring the settings of a backup")
struct SettingsRestoreTests {
    private static let blank = SettingsRestore.Mode(isBlank: true, restoresCredentials: true)
    private static let running = SettingsRestore.Mode(isBlank: false, restoresCredentials: false)
    private static let withCredentials = SettingsRestore.Mode(isBlank: false, restoresCredentials: true)

    private func restore(
        _ saved: String, _ hidden: [SettingEdit] = [], over current: String = "", extra: [SettingEdit] = [],
        mode: SettingsRestore.Mode
    ) throws -> SettingsRestore {
        SettingsRestore(
            try Sample.values(saved).applying(hidden), editor: try Sample.editor(current, extra: extra), mode: mode)
    }

    private func paths(_ edits: [SettingEdit]) -> [String] { edits.map(\.key.description) }

    private func marker(of plan: SettingsRestore) -> SettingEdit {
        SettingEdit(HeldSettings.key, to: HeldSettings(edits: plan.held, hasAppliedNames: plan.appliesHeldNames).value)
    }

    private func pausesOrders(after plan: SettingsRestore, with settings: String) throws -> Bool {
        let values = try Sample.values(settings).applying([marker(of: plan)])
        return HeldSettings.pausesOrders(in: SettingsStore(.newKey, values: values, baseline: FileBaseline()))
    }

    @Test("what would disturb the real cluster waits, and survives being stored")
    func held() throws {
        let saved = """
            floating = { address = "192.168.1.250", mdns = "garden", interval = "200ms" }
            dns = { provider = "duckdns", secret = "hush", names = ["a.duckdns.org"] }
            tunnel = [{ name = "web", command = "connect" }]
            alert = [{ name = "phone", kind = "ntfy", url = "https://ntfy.example.org/a" }]
            alerts.heartbeat = "https://up.example.org/a"
            mirror = [{ name = "spare", bucket = "my-site", key_id = "id", secret = "hush" }]
            backup.to = "stick"
            internet.forward_ports = true
            dashboard.port = 7000
            """
        let plan = try restore(saved, mode: Self.blank)
        #expect(paths(plan.edits) == ["dashboard.port", "floating.interval"] && plan.notes.isEmpty)
        let stored = try #require(HeldSettings(value: HeldSettings(edits: plan.held).value))
        #expect(SettingValues().applying(plan.edits + stored.edits) == (try Sample.values(saved)))
        #expect(
            SettingsRestore.topics(of: stored) == [
                "alerts", "nightly backups", "DNS", "the floating address", "port forwarding", "mirrors", "tunnels",
            ])
        let mode = SettingsRestore.Mode(isBlank: true, restoresCredentials: true, keepsDashboardAccess: true)
        #expect(paths(try restore(saved, mode: mode).edits) == ["floating.interval"])
    }

    @Test("orders stay paused through a second restore, and names in use are never paused")
    func certificateNames() throws {
        let names = "https.names = [\"a.example.org\"]"
        let first = try restore(names, mode: Self.blank)
        #expect(paths(first.edits) == ["https.names"] && first.held == first.edits)
        #expect(try pausesOrders(after: first, with: names))
        let second = try restore(names, over: names, extra: [marker(of: first)], mode: Self.running)
        #expect(second.edits.isEmpty && second.held == first.held)
        #expect(try pausesOrders(after: second, with: names))
        let inUse = try restore(names, over: "https.names = [\"b.example.org\"]", mode: Self.running)
        #expect(inUse.edits.isEmpty && inUse.held == first.held)
    }

    @Test("names that wait aren't paused when the owner sets them, also not by a second restore")
    func namesSetByHand() throws {
        let names = "https.names = [\"a.example.org\"]"
        let first = try restore(names, over: "https.names = [\"b.example.org\"]", mode: Self.running)
        #expect(try !pausesOrders(after: first, with: names))
        let second = try restore(names, over: names, extra: [marker(of: first)], mode: Self.running)
        #expect(second.held.isEmpty && !second.appliesHeldNames)
    }

    @Test("only a running cluster loses settings, and neither loses a private page")
    func removals() throws {
        let current = "site.listings = true\n" + Sample.privatePath
        #expect(try restore("", over: current, mode: Self.blank).edits.isEmpty)
        let plan = try restore("", over: current, mode: Self.withCredentials)
        #expect(plan.edits == [Sample.edit("site.listings", nil)] && plan.notes.joined().contains("stays private"))
    }

    @Test("a backup from before nightly backups doesn't turn them off")
    func nightlyBackups() throws {
        let current = "backup = { to = \"stick\", daily = 3 }"
        let plan = try restore("backup.weekly = 1", over: current, mode: Self.withCredentials)
        #expect(plan.edits.isEmpty && plan.held.isEmpty && plan.notes.joined().contains("stay on"))
        #expect(paths(try restore("backup.to = \"stick\"", over: current, mode: Self.running).held) == ["backup.daily"])
    }

    @Test("a newer secret stays with its provider, unless credentials are asked for")
    func secrets() throws {
        let saved = "dns = { provider = \"duckdns\", secret = \"old\", ttl = \"2min\" }"
        let current = "dns = { provider = \"cloudflare\", secret = \"new\" }"
        #expect(paths(try restore(saved, over: current, mode: Self.running).held) == ["dns.ttl"])
        #expect(try restore(saved, over: current, mode: Self.withCredentials).held.count == 3)
        #expect(try restore(saved, over: current, mode: Self.withCredentials).hasOtherSecrets)
    }

    @Test("hidden keys are credentials, and a running cluster keeps its recovery key")
    func hiddenKeys() throws {
        let hidden = ["files.backup.key", "files.homes.key", "files.ssh.a"].map { Sample.edit($0, "\"old\"") }
        let own = [Sample.edit("files.backup.key", "\"new\""), Sample.edit("files.ssh.b", "\"new\"")]
        #expect(try restore("", hidden, extra: own, mode: Self.running).edits.isEmpty)
        #expect(paths(try restore("", hidden, extra: own, mode: Self.withCredentials).edits) == ["files.ssh.a"])
        #expect(
            paths(try restore("", hidden, extra: own, mode: Self.blank).edits) == ["files.backup.key", "files.ssh.a"])
    }

    @Test("an invalid value is left out and named")
    func invalid() throws {
        let plan = try restore("site.listings = true", [Sample.edit("http.port", "0")], mode: Self.blank)
        #expect(paths(plan.edits) == ["site.listings"] && plan.notes.joined().contains("http.port isn't restored"))
    }
}
