internal import ArgumentParser
internal import Backups
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Settings
internal import Wire

struct RestoreFile: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "file",
        abstract: "Restore a backup, or the data folder of an earlier version. The word `file` is optional.",
        usage: "bramble restore [<options>] [<file>]",
        discussion: """
            It verifies the whole file, shows what is inside, and asks. A wrong key, a cut-off file or a full card \
            changes nothing. One blank node is enough: the others get everything from it.

            In a cluster that is in use, the restore becomes new releases and a change of the settings, and it says \
            how to undo them. Credentials and apps' state stay, unless you add --credentials or --app-state. The \
            cluster key always stays. It says what would stop working because it was added after the backup, and \
            offers to keep that.

            The floating address, DNS, tunnels, links to other homes and whatever else would disturb the cluster \
            in the backup wait for `bramble restore confirm`. `bramble restore status` shows what waits, and \
            `bramble help restore` lists the other commands.

            This needs root. Exit status: 0 when it is restored, 1 if it is refused or has failed, 2 if the daemon \
            on this machine can't be reached.

            EXAMPLES
              sudo bramble restore backup.tar.age --key-file recovery.key
              sudo bramble restore backup.tar.age --credentials --app-state
              sudo bramble restore backup.tar.age --assign pi-oak=pi-elm
              sudo bramble restore --from stick --key-file recovery.key
              ssh root@pi-elm.local bramble restore - --yes < old-pi.tar
            """)

    @Argument(help: "A backup, or a tar of a data folder. Write - for standard input.")
    var file: String?

    @Option(
        name: .long,
        help: .init(
            "Take the backup from the stick, folder or bucket of nightly backups. Without a file's name, the latest one.",
            valueName: "place"), transform: NightlyRequest.Place.parse)
    var from: NightlyRequest.Place?

    @Option(
        name: .long,
        help: .init(
            "The file with the recovery key, or - for standard input. Default: this cluster's key.", valueName: "file"))
    var keyFile: String?

    @Flag(
        name: .long, inversion: .prefixedNo,
        help: "Restore tokens, passwords, keys, certificates and links. Default: only in a blank cluster.")
    var credentials: Bool?

    @Flag(name: .long, inversion: .prefixedNo, help: "Restore the apps' state. Default: only in a blank cluster.")
    var appState: Bool?

    @Flag(name: .long, inversion: .prefixedNo, help: "Keep the settings that were added after the backup.")
    var keepAdded: Bool?

    @Option(
        name: .long,
        help: .init(
            "The node that gets the apps' state of a node of the backup, or `wait` or `drop`.", valueName: "old=node"),
        transform: RestoreCommand.parseAssignment)
    var assign: [(old: String, new: String)] = []

    @Flag(name: .long, help: "Only verify the file, and show what is inside.")
    var dryRun = false

    @Flag(name: .long, help: "Don't ask.")
    var yes = false

    @Flag(name: .long, help: "Print the preview and the result as JSON, on one line.")
    var json = false

    @OptionGroup var daemon: DaemonOptions

    func validate() throws {
        if file == nil, from == nil { throw ValidationError("Write the name of a file, or --from stick.") }
        if file == "-", keyFile == "-" { throw ValidationError("Only one of the two files can be standard input.") }
        if file == "-", isatty(STDIN_FILENO) == 1 {
            throw ValidationError("A backup can't come from a terminal. Add `< FILE`, and use ssh without -t.")
        }
        if appState == false, !assign.isEmpty { throw ValidationError("Use --assign or --no-app-state, not both.") }
    }

    mutating func run() throws {
        // This fails early without root, and with a daemon that is older than this command.
        _ = try send(.status)
        let key = try readKey()
        let id = try from.map { try stage(from: $0, key: key) } ?? stage(file ?? "", key: key)
        // After a restore there is nothing left to discard, and a running one can't be.
        defer {
            _ = try? ControlClient(path: daemon.controlPath, timeout: RestoreCommand.timeout).send(
                RestoreRequest(.discard, id: id))
        }
        guard let preview = try send(.preview, id: id)?.preview else { throw malformedResponse() }
        if !json { Output.write(RestoreText.preview(preview)) }
        if dryRun { return json ? try Output.writeJSON(RestoreReport(preview: preview), failure: nil) : () }
        if keepAdded == nil, preview.losses?.isEmpty == false, !yes, !json, ConfirmationPrompt.isInteractive {
            keepAdded = ConfirmationPrompt.offer(RestoreCommand.keepQuestion)
        }
        try ask(about: preview)
        let result = try apply(id)
        if json { return try Output.writeJSON(RestoreReport(preview: preview, result: result), failure: nil) }
        Output.write("\n" + RestoreText.result(result, shown: preview.notes))
    }

    private func readKey() throws -> String {
        guard let keyFile else { return "" }
        let text: String
        do throws(FileEditError) {
            text = try keyFile == "-" && isatty(STDIN_FILENO) == 1 ? readPastedKey() : InputFile.readText(keyFile)
        } catch {
            throw Output.report(ValidationError("\(TerminalText.escape("\(error)")) Nothing was changed."))
        }
        guard let key = RecoveryKey(parsing: text) else {
            throw Output.report(ValidationError("\(RecoveryKey.invalidMessage) Nothing was changed."))
        }
        return key.secret
    }

    private func readPastedKey() -> String {
        Output.writeDiagnostic("Paste the recovery key, and press Enter:")
        // A key file begins with comments.
        while let line = readLine()?.trimmed {
            if !line.hasPrefix("#"), !line.isEmpty { return line }
        }
        return ""
    }

    private func stage(from place: NightlyRequest.Place, key: String) throws -> String {
        var request = NightlyRequest(.stage, place: place, name: file)
        request.key = key
        let progress = ProgressLine()
        progress.show("reading and verifying the backup")
        let reply: NightlyRequest.Output
        do throws(ControlClient.Failure) {
            defer { progress.clear() }
            // The storage helper gives up after 12 hours, too.
            reply = try ControlClient(path: daemon.controlPath, timeout: .seconds(12 * 3600)).send(request)
        } catch {
            defer { suggestKeyFile(after: "\(error)") }
            throw error.report()
        }
        guard let id = reply.restore?.id else { throw malformedResponse() }
        return id
    }

    private func stage(_ file: String, key: String) throws -> String {
        let descriptor = try FileUpload.open(file)
        defer { close(descriptor) }
        let progress = ProgressLine()
        progress.show("reading and verifying the file")
        do throws(PublishClient.Failure) {
            defer { progress.clear() }
            let reply = try FileUpload.send(descriptor, with: RestoreUpload(key: key), to: daemon) {
                try RestoreRequest.decodeReply($0.utf8)
            }
            if let id = RestoreRequest.output(of: reply)?.restore?.id { return id }
            throw .failed(TerminalText.escape(reply.error ?? ""))
        } catch {
            defer { suggestKeyFile(after: "\(error)") }
            throw error.report()
        }
    }

    /// The daemon's message names no option, because the dashboard shows it too.
    private func suggestKeyFile(after message: String) {
        guard keyFile == nil, message.contains("needs its recovery key") else { return }
        Output.writeDiagnostic("Add --key-file FILE, or --key-file - to paste the key.")
    }

    private func ask(about preview: RestorePreview) throws {
        if yes { return }
        guard ConfirmationPrompt.isInteractive, !json else {
            let message = "Nothing was changed. To restore it, add --yes."
            json
                ? try Output.writeJSON(RestoreReport(preview: preview), failure: message)
                : Output.writeDiagnostic("bramble: \(message)")
            throw ExitCode(1)
        }
        try ConfirmationPrompt.require("", "Restore it?")
    }

    /// The daemon goes on if the command is interrupted.
    private func apply(_ id: String) throws -> RestoreResult {
        _ = try send(.apply, id: id)
        let client = ControlClient(path: daemon.controlPath, timeout: RestoreCommand.timeout)
        let watch = ProgressWatch(RestoreRequest(.progress, id: id), on: client, maxWait: .milliseconds(200))
        while true {
            let report = try watch.require().restore
            watch.line.clear()
            guard let report else { throw malformedResponse() }
            if let result = report.result { return result }
            watch.line.show(TerminalText.escape(report.step ?? ""))
        }
    }

    private func send(_ action: RestoreRequest.Action, id: String? = nil) throws -> RestoreReport? {
        let nodes = Dictionary(assign.map { ($0.old, $0.new) }) { $1 }
        let options = RestoreOptions(credentials: credentials, appState: appState, nodes: nodes, keepAdded: keepAdded)
        return try daemon.send(RestoreRequest(action, id: id, options: options), timeout: RestoreCommand.timeout)
            .restore
    }

    private func malformedResponse() -> ExitCode {
        ControlClient.Failure.malformedResponse(path: daemon.controlPath).report()
    }
}
