internal import ArgumentParser
internal import Glibc
internal import Wire

/// A yes/no prompt on the terminal.
package enum ConfirmationPrompt {
    /// Whether standard input and standard error are terminals, and this process is in the foreground.
    package static var isInteractive: Bool {
        isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1 && tcgetpgrp(STDIN_FILENO) == getpgrp()
    }

    /// Prints `warning` and asks `question`. Any response other than yes counts as no.
    package static func confirm(_ warning: String, _ question: String) -> Bool {
        Output.writeDiagnostic(warning)
        Output.write("\(question) [y/N] ", to: STDERR_FILENO)
        return ["y", "yes"].contains(readLine()?.lowercased().trimmed ?? "")
    }

    /// Asks as ``confirm(_:_:)`` does, and throws exit code 1 unless the answer is yes.
    package static func require(_ warning: String, _ question: String) throws {
        if confirm(warning, question) { return }
        Output.writeDiagnostic("Nothing was changed.")
        throw ExitCode(1)
    }

    /// Asks a question whose safe answer is yes. Any response other than no counts as yes.
    package static func offer(_ question: String) -> Bool {
        Output.write("\n\(question) [Y/n] ", to: STDERR_FILENO)
        return !["n", "no"].contains(readLine()?.lowercased().trimmed ?? "")
    }
}
