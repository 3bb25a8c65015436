import Glibc
import LinuxPlatform
import Releases
import Testing

@testable import ControlAPI
@testable import Settings
@testable import TestSupport

/// `bramble publish`, as people run it.
@Suite(.enabled(if: Command.isBuilt))
struct PublishCommandTests {
    private let directory: TemporaryFolder

    init() throws {
        directory = try TemporaryFolder()
        mkdir(directory.file("public"), 0o755)
        try TestFiles.write("hello", to: directory.file("public/index.html"))
        try TestFiles.write("secret", to: directory.file("public/.env"))
    }

    private func run(_ words: String..., asUser user: String? = nil) throws -> Command.Result {
        try Command.run(["publish", "--socket", directory.file("control.sock")] + words, asUser: user)
    }

    @Test("a folder is live, and what it does without is said")
    func folder() throws {
        let publishServer = try TestPublishServer(in: directory.path)
        let result = try run(directory.file("public"))
        #expect(
            result
                == Command.Result(
                    status: 0,
                    output: "Release 7 is live on 1 node (1 file, 5 bytes).\nLeft out: .env (hidden).\n", errors: ""))
        let report = try JSONCoding.decode(
            PublishReport.self, from: try run("--json", "--force", directory.file("public")).output.utf8)
        #expect(report.files == 1 && report.outcome.number == 7)
        #expect(publishServer.receivedOptions.map(\.isForced) == [false, true])
    }

    private func script(_ text: String) throws -> Command.Result {
        let command = "\(Command.path) publish --socket \(directory.file("control.sock"))"
        let script = "cd \(directory.path); publish() { \(command) \"$@\"; }; \(text)"
        return try Command.run(["60", "/bin/bash", "-c", script], program: "/usr/bin/timeout")
    }

    @Test(
        "an archive is live, be it a file or what another command packs",
        arguments: [
            "tar c -C public . | publish -", "tar cz public | publish -", "tar cf a.tar public && publish a.tar",
            "zip -qr a.zip public && publish - <a.zip", "zip -qr a.zip public && cat a.zip | publish -",
            "publish <(tar c public)",
        ])
    func archive(command: String) throws {
        let publishServer = try TestPublishServer(in: directory.path)
        let result = try script(command)
        #expect(result.status == 0 && result.errors.isEmpty)
        #expect(result.output.hasPrefix("Release 7 is live on 1 node (1 file, 5 bytes).\nLeft out: "))
        #expect(publishServer.sites.first?.manifest.files.map(\.path) == ["index.html"])
        #expect(publishServer.receivedOptions.first?.origin.contains(ConfigurationFile.hostName) == true)
    }

    @Test(
        "an archive that is none, or not all of one, is refused in plain words",
        arguments: [
            ("cp public/index.html a.zip; publish a.zip", "isn't an archive"),
            ("publish public/index.html", "is a single page"), ("publish - </dev/null", "no data came"),
            ("tar c public | head -c 2048 | publish -", "ends too early"),
            ("head -c 90000 /dev/urandom >public/b; tar cz public | head -c 50000 | publish -", "ends too early"),
            ("zip -qr a.zip public; head -c 100 a.zip | publish -", "ends too early"),
            ("script -qec 'COMMAND -' /dev/null </dev/null", "from another command"),
        ])
    func noArchive(command: String, words: String) throws {
        let publishServer = try TestPublishServer(in: directory.path)
        let whole = "\(Command.path) publish --socket \(directory.file("control.sock"))"
        let result = try script(command.replacing("COMMAND", with: whole))
        #expect(result.status == 1)
        #expect(
            (result.output + result.errors).split(whereSeparator: \.isWhitespace).joined(separator: " ").contains(words)
        )
        #expect(publishServer.sites.isEmpty)
    }

    @Test("a command that is ended while it waits for the archive publishes nothing")
    func interrupted() throws {
        let publishServer = try TestPublishServer(in: directory.path)
        // The end of tar comes when nobody is there any more.
        let result = try script(
            """
            mkfifo pipe; \(Command.path) publish --socket control.sock - <pipe &
            exec 3>pipe; tar c public | head -c 3000 >&3; sleep 0.5
            kill $!; wait $!; echo $?; tar c public | tail -c +3001 >&3; exec 3>&-; sleep 0.5
            """)
        #expect(result.output == "143\n")
        #expect(publishServer.sites.isEmpty)
    }

    @Test("the exit status tells a refusal from a daemon that is not there")
    func failures() throws {
        let missing = try run(directory.file("public"))
        #expect(missing.status == 2 && missing.errors.contains("Bramble isn't running here"))
        let publishServer = try TestPublishServer(in: directory.path) { _, _, _ in .rejected("Not today.") }
        #expect(
            try run(directory.file("public")) == Command.Result(status: 1, output: "", errors: "bramble: Not today.\n"))
        let nothing = try run(directory.file("nothing"))
        #expect(nothing.status == 1 && nothing.errors.contains("nothing doesn't exist"))
        #expect(publishServer.sites.count == 1)
    }

    @Test("who may not ask the daemon is told to use sudo", .enabled(if: geteuid() == 0))
    func permission() throws {
        let publishServer = try TestPublishServer(in: directory.path)
        chmod(directory.path, 0o755)
        // The user has no rights of root's, but its group.
        chmod(directory.file("publish.sock"), 0o600)
        let result = try run(directory.file("public"), asUser: "nobody")
        #expect(result.status == 2 && result.errors.contains("Use sudo"))
        #expect(publishServer.sites.isEmpty)
    }
}
