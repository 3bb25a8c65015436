import ArgumentParser
import ControlAPI
import FeatureKit
import FeatureList
import OperatorTools
import Registry

/// Every command sets its `commandName`. A default name is derived by reflection, for all commands at each start.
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
        version: "bramble \(Version.full)",
        subcommands: helpOrder.sorted(coreCommands + Features.all.flatMap { $0.commands }) {
            $0.configuration.commandName ?? ""
        })

    private static let coreCommands: [any ParsableCommand.Type] = [
        Run.self,
        Status.self,
        Check.self,
        Config.self,
        Publish.self,
        Releases.self,
        Rollback.self,
        Diff.self,
        Checkout.self,
        Sites.self,
        Token.self,
        Password.self,
        SSHKey.self,
        Serve.self,
        Identify.self,
        Drain.self,
        Resume.self,
        Resign.self,
        Forget.self,
        Dismiss.self,
        Key.self,
        Pair.self,
        Admit.self,

        Tidy.self,
        PrintGitSettings.self,
    ]
    private static let helpOrder: ListOrder = [
        "run", "status", "check", "config", "publish", "releases", "rollback", "diff", "checkout", "source", "sites",
        "app", "tunnel", "certificate", "token", "password", "ssh-key", "serve", "logs", "support", "backup", "restore",
        "update", "reboot", "poweroff", "*", "vitals", "traffic", "events", "identify", "drain", "resume", "resign",
        "forget", "dismiss", "key", "pair", "admit", "drill", "home", "dns", "alert", "image", "tidy",
    ]

    static func main() async {
        registerFeatures()
        await runCommand()
    }

    /// Runs off the main thread, which must stay free to handle signals even if the parent process has blocked them.
    @concurrent private static func runCommand() async {
        do {
            let arguments = SettingsArguments.protectingValue(
                in: TypedArguments.trimming(Array(CommandLine.arguments.dropFirst())))
            if let problem = SettingsArguments.usageProblem(in: arguments, subcommands: Config.subcommandNames)
                ?? MisplacedSecret(in: arguments, of: self).usageProblem
            {
                throw Output.report(ValidationError(problem), code: ExitCode.validationFailure.rawValue)
            }
            var command = try parseMaskingSecrets(arguments)
            if var command = command as? any AsyncParsableCommand { try await command.run() } else { try command.run() }
        } catch {
            JSONFailure.printIfRequested(error)
            exit(withError: error)
        }
    }

    /// Parses the arguments. The parser's errors quote them, and one may be a secret.
    private static func parseMaskingSecrets(_ arguments: [String]) throws -> any ParsableCommand {
        do { return try parseAsRoot(arguments) } catch {
            guard exitCode(for: error) != .success,
                let problem = MisplacedSecret(in: arguments, of: self).masking(message(for: error))
            else { throw error }
            throw Output.report(ValidationError(problem), code: ExitCode.validationFailure.rawValue)
        }
    }
}
