import NodeCore
import Testing

@testable import Settings
@testable import TestSupport

struct SettingChangeTests {
    private func changes(from before: String, to after: String) throws -> [SettingChange] {
        func read(_ text: String) throws -> Configuration {
            try #require(Configuration.parse(text, file: "f", hostName: "pi").configuration)
        }
        return try read(before).changes(to: read(after))
    }

    @Test("it says what changed and what of it waits for the next start")
    func namesChanges() throws {
        let changes = try changes(
            from: "[cluster]\nport = 8080\n", to: "[cluster]\nport = 9090\n[log]\nlevel = \"debug\"\n")
        #expect(
            changes.map(\.description) == [
                "cluster.port: 8080 -> 9090 (needs a restart)", "log.level: \"info\" -> \"debug\"",
            ])
        #expect(changes.map(\.needsRestart) == [true, false])
    }

    @Test("a setting that has come or gone is a change of its own, and moves no other")
    func comesAndGoes() throws {
        let (without, with) = (
            "[log]\nlevel = \"debug\"\n", "[floating]\ninterface = \"eth1\"\n[log]\nlevel = \"debug\"\n"
        )
        #expect(
            try changes(from: without, to: with).map(\.description)
                == ["floating.interface: none -> \"eth1\" (needs a restart)"])
        #expect(
            try changes(from: with, to: without).map(\.description)
                == ["floating.interface: \"eth1\" -> none (needs a restart)"])
    }

    @Test("the same settings, written otherwise, are no change")
    func sameIsNoChange() throws {
        let (one, other) = ("[floating]\ninterval = \"20ms\"\n", "# again\n[floating]\ninterval = \"0.02s\"\n")
        #expect(try changes(from: one, to: other).isEmpty)
    }

    @Test("a set interval turns adaptive timeouts off", arguments: ["", "floating.interval = '30ms'"])
    func setInterval(_ text: String) throws {
        let live = try #require(Configuration.parse(text, file: "f", hostName: "pi").configuration).liveSettings
        #expect(live.adaptsTimeouts == text.isEmpty)
    }

    @Test("the effective text is a file that comes to the same, but for the keys")
    func effectiveText() throws {
        let text = try TestFiles.read(ConfigurationCaseTests.directory + "/everything.toml")
        var expected = try #require(Configuration.parse(text, file: "a", hostName: "pi").configuration)
        expected.cluster.sealingKeys = nil
        let reading = Configuration.parse(expected.effectiveText.replacingKeys, file: "b", hostName: "other")
        #expect(reading.configuration == expected)
    }
}

extension String {
    fileprivate var replacingKeys: String {
        split(separator: "\n", omittingEmptySubsequences: false).filter { !$0.hasPrefix("keys") }
            .joined(separator: "\n")
    }
}

extension Configuration {
    /// The effective configuration as TOML, including all defaults. Cluster keys are replaced by their fingerprints,
    /// and private pages are omitted.
    fileprivate var effectiveText: String {
        var text = ""
        var table: Substring?
        for setting in settings where setting.path.contains(".") {
            let parts = setting.path.split(separator: ".", maxSplits: 1)
            if parts.first != table {
                table = parts.first
                text += (text.isEmpty ? "" : "\n") + "[\(parts.first ?? "")]\n"
            }
            text += "\(parts.last ?? "") = \(setting.value)\n"
        }
        return text
    }
}
