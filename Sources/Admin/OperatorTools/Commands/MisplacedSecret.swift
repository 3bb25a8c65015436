package import ArgumentParser

/// A subcommand of `bramble` that takes a secret, which may be typed in the wrong place.
package protocol SecretPromptingCommand {
    /// Says where the secret goes, if any of the arguments may be it. A usage error has this instead of them.
    static func secretAdvice(for arguments: [String]) -> String?
    /// Returns a refusal if an argument is certainly a secret. As a path or a URL, errors would show it.
    static func secretProblem(in arguments: [String]) -> String?
}

extension SecretPromptingCommand {
    package static func secretAdvice(for arguments: [String]) -> String? { nil }
    package static func secretProblem(in arguments: [String]) -> String? { nil }
}

/// Keeps a secret that was typed on the command line out of usage errors.
package struct MisplacedSecret {
    private let arguments: [String]
    private let command: (any SecretPromptingCommand.Type)?

    /// The length from which any argument may be a token, a code or a key.
    private static let minLength = 32

    /// Examines the arguments of a program, whose first one names a subcommand.
    package init(in arguments: [String], of program: any ParsableCommand.Type) {
        let subcommand = program.configuration.subcommands.first { $0.configuration.commandName == arguments.first }
        (self.arguments, command) = (arguments, subcommand as? any SecretPromptingCommand.Type)
    }

    /// Why the command must not run; nil if no argument is certainly a secret.
    package var usageProblem: String? { command?.secretProblem(in: arguments) }

    /// Returns the argument parser's message without the quoted arguments that may be secrets; nil if it has none.
    package func masking(_ message: String) -> String? {
        let wordAdvice = command?.secretAdvice(for: arguments)
        let words = arguments.flatMap { [$0] + $0.split(separator: "=", maxSplits: 1).map(String.init) }
        let masked = words.filter { $0.count >= Self.minLength || wordAdvice != nil && !$0.hasPrefix("--") }
            .reduce(message) { $0.replacing("'\($1)'", with: "'…'") }
        guard masked != message else { return nil }
        let advice = wordAdvice ?? "A long argument isn't shown, because it may be a secret. See --help."
        return masked + (masked.hasSuffix(".") || masked.hasSuffix("?") ? " " : ". ") + advice
    }
}
