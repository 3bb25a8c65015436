internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools

struct DNSCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dns",
        abstract: "Show where your DNS names point, and why.",
        discussion: """
            The names under [dns] follow your public address. With several homes, they point to the first one that works.

            EXAMPLES
              bramble dns
              bramble dns route53 setup
            """,
        subcommands: [Show.self, Route53.self], defaultSubcommand: Show.self)

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Show where the names point, and why.",
            discussion: """
                It shows what this home last read at the provider, and doesn't ask the provider itself.

                Exit status: 0 if all is well, 1 if there is a warning or no provider, 2 if the daemon on this machine \
                can't be reached.

                EXAMPLES
                  bramble dns
                  bramble dns --json
                """)

        @OptionGroup var options: SettingsOptions

        func run() throws {
            guard let report = try options.daemon.client.requireStatus()[.dns] else {
                Output.writeDiagnostic(
                    "bramble: no DNS provider is in use. Set provider, secret and names under [dns], with "
                        + "`sudo bramble config edit`. route53 also needs key_id, and rfc2136 and dyndns2 need key_id and "
                        + "server.")
                throw ExitCode(1)
            }
            try options.print(report) { DNSRenderer($0, terminal: .detect(descriptor: STDOUT_FILENO)).text }
            if !report.warnings.isEmpty { throw ExitCode(1) }
        }
    }

    struct Route53: ParsableCommand {
        enum Action: String, CaseIterable, ExpressibleByArgument { case setup, remove }

        static let configuration = CommandConfiguration(
            commandName: "route53",
            abstract: "Set up Route 53's own failover records with health checks, or remove them.",
            discussion: """
                With them, Route 53 decides between the first two homes, and Bramble only keeps their addresses current. \
                AWS charges for health checks. If a command is interrupted, run it again.

                Exit status: 0 when it's done, 1 if it can't be, 2 if the daemon on this machine can't be reached.

                EXAMPLES
                  bramble dns route53 setup
                  bramble dns route53 remove
                """)

        @Argument(help: "What to do.")
        var action: Action

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let timeout = Duration.seconds(300)
            let reply =
                try action == .setup
                ? options.daemon.send(SetUpRoute53Failover(), timeout: timeout)
                : options.daemon.send(RemoveRoute53Failover(), timeout: timeout)
            try options.print(reply) { ($0.message ?? "") + "\n" }
        }
    }
}
