import ArgumentParser
import Glibc
import OperatorTools
import Synchronization

/// Writing to the standard output and error, unbuffered.
enum Output {
    /// Whether anything went to the standard output, and the last notes.
    static let history = Mutex<(hasPrinted: Bool, notes: [String])>((false, []))

    static func write(_ text: String, to descriptor: Int32 = STDOUT_FILENO) {
        if descriptor == STDOUT_FILENO { history.withLock { $0.hasPrinted = true } }
        var rest = Array(text.utf8)[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes { Glibc.write(descriptor, $0.baseAddress, $0.count) }
            if count < 0 && errno != EINTR { return }
            rest = rest.dropFirst(max(0, count))
        }
    }

    /// A line as it is.
    static func writeLine(_ text: String) { write(text + "\n") }

    /// Words for people.
    static func writeMessage(_ text: String) { writeLine(TerminalInfo.wrap(text, for: STDOUT_FILENO)) }

    static func writeDiagnostic(_ text: String) {
        history.withLock { $0.notes = $0.notes.suffix(19) + [text] }
        write(TerminalInfo.wrap(text, for: STDERR_FILENO) + "\n", to: STDERR_FILENO)
    }

    /// Says what went wrong, and ends with this code.
    static func report(_ error: some Error, code: Int32 = 1) -> ExitCode {
        writeDiagnostic("bramble: \(error)")
        return ExitCode(code)
    }
}
