internal import ArgumentParser
internal import Glibc
internal import OperatorTools
internal import Settings

struct BackupCreate: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "create",
        abstract: "Write a backup of the whole cluster to a file.",
        discussion: """
            Run it on any node. Sites and apps keep running. The file is a tar, encrypted with the recovery key from \
            `bramble backup key`. It only gets its name when it's complete, and replaces a file with that name.

            Exit status: 0 when the backup is written, 1 if there is none, 2 if the daemon on this machine can't be \
            reached, 4 if it is written but lacks something, such as the apps' state on a node that is off.

            EXAMPLES
              sudo bramble backup create bramble-backup.tar.age
              ssh root@pi-oak.local bramble backup create - > bramble-backup.tar.age
            """)

    @Argument(help: "The file to write, or - for standard output.")
    var file: String

    @OptionGroup var options: SettingsOptions

    private static let incomplete = ExitCode(4)

    func validate() throws {
        if file.isEmpty { throw ValidationError("Write the name of a file, or - for standard output.") }
        guard file == "-" else { return }
        if options.json { throw ValidationError("With --json, write the name of a file.") }
        if isatty(STDOUT_FILENO) == 1 {
            throw ValidationError("A backup can't go to a terminal. Add `> FILE`, and use ssh without -t.")
        }
    }

    func run() throws {
        let report = try file == "-" ? create(to: STDOUT_FILENO, name: "The backup") : createFile()
        if options.json { try Output.writeJSON(report, failure: nil) } else { describe(report) }
        if !report.missing.isEmpty { throw Self.incomplete }
    }

    private func createFile() throws -> CreatedBackupReport {
        do {
            let destination = try PrivateFile(file)
            defer { destination.discard() }
            SignalPipe.onTermination { destination.discard() }
            let report = try create(to: destination.descriptor, name: file)
            try destination.commit()
            return report
        } catch let code as ExitCode {
            throw code
        } catch {
            throw Output.report(ValidationError(TerminalText.escape("\(error)")))
        }
    }

    private func create(to descriptor: Int32, name: String) throws -> CreatedBackupReport {
        let progress = ProgressLine()
        defer { progress.clear() }
        let client = BackupClient(controlPath: options.daemon.controlPath)
        do throws(PublishClient.Failure) {
            return try client.create(to: descriptor, name: name) { progress.show("Written: \(HumanFormat.size($0))") }
        } catch {
            progress.clear()
            throw error.report()
        }
    }

    private func describe(_ report: CreatedBackupReport) {
        var parts = [HumanFormat.count(report.sites, "site")]
        if report.programs > 0 { parts.append(HumanFormat.count(report.programs, "program")) }
        parts.append(HumanFormat.count(report.releases, "release"))
        if report.stateFolders > 0 { parts.append(HumanFormat.count(report.stateFolders, "state folder")) }
        var text =
            "\(file == "-" ? "The backup" : file) is written: \(HumanFormat.size(report.bytes)), with the settings, "
            + "\(HumanFormat.list(parts)). The recovery key \(report.keyFingerprint) opens it."
        if !report.optedOut.isEmpty {
            text += " The state of \(HumanFormat.list(report.optedOut)) is left out, because of save_state = false."
        }
        text = TerminalText.escape(text)
        file == "-" ? Output.writeDiagnostic(text) : Output.writeMessage(text)
        for line in report.missing + report.warnings { Output.writeDiagnostic("bramble: " + TerminalText.escape(line)) }
    }
}
