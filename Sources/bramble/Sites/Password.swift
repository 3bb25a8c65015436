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
        let advice: PasswordAdvice
        do {
            advice = try PasswordAdvice(try Self.password(), for: name)
        } catch {
            throw Output.failure(error)
        }
        if raw { return Output.line(advice.hash) }
        Output.note("Put these lines into bramble.toml on every node, and change the path. Then reload the settings.")
        Output.write("\n" + advice.lines)
    }

    /// From the terminal, or the first line that another command writes.
    private static func password() throws(FileRefusal) -> String {
        guard isatty(STDIN_FILENO) == 1 else { return readLine() ?? "" }
        return try Passphrase.ask(
            "Password: ", different: "the two passwords are different. Nothing was changed.",
            noTerminal: "there is no terminal to ask for the password. Write it to this command instead.")
    }
}
