internal import ArgumentParser
internal import OperatorTools
internal import Settings

struct BackupKey: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "key",
        abstract: "Show the recovery key that opens your backups. The first time, this makes it.",
        discussion: """
            Keep the key somewhere else than on your Pis, such as in a password manager. Without it, nobody can open a \
            backup. Nightly backups start when you have confirmed with --saved that you have it.

            Only the key goes to standard output, in the form of a key file for `bramble restore` and `age`.

            Exit status: 0 on success, 1 if the request is refused, 2 if the daemon on this machine can't be reached.

            EXAMPLES
              sudo bramble backup key
              ssh root@pi-oak.local bramble backup key > bramble-key.txt
              sudo bramble backup key --saved
              sudo bramble backup key --new
            """)

    @Flag(name: .long, help: "Confirm that you have saved the key somewhere else.")
    var saved = false

    @Flag(name: .long, help: "Replace the key, for example because someone else has seen it. Asks first.")
    var new = false

    @Flag(name: .long, help: "With --new: don't ask.")
    var yes = false

    @OptionGroup var options: SettingsOptions

    func validate() throws {
        if saved, new { throw ValidationError("Use --new first, save the new key, and then use --saved.") }
        if yes, !new { throw ValidationError("--yes only goes with --new.") }
    }

    func run() throws {
        let report = try options.daemon.send(request(), timeout: BackupRequest.timeout)
        if options.json { return try Output.writeJSON(report, failure: nil) }
        guard let text = report.fileText else {
            return Output.writeMessage(
                "The recovery key \(TerminalText.escape(report.fingerprint ?? "")) counts as saved. If [backup] names a "
                    + "place, the cluster now makes a backup every night.")
        }
        Output.write(text)
        guard !report.isSaved else { return }
        Output.writeDiagnostic(
            "\nSave this key somewhere else than on your Pis. Without it, nobody can open a backup. Then confirm that "
                + "with `sudo bramble backup key --saved`.")
    }

    private func request() throws -> BackupRequest {
        guard new else { return BackupRequest(saved ? .confirmKey : .showKey) }
        let status = try options.daemon.send(BackupRequest(.keyStatus), timeout: BackupRequest.timeout)
        guard let fingerprint = status.fingerprint else { return BackupRequest(.showKey) }
        let warning =
            "The cluster would forget its recovery key \(TerminalText.escape(fingerprint)). Your earlier backups only "
            + "open with that one, so keep it. Nightly backups would wait until you confirm that the new key is saved."
        guard yes || ConfirmationPrompt.isInteractive else {
            throw Output.report(ValidationError("nothing was changed. \(warning) To go on, add --yes."))
        }
        guard yes || ConfirmationPrompt.confirm(warning, "Replace the key?") else {
            throw Output.report(ValidationError("nothing was changed."))
        }
        return BackupRequest(.replaceKey, fingerprint: fingerprint)
    }
}
