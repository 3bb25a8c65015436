import ArgumentParser
import Glibc
import OperatorTools

/// Implements `bramble status --watch`: shows the status every second until a termination signal arrives.
struct StatusMonitor {
    let client: ControlClient
    let isJSON: Bool

    func run() throws {
        let isFullScreen = !isJSON && isatty(STDOUT_FILENO) == 1
        SignalPipe.install()
        if isFullScreen { Output.write(ScreenFrame.enterAlternateScreen) }
        defer { if isFullScreen { Output.write(ScreenFrame.leaveAlternateScreen) } }
        while true {
            refresh(isFullScreen: isFullScreen)
            let signal = SignalPipe.wait(milliseconds: 1000)
            if let signal, signal != SIGWINCH { return }
        }
    }

    /// Fetches the status and prints it once.
    private func refresh(isFullScreen: Bool) {
        let terminal = TerminalInfo.detect(descriptor: STDOUT_FILENO)
        do throws(ControlClient.Failure) {
            let (report, json) = try client.statusWithJSON()
            if isJSON { return Output.writeLine(json) }
            draw(StatusRenderer(withFeatures: report, terminal: terminal).lines, terminal, isFullScreen: isFullScreen)
        } catch {
            // The daemon may be restarting, so keep polling.
            if isJSON { return Output.writeDiagnostic("bramble: \(error)") }
            draw(
                ["bramble: \(error)", "", "Trying again every second. Press Ctrl-C to stop."], terminal,
                isFullScreen: isFullScreen
            )
        }
    }

    private func draw(_ lines: [String], _ terminal: TerminalInfo, isFullScreen: Bool) {
        if isFullScreen {
            Output.write(ScreenFrame.render(lines, height: terminal.height ?? 24))
        } else {
            Output.write(lines.map { $0 + "\n" }.joined() + "\n")
        }
    }
}
