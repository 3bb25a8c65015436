import Glibc
import OperatorTools

/// One line of a terminal that is written over again and again. Where there is no terminal, nothing is shown.
final class ProgressLine {
    private let isTerminal = isatty(STDERR_FILENO) == 1
    private var currentText = ""
    private var nextUpdate = ContinuousClock.now

    /// Between two states of the line: nobody reads faster.
    private static let updateInterval = Duration.milliseconds(100)

    func show(_ text: @autoclosure () -> String) {
        guard isTerminal, ContinuousClock.now >= nextUpdate else { return }
        nextUpdate = ContinuousClock.now + Self.updateInterval
        let text = String(text().prefix(TerminalInfo.detect(descriptor: STDERR_FILENO).width - 1))
        guard text != currentText else { return }
        Output.write("\r\(text)\u{1B}[K", to: STDERR_FILENO)
        currentText = text
    }

    func clear() {
        if !currentText.isEmpty { Output.write("\r\u{1B}[K", to: STDERR_FILENO) }
        currentText = ""
    }
}
