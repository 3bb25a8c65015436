internal import Glibc

/// A progress line on standard error that is overwritten in place. Shows nothing unless standard error is a terminal.
package final class ProgressLine {
    private let isTerminal = isatty(STDERR_FILENO) == 1
    private var currentText = ""
    private var nextUpdate = ContinuousClock.now

    /// The minimum time between updates; faster ones would be unreadable.
    private static let updateInterval = Duration.milliseconds(100)

    package init() {}

    /// Replaces the line, unless the last update was less than `updateInterval` ago.
    package func show(_ text: @autoclosure () -> String) {
        guard isTerminal, ContinuousClock.now >= nextUpdate else { return }
        nextUpdate = ContinuousClock.now + Self.updateInterval
        let text = String(text().prefix(TerminalInfo.detect(descriptor: STDERR_FILENO).width - 1))
        guard text != currentText else { return }
        Output.write("\r\(text)\u{1B}[K", to: STDERR_FILENO)
        currentText = text
    }

    package func clear() {
        if !currentText.isEmpty { Output.write("\r\u{1B}[K", to: STDERR_FILENO) }
        currentText = ""
    }
}
