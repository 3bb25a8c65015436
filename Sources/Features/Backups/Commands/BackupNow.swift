internal import ArgumentParser
internal import ControlAPI
internal import OperatorTools
internal import Settings

struct BackupNow: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "now",
        abstract: "Make the nightly backup now, and wait until it is verified.",
        discussion: """
            It goes where [backup] says, as every night. If you stop this command, the backup goes on.

            Exit status: 0 if the backup is good, 1 if not, 2 if the daemon on this machine can't be reached, 3 if no \
            node starts it within three minutes.

            EXAMPLES
              sudo bramble backup now
              sudo bramble backup now --json
            """)

    @OptionGroup var options: SettingsOptions

    /// Long enough for a takeover, and for asking all nodes for their sticks.
    private static let startTimeout = Duration.seconds(180)

    func run() throws {
        let attempt = try options.daemon.send(NightlyRequest(.now), for: \.nightly?.attempt, timeout: .seconds(30))
        let status = try wait(for: attempt)
        guard status.problem == nil, let backup = status.lastGood else {
            throw Output.report(ValidationError("the backup has failed. " + TerminalText.escape(status.problem ?? "")))
        }
        try options.print(backup, as: NightlyText.result)
    }

    private func wait(for attempt: UInt64) throws -> NightlyStatus {
        let client = ControlClient(path: options.daemon.controlPath, timeout: .seconds(30))
        let watch = ProgressWatch(GetStatus(), on: client, timeout: Self.startTimeout)
        while !watch.isOverdue {
            guard let status = try watch.require()[.backup] else {
                throw Output.report(ValidationError("the nightly backup was turned off meanwhile."))
            }
            if status.attempts >= attempt { return status }
            if status.state == .running { watch.deadline = .now + Self.startTimeout }
        }
        throw Output.report(ValidationError("no node has started the backup. `bramble status` shows why."), code: 3)
    }
}
