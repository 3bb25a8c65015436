import ArgumentParser
import ClusterState
import ControlAPI
import Glibc
import OperatorTools
import Settings

struct Password: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "password",
        abstract: "Set a password: for the dashboard, or for pages that only some people may see.",
        discussion: """
            Asks for the password twice and shows nothing of it, or reads it from another command. With --protect, \
            it makes that path private on all nodes, and adds the user or changes the password. Without it, it only \
            prints the lines for bramble.toml. The settings have only a hash, from which nobody can tell the password.

            With --admin or --read-only, it sets that password of the dashboard on all nodes, and signs out everyone \
            who has used the old one. You don't need to know the old one.

            Exit status: 0 when it's done, 1 if it can't be, 2 if the daemon on this machine can't be reached.

            EXAMPLES
              sudo bramble password --admin
              bramble password --read-only --remove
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

    /// For take-password: blanks around the password in admin-password.txt don't count.
    @Flag(name: .long, help: .hidden)
    var trim = false

    @OptionGroup var dashboard: DashboardPasswordOptions
    @OptionGroup var options: SettingsOptions

    func validate() throws {
        if raw && protect != nil { throw ValidationError("Use --raw or --protect, not both.") }
        if protect != nil && name == nil { throw ValidationError("Write the name that belongs to the password.") }
        if dashboard.role != nil && (name != nil || protect != nil) {
            throw ValidationError(
                "The dashboard's passwords have no name and no path. The command asks for the password.")
        }
        if raw && dashboard.remove { throw ValidationError("Use --raw or --remove, not both.") }
    }

    func run() throws {
        if let role = dashboard.role { return try setDashboardPassword(role) }
        let name = name ?? "ann"
        let entry = try Output.reportingErrors { try PasswordEntry(try Self.readPassword(), for: name) }
        if let protect { return try options.change(.protect(path: protect, user: name, hash: entry.hash)) }
        if options.json { return Output.writeLine(try JSONCoding.string(["user": name, "hash": entry.hash])) }
        if raw { return Output.writeLine(entry.hash) }
        Output.writeDiagnostic(
            "Add these lines with `bramble config edit` or to bramble.toml on one node, and change the path. "
                + "With --protect PATH, this command does that for you.")
        Output.write("\n" + entry.tomlSnippet)
    }

    private func setDashboardPassword(_ role: DashboardRole) throws {
        let hash = try Output.reportingErrors {
            dashboard.remove ? nil : try DashboardPasswordOptions.hash(try Self.readPassword(), trims: trim)
        }
        if raw, let hash { return Output.writeLine(hash) }
        try options.daemon.execute(
            AccessRequest.setPassword(role: role, hash: hash), json: options.json, defaultMessage: "done")
    }

    /// Prompts on the terminal, or reads the first line of piped input.
    private static func readPassword() throws(FileEditError) -> String {
        guard isatty(STDIN_FILENO) == 1 else { return readLine() ?? "" }
        return try PassphrasePrompt.readConfirmed(
            "Password: ", mismatchMessage: "the two passwords are different. Nothing was changed.",
            noTerminalMessage: "there is no terminal to ask for the password. Write it to this command instead.")
    }
}
