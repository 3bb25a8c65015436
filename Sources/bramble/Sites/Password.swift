import ArgumentParser
import Glibc
import OperatorTools
import Settings

struct Password: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Hash a password, for pages that only some people may see.",
        discussion: """
            Asks for the password twice and shows nothing of it, or reads it from another command. Then it prints the \
            lines for bramble.toml: put them there on every node, and change the path. The file has only a hash, from \
            which nobody can tell the password.

            EXAMPLES
              bramble password ann
              bramble password --raw
              pwgen 20 1 | tee /dev/stderr | bramble password ann
            """)

    @Argument(help: "The name that belongs to the password.")
    var name = "ann"

    @Flag(name: .long, help: "Print only the hash.")
    var raw = false

    func run() throws {
        let entry: PasswordEntry
        do {
            entry = try PasswordEntry(try Self.readPassword(), for: name)
        } catch {
            throw Output.report(error)
        }
        if raw { return Output.writeLine(entry.hash) }
        Output.writeDiagnostic(
            "Put these lines into bramble.toml on every node, and change the path. Then reload the settings.")
        Output.write("\n" + entry.tomlSnippet)
    }

    /// Prompts on the terminal, or reads the first line of piped input.
    private static func readPassword() throws(FileEditError) -> String {
        guard isatty(STDIN_FILENO) == 1 else { return readLine() ?? "" }
        return try PassphrasePrompt.readConfirmed(
            "Password: ", mismatchMessage: "the two passwords are different. Nothing was changed.",
            noTerminalMessage: "there is no terminal to ask for the password. Write it to this command instead.")
    }
}
