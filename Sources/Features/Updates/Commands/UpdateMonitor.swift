internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Settings

/// Follows an update until it ends, also through a restart of the local daemon, and asks its question.
struct UpdateMonitor {
    let options: SettingsOptions

    private static let pollMicroseconds: UInt32 = 500_000
    /// How long the local daemon may be away: a restart, a trial that times out, and another restart.
    private static let maxSilence = Duration.seconds(30 * 60)

    /// Prints the progress from `first` on, and throws the exit code unless the update succeeds.
    func follow(from first: UpdateStatus) throws {
        let line = ProgressLine()
        var (progress, status) = (UpdateProgress(), first)
        while true {
            log(progress.observe(status), clearing: line)
            line.show(progress.activity)
            guard let outcome = progress.outcome else {
                status = try nextStatus { log(progress.observeSilence(), clearing: line) }
                continue
            }
            line.clear()
            switch outcome {
            case .done: return try Update.show(status, options)
            case .failed(let reason): throw try failure(reason, status, code: 1)
            case .asking: status = try ask(status)
            }
        }
    }

    private func ask(_ status: UpdateStatus) throws -> UpdateStatus {
        guard ConfirmationPrompt.isInteractive else {
            throw try failure(TerminalText.escape(UpdateText.headline(status)), status, code: 3)
        }
        let isAllowed = ConfirmationPrompt.confirm(UpdateText.confirmation(status), "Continue anyway?")
        return try isAllowed ? Update.send(ContinueUpdate(), options) : Update.send(CancelUpdate(), options)
    }

    /// Polls until the daemon answers. One that is starting may also refuse.
    func pollStatus(timeout: Duration, onSilence: () -> Void = {}) -> UpdateStatus? {
        let client = ControlClient(path: options.daemon.controlPath, timeout: Update.timeout)
        let deadline = ContinuousClock.now + timeout
        repeat {
            if let status = try? client.send(GetUpdateStatus()) { return status }
            onSilence()
            usleep(Self.pollMicroseconds)
        } while ContinuousClock.now < deadline
        return nil
    }

    private func nextStatus(onSilence: () -> Void) throws -> UpdateStatus {
        usleep(Self.pollMicroseconds)
        if let status = pollStatus(timeout: Self.maxSilence, onSilence: onSilence) { return status }
        let text = "this node hasn't answered for 30 minutes. Run `sudo bramble update status` on another node."
        throw Output.report(ValidationError(text), code: 2)
    }

    private func log(_ lines: [String], clearing line: ProgressLine) {
        guard !options.json, !lines.isEmpty else { return }
        line.clear()
        for text in lines { Output.writeMessage(text) }
    }

    private func failure(_ reason: String, _ status: UpdateStatus, code: Int32) throws -> ExitCode {
        if options.json { try Output.writeJSON(status, failure: reason) }
        return Output.report(ValidationError(reason), code: code)
    }
}
