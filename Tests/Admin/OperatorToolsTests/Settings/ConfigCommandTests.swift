import ClusterState
import Glibc
import LinuxPlatform
import Testing

@testable import ControlAPI
@testable import OperatorTools
@testable import Settings
@testable import TestSupport

@Suite("bramble config, as people run it", .enabled(if: Command.isBuilt))
struct ConfigCommandTests {
    let directory = try? TemporaryFolder()

    /// Runs `edit` with this editor, against a daemon that always sends `reply` together with a listing.
    private func edit(with editor: String, reply: ControlReply) async throws -> Command.Result {
        let directory = try #require(directory)
        var reply = reply
        reply.settings = SettingsListing(toml: "[http]\nport = 81\n", settings: [], outOfDateLines: [])
        let environment = ["VISUAL=" + editor, "TMPDIR=" + directory.path]
        return try await FakeDaemon.serveRepeatedly(reply.line, at: directory.file("s")) {
            try Command.run(
                environment + [Command.path, "config", "edit", "--socket", directory.file("s")], program: "/usr/bin/env"
            )
        }
    }

    private var drafts: [String] { Directory.names(in: directory?.path ?? "").filter { $0.hasPrefix("bramble-") } }

    @Test("a value that starts with a dash reaches the daemon, and a refusal keeps its lines")
    func set() async throws {
        let path = try #require(directory).file("s")
        let daemon = try FakeDaemon.serveOnce(at: path, answering: [try ControlReply.failure("one\ntwo").line])
        let result = try Command.run(["config", "set", "git.build", "--x=1", "--socket", path])
        #expect(result.status == 1 && result.errors == "bramble: one\ntwo\n")
        let line = await daemon.value() ?? ""
        #expect(
            try OperationParser([SettingsRequest.self]).parse(line) as? SettingsRequest
                == .set(path: "git.build", value: "--x=1"))
    }

    @Test("an edit is sent, and its file is deleted")
    func edits() async throws {
        var reply = ControlReply.success()
        reply.change = SettingsChangeReport(id: "2", differences: [], nodes: .init(applied: ["n1"]))
        let unchanged = try await edit(with: "true", reply: reply)
        #expect(unchanged.output == "Nothing was changed.\n" && drafts.isEmpty)
        let changed = try await edit(with: "sed -i s/81/82/", reply: reply)
        #expect(changed.status == 0 && changed.output == "Change 2 is in force on n1.\n" && drafts.isEmpty)
    }

    @Test("an edit that isn't taken is kept, and the command says where")
    func keepsText() async throws {
        let result = try await edit(with: "sed -i s/81/82/", reply: .success())
        let path = try #require(directory).file(try #require(drafts.first) + "/settings.toml")
        #expect(result.status != 0 && result.errors.contains(path))
        #expect(try TestFiles.read(path).contains("port = 82"))
    }

    @Test("empty input doesn't reset all settings")
    func emptyInput() throws {
        let result = try Command.run(["config", "apply", "-", "--socket", try #require(directory).file("s")])
        #expect(result.status == 1 && result.errors.contains("standard input is empty"))
    }
}

@Suite("The settings that commands use")
struct EffectiveSettingsTests {
    @Test("without a daemon they are the stored ones, or else those of the file")
    func stored() throws {
        let directory = try TemporaryFolder()
        let text = "node = { control = \"\(directory.file("s"))\", data = \"\(directory.path)\" }\nhttp.port = 81\n"
        let file = Configuration.parse(text, file: "f", hostName: "pi")
        let alone = try #require(EffectiveSettings(file, name: "f"))
        #expect(alone.configuration.http.port == 81 && alone.findings.isEmpty)

        let store = SettingsStore(
            .firstFile, values: [SettingKey(["http", "port"]): "82"], baseline: FileBaseline(file.baselineValues))
        try NodeFiles(directory: directory.path).save(settings: store.encoded)
        let stored = try #require(EffectiveSettings(file, name: "f"))
        #expect(stored.configuration.http.port == 82)
        #expect(stored.findings.map(\.severity) == [.warning] && stored.findings[0].message.hasPrefix("f:2:"))

        try NodeFiles(directory: directory.path).save(settings: [1, 2, 3])
        let damaged = try #require(EffectiveSettings(file, name: "f"))
        #expect(damaged.configuration.http.port == 81 && damaged.findings.count == 1)
        withExtendedLifetime(directory) {}
    }
}
