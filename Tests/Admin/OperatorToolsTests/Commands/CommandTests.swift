import Glibc
import LinuxPlatform
import Testing
import Wire

@testable import ControlAPI
@testable import OperatorTools
@testable import Settings
@testable import TestSupport

/// The command itself, as people run it.
@Suite(.enabled(if: Command.isBuilt))
struct CommandTests {
    let directory = try? TemporaryFolder()

    @Test("--version names the program and its version")
    func version() throws {
        let result = try Command.run(["--version"])
        #expect(result.status == 0 && result.errors.isEmpty)
        #expect(result.output.wholeMatch(of: /bramble (.+)\+[0-9a-f]{7}\n/)?.1 == Version.current[...])
    }

    @Test(
        "each command explains itself with examples",
        arguments: [
            ["run"], ["status"], ["check"], ["publish"], ["identify"], ["drain"], ["resume"], ["resign"], ["forget"],
            ["logs"], ["support"], ["reboot"], ["poweroff"], ["drill"],
            ["key", "new"],
            ["key", "show"], ["key", "fingerprint"], ["key", "rotate"], ["key", "drop"],
            ["pair"], ["pair", "open"], ["pair", "close"], ["pair", "join"], ["admit"], ["image", "customize"],
            ["password"], ["config"], ["config", "show"], ["config", "get"], ["config", "set"], ["config", "unset"],
            ["config", "edit"], ["config", "apply"], ["config", "history"], ["config", "diff"], ["config", "undo"],
            ["config", "confirm"],
            ["update"], ["update", "status"], ["update", "continue"], ["update", "cancel"], ["update", "rollback"],
        ])
    func help(command: [String]) throws {
        let result = try Command.run(command + ["--help"])
        #expect(result.status == 0)
        #expect(
            result.output.contains("EXAMPLES") && result.output.contains("bramble \(command.joined(separator: " "))"))
    }

    @Test("a new key is printed with the lines for the file, and those lines are a configuration")
    func newKey() throws {
        let output = try Command.run(["key", "new"]).output
        let lines = output.split(separator: "\n").suffix(2)
        let reading = Configuration.parse(lines.joined(separator: "\n"), file: "f", hostName: "pi")
        let fingerprint = try #require(reading.configuration?.cluster.sealingKeys?.newest.fingerprint)
        #expect(output.contains(fingerprint))
    }

    @Test("a raw key is the key and nothing else, and no two are the same")
    func rawKeys() throws {
        let keys = try (0..<2).map { _ in try Command.run(["key", "new", "--raw"]).output.dropLast() }
        #expect(keys[0] != keys[1])
        for key in keys { #expect(throws: Never.self) { try KeyCommandSupport.fingerprint(ofKey: String(key)) } }
    }

    @Test("a key is written once, shown by its fingerprint, and never replaced")
    func writesKey() throws {
        let path = try #require(directory).file("bramble.toml")
        #expect(try Command.run(["key", "new", "--write", path]).status == 0)
        let text = try TestFiles.read(path)
        let again = try Command.run(["key", "new", "--write", path])
        #expect(again.status == 1 && again.errors.contains("there is already a cluster key"))
        #expect(try TestFiles.read(path) == text)
        let shown = try Command.run(["key", "fingerprint", "--config", path])
        let reading = Configuration.parse(text, file: path, hostName: "pi")
        #expect(shown.output.dropLast() == reading.configuration?.cluster.sealingKeys?.newest.fingerprint ?? "")
    }

    @Test("without a key there is nothing to show", arguments: ["fingerprint", "show"])
    func missingKey(command: String) throws {
        let path = try #require(directory).file("bramble.toml")
        try TestFiles.write("", to: path)
        let result = try Command.run(["key", command, "--config", path])
        #expect(result.status == 1 && result.errors.contains("bramble key new"))
    }

    @Test(
        "without a daemon, commands end with 2 and name the socket",
        arguments: [
            "status", "identify pi", "drain", "resume", "resign", "forget pi", "key rotate", "key drop", "config",
            "config set http.port 81", "config edit", "config undo", "update x.raucb", "update status",
        ])
    func unreachable(command: String) throws {
        let path = try #require(directory).file("none.sock")
        let arguments = command.split(separator: " ").map(String.init)
        let result = try Command.run(arguments + ["--socket", path])
        #expect(result.status == 2)
        #expect(result.errors.contains(path) && result.errors.contains("systemctl status bramble"))
    }

    @Test("status ends with 0 for a healthy node and with 1 for another", arguments: [true, false])
    func status(isHealthy: Bool) async throws {
        let path = try #require(directory).file("s")
        let report = isHealthy ? SampleReports.healthy : SampleReports.leaderless
        let daemon = try FakeDaemon.serveOnce(at: path, answering: [try GetStatus.reply(report).line])
        let result = try Command.run(["status", "--socket", path])
        #expect(result.status == (isHealthy ? 0 : 1))
        #expect(result.output == StatusRenderer(report, terminal: TerminalInfo()).text)
        _ = await daemon.value()
    }

    @Test("status --json prints the report as it came, with fields that this version does not know")
    func json() async throws {
        let path = try #require(directory).file("s")
        let report = try JSONCoding.string(SampleReports.healthy)
        let received = "{\"a_later_field\":18446744073709551615," + report.dropFirst()
        let daemon = try FakeDaemon.serveOnce(at: path, answering: ["{\"ok\":true,\"status\":\(received)}"])
        let result = try Command.run(["status", "--json", "--socket", path])
        #expect(result.output == received + "\n")
        _ = await daemon.value()
    }

    @Test(
        "with a file that is no good the daemon is asked where the file says, else at the usual place, and that is said",
        arguments: [("[http]\nport = 0\n", true), ("[http\n", true), ("[node]\nname = pi\n", false)])
    func brokenFile(text: String, isSaid: Bool) async throws {
        let directory = try #require(directory)
        let (path, file) = (directory.file("s"), directory.file("bramble.toml"))
        let header = text.contains("[node]") ? "" : "[node]\n"
        try TestFiles.write("\(text)\(header)control = \"\(path)\"\n", to: file)
        guard isSaid else {
            let result = try Command.run(["status", "--config", file])
            #expect(result.errors.contains("\(file):2") && result.errors.contains("usual place, /run/bramble/"))
            return
        }
        let daemon = try FakeDaemon.serveOnce(
            at: path, answering: [try GetStatus.reply(SampleReports.healthy).line])
        #expect(try Command.run(["status", "--config", file]).status == 0)
        _ = await daemon.value()
    }

    @Test("who may not read the node's keys is told who may, and which file it is", .enabled(if: geteuid() == 0))
    func forbiddenKeys() throws {
        let directory = try #require(directory)
        chmod(directory.path, 0o755)
        let file = directory.file("bramble.toml")
        try TestFiles.write("[node]\ndata = \"\(directory.path)\"\n", to: file)
        try TestFiles.write("", to: directory.file("pairing"))
        chmod(file, 0o644)
        chmod(directory.file("pairing"), 0o600)
        let result = try Command.run(["key", "show", "--config", file], asUser: "nobody")
        #expect(result.status == 1 && result.errors.contains("isn't allowed to read \(directory.file("pairing"))"))
        #expect(result.errors.contains("sudo") && !result.errors.contains("Free some space"))
    }

    @Test("identify says what the daemon says, and ends with 1 if it refuses", arguments: [true, false])
    func identify(isKnown: Bool) async throws {
        let path = try #require(directory).file("s")
        let reply = isKnown ? ControlReply.success("pi-oak is blinking") : .failure("no node is called \"pi-oak\"")
        let daemon = try FakeDaemon.serveOnce(at: path, answering: [try reply.line])
        let result = try Command.run(["identify", "pi-oak", "--socket", path])
        #expect(result.status == (isKnown ? 0 : 1))
        #expect((isKnown ? result.output : result.errors).contains("pi-oak"))
        #expect(await daemon.value() == #"{"command":"identify","node":"pi-oak"}"#)
    }

    @Test(
        "simulate takes one seed or many, and says so",
        arguments: [["--seeds", "2"], ["--from", "3"], ["--seeds", "100", "--from", "1"]])
    func simulate(rest: [String]) throws {
        let program = Command.path.droppingLastComponent + "/simulate"
        let result = try Command.run(["--seed", "1"] + rest, program: program)
        #expect(result.status != 0 && result.errors.contains("--seed runs one seed alone"))
    }

    @Test("check ends with 1 for a bad file, and prints its problems as they are logged")
    func check() throws {
        let path = try #require(directory).file("bramble.toml")
        try TestFiles.write("[http]\nport = 0\n", to: path)
        let result = try Command.run(["check", "--json", "--config", path])
        #expect(result.status == 1)
        let report = try JSONCoding.decode(CheckReport.self, from: result.output.utf8)
        #expect(report.findings.first?.message == "\(path):2: [http] port = 0: must be a whole number from 1 to 65535")
    }
}
