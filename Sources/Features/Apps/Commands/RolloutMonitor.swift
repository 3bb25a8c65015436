internal import ArgumentParser
internal import ControlAPI
internal import OperatorTools
internal import Settings

/// Shows the progress while the nodes switch, one at a time, to another release of an app's program.
struct RolloutMonitor {
    /// The app's name.
    let name: String
    /// The release before the rollout, if any.
    let previousRelease: String?
    /// The time limit, in seconds.
    let timeout: Int
    /// Whether to print the result as JSON.
    let json: Bool
    let client: ControlClient

    /// Returns a client with a long timeout. A node that is starting an app can take seconds to answer.
    static func client(for options: DaemonOptions) -> ControlClient {
        ControlClient(path: options.controlPath, timeout: .seconds(30))
    }

    /// Returns an app's status. The command exits with 1 if there is no such app.
    static func app(_ name: String, in report: StatusReport) throws -> AppStatus {
        let apps = report.apps ?? []
        if let app = apps.first(where: { $0.name == name }) { return app }
        let others = apps.isEmpty ? "" : " They have \(HumanFormat.list(apps.map(\.name)))."
        Output.writeDiagnostic(
            "bramble: the settings have no app called \(TerminalText.escape(name)).\(others) Add one with "
                + "`bramble config edit`, under [[app]], with the port at which your program is to listen.")
        throw ExitCode(1)
    }

    /// Shows the rollout's progress until it succeeds, times out, or has failed and the previous release runs again.
    func waitForRollout(_ release: String) throws {
        let deadline = ContinuousClock.now + .seconds(timeout)
        let watch = ProgressWatch(GetStatus(), on: client, timeout: .seconds(timeout))
        var lastProgress: RolloutProgress?
        // The name of the node that rejected a release may arrive shortly after the rollback itself. And until
        // the rollback, a rejection may be stale: left over from an earlier attempt with the same release.
        var confirmationDeadline: ContinuousClock.Instant?
        while !watch.isOverdue {
            let report = try watch.requireStatus()
            let progress = RolloutProgress(of: name, release, after: previousRelease, in: report)
            lastProgress = progress
            watch.line.show(progress.text)
            let currentRelease = report.apps?.first { $0.name == name }?.release
            let isUnconfirmed = progress.state == .failed && (progress.failedNodes.isEmpty || currentRelease == release)
            confirmationDeadline = isUnconfirmed ? confirmationDeadline ?? .now + .seconds(4) : nil
            if let confirmationDeadline, .now < confirmationDeadline { continue }
            if progress.state != .inProgress, !progress.isRollingBack || deadline < .now + .seconds(1) {
                watch.line.clear()
                if json { try Output.writeJSON(progress, failure: progress.state == .live ? nil : progress.text) }
                guard progress.state == .live else {
                    if !json { Output.writeDiagnostic("bramble: \(progress.text)") }
                    throw ExitCode(1)
                }
                if json { return }
                Output.writeMessage(progress.text)
                if let text = progress.unreachableNodesText { Output.writeMessage(text) }
                return
            }
        }
        watch.line.clear()
        let failure = "not done after \(timeout) s. The nodes carry on; `bramble status` shows the progress."
        if json, let lastProgress { try Output.writeJSON(lastProgress, failure: failure) }
        throw Output.report(ValidationError(failure), code: 3)
    }
}
