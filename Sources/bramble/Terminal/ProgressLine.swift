import Glibc
import OperatorTools

/// One line of a terminal that is written over again and again. Where there is no terminal, nothing is shown.
final class ProgressLine {
    private let isShown = isatty(STDERR_FILENO) == 1
    private var shown = ""
    private var nextAt = ContinuousClock.now

    /// Between two states of the line: nobody reads faster.
    private static let pause = Duration.milliseconds(100)

    func show(_ text: @autoclosure () -> String) {
        guard isShown, ContinuousClock.now >= nextAt else { return }
        nextAt = ContinuousClock.now + Self.pause
        let text = String(text().prefix(TerminalShape.of(descriptor: STDERR_FILENO).width - 1))
        guard text != shown else { return }
        Output.write("\r\(text)\u{1B}[K", to: STDERR_FILENO)
        shown = text
    }

    func clear() {
        if !shown.isEmpty { Output.write("\r\u{1B}[K", to: STDERR_FILENO) }
        shown = ""
    }
}
