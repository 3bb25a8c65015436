package import ArgumentParser
internal import Glibc
package import Synchronization
internal import SystemPackage

/// Unbuffered writing to standard output and standard error.
package enum Output {
    /// Whether anything was written to standard output, and the last 20 diagnostics. Read by `JSONFailure`.
    package static let history = Mutex<(hasWrittenOutput: Bool, diagnostics: [String])>((false, []))

    package static func write(_ text: String, to descriptor: Int32 = STDOUT_FILENO) {
        if descriptor == STDOUT_FILENO { history.withLock { $0.hasWrittenOutput = true } }
        _ = try? FileDescriptor(rawValue: descriptor).writeAll(text.utf8)
    }

    /// Writes a line to standard output, unwrapped.
    package static func writeLine(_ text: String) { write(text + "\n") }

    /// Writes a user-facing message to standard output, word-wrapped on a terminal.
    package static func writeMessage(_ text: String) { writeLine(TerminalInfo.wrap(text, for: STDOUT_FILENO)) }

    /// Writes a message to standard error, word-wrapped on a terminal, and records it in `history`.
    package static func writeDiagnostic(_ text: String) {
        history.withLock { $0.diagnostics = $0.diagnostics.suffix(19) + [text] }
        write(TerminalInfo.wrap(text, for: STDERR_FILENO) + "\n", to: STDERR_FILENO)
    }

    /// Prints the error to standard error, and returns the exit code for the caller to throw.
    ///
    /// By convention, 1 is a failure, 2 an unreachable daemon, and 3 a timeout.
    package static func report(_ error: some Error, code: Int32 = 1) -> ExitCode {
        writeDiagnostic("bramble: \(error)")
        return ExitCode(code)
    }
}
