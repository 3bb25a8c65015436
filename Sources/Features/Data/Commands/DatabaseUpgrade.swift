internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import OperatorTools
internal import Settings

/// `bramble database upgrade`
struct DatabaseUpgrade: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "upgrade", abstract: "Move the databases to a new major version of PostgreSQL, or back.",
        discussion: """
            Add the new engines first. The command writes a backup, and then copies all data into the new version. The \
            databases are down meanwhile. If the copy fails, they go back by themselves.

            Exit status: 0 when they run with that version, 1 if not, 2 if the daemon can't be reached.

            EXAMPLES
              sudo bramble database upgrade --backup before.tar.age
              sudo bramble database upgrade --back
            """)

    @Option(name: .long, help: .init("Where to write the backup.", valueName: "file"))
    var backup: String?

    @Flag(name: .long, help: "Return to the old version, with the data as it was at the upgrade.")
    var back = false

    @Flag(name: .shortAndLong, help: "Don't ask first. A script needs this.")
    var yes = false

    @OptionGroup var daemon: DaemonOptions

    func validate() throws {
        guard back != (backup != nil) else {
            throw ValidationError("Add --backup FILE to upgrade, or --back to go back.")
        }
    }

    func run() throws {
        let major = try daemon.send(UpgradeDatabases(back: back, check: true), timeout: .seconds(30))
        let warning =
            back
            ? "The databases will lack all changes since the upgrade." : "The databases are down while they are copied."
        if !yes { try DatabaseCommand.confirm(warning, "Change to PostgreSQL \(major)?") }
        if let backup { try writeBackup(to: backup) }
        let before = try daemon.client.requireStatus()[.data]?.generation
        _ = try daemon.send(UpgradeDatabases(back: back), timeout: .seconds(30))
        let watch = ProgressWatch(GetStatus(), on: daemon.client)
        while true {
            guard let status = try watch.requireStatus()[.data], status.generation != before else { continue }
            watch.line.show("Changing to PostgreSQL \(major). You can stop this command; the nodes carry on")
            guard status.problem == nil, status.databases.contains(where: { $0.bytes != nil }) else { continue }
            watch.line.clear()
            guard status.major == major else {
                throw Output.report(
                    ValidationError(TerminalText.escape(status.upgradeFailure ?? "The upgrade was taken back.")))
            }
            return Output.writeMessage(
                "The databases run with PostgreSQL \(major). The earlier ones are kept until you run `bramble database kept --delete`."
            )
        }
    }

    private func writeBackup(to file: String) throws {
        let path = file.hasPrefix("/") ? file : "\(RealPath.resolve("."))/\(file)"
        Output.writeMessage("Writing a backup to \(TerminalText.escape(path))")
        do throws(SystemError) {
            // The error has the first line of the output, which must be that of standard error.
            let command = [
                RealPath.resolve("/proc/self/exe"), "backup", "create", "--socket=\(daemon.controlPath)", path,
            ]
            try ChildProcess.run(["/bin/sh", "-c", #"exec "$@" >/dev/null"#, "sh"] + command)
        } catch {
            let reason = TerminalText.escape(error.operation.split(separator: "bramble: ").last.map(String.init) ?? "")
            throw Output.report(ValidationError("There is no complete backup, so nothing was changed. \(reason)"))
        }
    }
}
