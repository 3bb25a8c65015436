internal import ArgumentParser
internal import OperatorTools
internal import Settings

/// Follows an update until it ends, also through a restart of the local daemon, and asks its question.
struct UpdateMonitor {
    private let options: SettingsOptions
    private let watch: ProgressWatch<GetUpdateStatus>

    /// How long the local daemon may be away: a restart, a trial that times out, and another restart.
    private static let maxSilence = Duration.seconds(30 * 60)

    init(options: SettingsOptions) {
        self.options = options
        let client = ControlClient(path: options.daemon.controlPath, timeout: Update.timeout)
        watch = ProgressWatch(GetUpdateStatus(), on: client)
    }

    /// Prints the progress from `first` on, and throws the exit code unless the update succeeds.
    func follow(from first: UpdateStatus) throws {
        var (progress, status) = (UpdateProgress(), first)
        while true {
            log(progress.observe(status))
            watch.line.show(progress.activity)
            guard let outcome = progress.outcome else {
                status = try nextStatus { log(progress.observeSilence()) }
                continue
            }
            watch.line.clear()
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

    /// Waits until the daemon answers. One that is starting may also refuse.
    func awaitStatus(timeout: Duration, onSilence: () -> Void = {}) -> UpdateStatus? {
        watch.deadline = .now + timeout
        repeat {
            if let status = try? watch.next() { return status }
            onSilence()
        } while !watch.isOverdue
        return nil
    }

    private func nextStatus(onSilence: () -> Void) throws -> UpdateStatus {
        if let status = awaitStatus(timeout: Self.maxSilence, onSilence: onSilence) { return status }
        let text = "this node hasn't answered for 30 minutes. Run `sudo bramble update status` on another node."
        throw Output.report(ValidationError(text), code: 2)
    }

    private func log(_ lines: [String]) {
        guard !options.json, !lines.isEmpty else { return }
        watch.line.clear()
        for text in lines { Output.writeMessage(text) }
    }

    private func failure(_ reason: String, _ status: UpdateStatus, code: Int32) throws -> ExitCode {
        if options.json { try Output.writeJSON(status, failure: reason) }
        return Output.report(ValidationError(reason), code: code)
    }
}
