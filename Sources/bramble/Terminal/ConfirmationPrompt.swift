import Glibc

/// A question that somebody at a terminal answers.
enum ConfirmationPrompt {
    /// Whether somebody can be asked: this command is in the foreground of a terminal, and what it says is seen there.
    static var isInteractive: Bool {
        isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1 && tcgetpgrp(STDIN_FILENO) == getpgrp()
    }

    /// Says what is at stake, and asks; whatever is no yes is a no.
    static func confirm(_ warning: String, _ question: String) -> Bool {
        Output.writeDiagnostic(warning)
        Output.write("\(question) [y/N] ", to: STDERR_FILENO)
        return ["y", "yes"].contains(readLine()?.lowercased().trimmingBlanks ?? "")
    }
}

extension String {
    fileprivate var trimmingBlanks: String {
        String(drop { $0.isWhitespace }.reversed().drop { $0.isWhitespace }.reversed())
    }
}
