import ArgumentParser
import ControlAPI
import Glibc
import OperatorTools
import Settings

struct Password: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Set a password, for pages that only some people may see.",
        discussion: """
            Asks for the password twice and shows nothing of it, or reads it from another command. With --protect, \
            it makes that path private on all nodes, and adds the user or changes the password. Without it, it only \
            prints the lines for bramble.toml. The settings have only a hash, from which nobody can tell the password.

            Exit status: 0 when it's done, 1 if it can't be, 2 if --protect can't reach the daemon on this machine.

            EXAMPLES
              bramble password ann --protect /private
              bramble password ann
              bramble password --raw
              pwgen 20 1 | tee /dev/stderr | bramble password ann
            """)

    @Argument(help: "The name that belongs to the password. Default without --protect: ann.")
    var name: String?

    @Option(name: .long, help: .init("The path that needs the password, with everything below it.", valueName: "path"))
    var protect: String?

    @Flag(name: .long, help: "Print only the hash.")
    var raw = false

    @OptionGroup var options: SettingsOptions

    func validate() throws {
        if raw && protect != nil { throw ValidationError("Use --raw or --protect, not both.") }
        if protect != nil && name == nil { throw ValidationError("Write the name that belongs to the password.") }
    }

    func run() throws {
        let name = name ?? "ann"
        let entry: PasswordEntry
        do {
            entry = try PasswordEntry(try Self.readPassword(), for: name)
        } catch {
            throw Output.report(error)
        }
        if let protect { return try options.change(.protect(path: protect, user: name, hash: entry.hash)) }
        if options.json { return Output.writeLine(try JSONCoding.string(["user": name, "hash": entry.hash])) }
        if raw { return Output.writeLine(entry.hash) }
        Output.writeDiagnostic(
            "Add these lines with `bramble config edit` or to bramble.toml on one node, and change the path. "
                + "With --protect PATH, this command does that for you.")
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
