internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Settings

/// The options of the commands that start a deployment, and the wait for its result.
struct DeploymentMonitor: ParsableArguments {
    @Flag(name: .long, help: "Don't wait until it is published.")
    var noWait = false

    @Option(name: .long, help: .init("How long to wait, in seconds.", valueName: "seconds"))
    var timeout = 1200

    func validate() throws {
        guard (1...86400).contains(timeout) else { throw ValidationError("--timeout must be from 1 to 86400 seconds.") }
    }

    /// Waits until a request, or else the first build of a new source, has a result. Prints the result, and
    /// throws the exit code unless it is published.
    /// - Parameter json: Returns what `--json` prints.
    func wait<Result: Encodable>(
        for name: String, request: UInt64?, _ options: SettingsOptions, json: (SourceStatus) -> Result
    ) throws {
        let (status, isFinished) = try follow(name, request: request, options)
        let timeoutText = "not done after \(timeout) s. The nodes carry on; `bramble source list` shows the progress."
        let failure = isFinished ? status.problem.map(TerminalText.escape) : timeoutText
        if options.json {
            try Output.writeJSON(json(status), failure: failure)
        } else if let failure {
            if isFinished, status.state != .unreachable,
                let log = try? SourceCommand.send(GetBuildLog(name: name), options).log
            {
                Output.write(log + "\n", to: STDERR_FILENO)
            }
            Output.writeDiagnostic("bramble: \(failure)")
        } else if let commit = status.published {
            let text = "Published \(commit.id.prefix(7)) as \(status.target): \(commit.subject)"
            Output.writeMessage(TerminalText.escape(text))
            for warning in status.warnings ?? [] { Output.writeMessage("Warning: " + TerminalText.escape(warning)) }
            if let branch = status.branch {
                let hugo = status.hugoVersion.map { ", and builds with Hugo \($0)" } ?? ""
                Output.writeMessage(TerminalText.escape("It follows the branch \(branch)\(hugo)."))
            }
            if let note = status.note { Output.writeMessage(TerminalText.escape(note)) }
        }
        if failure != nil { throw ExitCode(isFinished ? 1 : 3) }
    }

    private func follow(_ name: String, request: UInt64?, _ options: SettingsOptions) throws -> (SourceStatus, Bool) {
        let watch = ProgressWatch(GetStatus(), on: options.daemon.client, timeout: .seconds(timeout))
        defer { watch.line.clear() }
        while true {
            guard let status = try watch.requireStatus()[.sources]?.first(where: { $0.name == name })
            else { throw Output.report(ValidationError("the source \(name) was removed meanwhile.")) }
            let isFinished =
                request.map { status.finishedRequest ?? 0 >= $0 } ?? (status.published != nil || status.problem != nil)
            if isFinished || watch.isOverdue { return (status, isFinished) }
            let commit = TerminalText.escape(String(status.commit?.id.prefix(7) ?? ""))
            let waiting = status.address.hasPrefix("s3://") ? "Waiting for the bucket" : "Looking for the latest commit"
            watch.line.show(status.state == .building ? "Building \(commit)" : waiting)
        }
    }
}
