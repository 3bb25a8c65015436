internal import ArgumentParser
internal import Glibc
internal import OperatorTools

struct DrillCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drill",
        abstract: "Test that every Pi can take over, and how long visitors wait.",
        discussion: """
            Moves the floating address to each Pi in turn. That Pi blinks, and the others open the site. At a \
            terminal, you're then invited to pull a plug. The result has no secrets, so you can paste it into a bug \
            report. If a drill is running already, you see that one.

            Ctrl-C ends the drill. If you only lose your connection, it goes on, and --last shows it on any Pi.

            Exit status: 0 if no test failed, 1 if one did or there is no drill, 2 if the daemon on this \
            machine can't be reached, 3 if the drill was interrupted.

            EXAMPLES
              bramble drill
              bramble drill --no-plug --json
              bramble drill --last
            """)

    @Flag(inversion: .prefixedNo, help: "Wait for a pulled plug at the end. Default: at a terminal, without --json.")
    var plug: Bool?

    @Flag(name: .long, help: "Show the running or the latest drill, and start none.")
    var last = false

    @OptionGroup var options: SettingsOptions

    private static let timeout = Duration.seconds(20)

    func validate() throws {
        if last, plug != nil { throw ValidationError("--last starts no drill, so leave out --plug and --no-plug.") }
    }

    func run() throws {
        if !last { SignalPipe.install(for: [SIGINT, SIGTERM]) }
        let first = last ? DrillRequest.show : .start(plug: plug ?? (ConfirmationPrompt.isInteractive && !options.json))
        var report = try drill(in: options.daemon.send(first, timeout: Self.timeout))
        if report.isRunning, !last, !options.json {
            Output.writeDiagnostic("If you lose this connection, run `bramble drill --last` on any Pi.")
        }
        let client = ControlClient(path: options.daemon.controlPath, timeout: Self.timeout)
        let watch = ProgressWatch(DrillRequest.show, on: client, maxWait: .milliseconds(250))
        var (lineCount, summary) = (0, "")
        while true {
            let text = DrillText(report)
            if !options.json { text.lines.dropFirst(lineCount).forEach(Output.writeLine) }
            if report.isRunning, text.summary != summary, report.phase == .plug {
                Output.writeDiagnostic(text.summary + (last ? "" : " Ctrl-C skips this."))
            }
            (lineCount, summary) = (max(lineCount, text.lines.count), text.summary)
            guard report.isRunning else { break }
            let isInterrupted = SignalPipe.wait(milliseconds: 0) != nil
            report = try drill(
                in: isInterrupted ? options.daemon.send(DrillRequest.stop, timeout: Self.timeout) : watch.require())
        }
        let code: Int32 = report.hasFailed ? 1 : report.phase == .interrupted ? 3 : 0
        if options.json {
            try Output.writeJSON(report, failure: code == 0 ? nil : summary)
        } else {
            Output.writeMessage(summary + (last || report.outage == nil ? "" : " You can put the plug back."))
        }
        if code != 0 { throw ExitCode(code) }
    }

    private func drill(in output: DrillRequest.Output) throws -> DrillReport {
        guard let report = output.drill else {
            throw Output.report(ValidationError("no running Pi remembers a drill. `bramble drill` starts one"))
        }
        return report
    }
}
