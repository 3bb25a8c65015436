import ArgumentParser
import ControlAPI
import OperatorTools

@main
struct Bramble: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bramble",
        abstract: "Serve one website from several Raspberry Pis. If one fails, another takes over.",
        discussion: """
            Run it on every Pi, with the same cluster key or with none at all, and open the floating address in a \
            browser. The card image and the package start it for you. Pull any plug, and the site stays up.

            EXAMPLES
              sudo bramble check
              sudo bramble status --watch
              sudo bramble key new --write /etc/bramble/bramble.toml
            """,
        version: "bramble \(Version.current)",
        subcommands: [
            Run.self, Status.self, Check.self, Config.self, Publish.self, Releases.self, Rollback.self, Diff.self,
            Checkout.self,
            Sites.self, App.self, Tunnel.self, Certificate.self, Token.self, Password.self, SSHKey.self, Serve.self,
            Identify.self, Drain.self, Resume.self, Resign.self, Forget.self, Key.self, Pair.self, Admit.self,
            Home.self, DNS.self, Image.self, Tidy.self, PrintGitSettings.self,
        ])

    static func main() async { await runCommand() }

    /// Runs off the main thread, which must stay free to handle signals even if the parent process has blocked them.
    @concurrent private static func runCommand() async {
        do {
            let arguments = SettingsArguments.protectingValue(in: Array(CommandLine.arguments.dropFirst()))
            if let problem = SettingsArguments.usageProblem(in: arguments, subcommands: Config.subcommandNames) {
                throw Output.report(ValidationError(problem), code: ExitCode.validationFailure.rawValue)
            }
            var command = try parseHidingTokens(arguments)
            if var command = command as? any AsyncParsableCommand { try await command.run() } else { try command.run() }
        } catch {
            JSONFailure.printIfRequested(error)
            exit(withError: error)
        }
    }

    /// Parses the arguments. The parser's errors quote surplus ones, which after `tunnel` are likely a token.
    private static func parseHidingTokens(_ arguments: [String]) throws -> any ParsableCommand {
        do { return try parseAsRoot(arguments) } catch {
            let text = message(for: error).lowercased()
            guard arguments.first == "tunnel", text.contains("unexpected argument") || text.contains("take any value")
            else { throw error }
            let problem =
                "there is an unexpected argument, so nothing was changed. A token doesn't go on the command line: "
                + "`bramble tunnel add NAME` asks for it. See `bramble tunnel --help`."
            throw Output.report(ValidationError(problem), code: ExitCode.validationFailure.rawValue)
        }
    }
}
