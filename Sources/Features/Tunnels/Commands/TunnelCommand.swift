internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Publishing
internal import Settings
internal import Wire

struct TunnelCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tunnel",
        abstract: "Bring visitors from the Internet to all nodes, without an open port.",
        discussion: """
            A tunnel's connector runs on every node, in a sandbox, and only while that node can serve.

            EXAMPLES
              bramble tunnel add cloudflare
              bramble tunnel list
              bramble tunnel update cloudflare
              bramble tunnel remove cloudflare
            """,
        subcommands: [Add.self, List.self, Update.self, Remove.self, Download.self, Supervise.self],
        defaultSubcommand: List.self)

    /// Validates a tunnel's name, and returns the pseudo host of its program. The error omits the name, which may be a
    /// misplaced token.
    static func pseudoHost(for name: String) throws -> HostName {
        guard TunnelSettings.isValidName(name), let host = AppSite.host(ofTunnel: name) else {
            throw ValidationError(
                "Write the tunnel's name, such as cloudflare: 1 to 24 small letters, digits and hyphens.")
        }
        return host
    }

    /// Returns the status of a tunnel. If there is none with this name, prints that and throws exit code 1.
    static func require(_ name: String, in report: StatusReport) throws -> TunnelStatus {
        guard let tunnel = report[.tunnels]?.first(where: { $0.name == name }) else {
            throw Output.report(FileEditError("there is no tunnel called \(name). `bramble tunnel list` shows them."))
        }
        return tunnel
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the tunnels, with the connector on each node.",
            discussion: """
                EXAMPLES
                  bramble tunnel list
                  bramble tunnel list --json
                """)

        @OptionGroup var options: SettingsOptions

        func run() throws {
            try options.print(try options.daemon.client.requireStatus()[.tunnels] ?? []) { tunnels in
                if tunnels.isEmpty { return "There is no tunnel. `bramble tunnel add cloudflare` makes one.\n" }
                return TunnelTable(tunnels: tunnels, terminal: .detect(descriptor: STDOUT_FILENO)).lines.map {
                    $0 + "\n"
                }
                .joined()
            }
        }
    }

    struct Update: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "update",
            abstract: "Give all nodes a new version of a tunnel's program.",
            discussion: """
                For cloudflared, this downloads the latest release. The nodes change to it one after the other. If it \
                doesn't connect on the first of them, the others keep the version that they have.

                \(TunnelRollout.exitStatusHelp)

                EXAMPLES
                  bramble tunnel update cloudflare
                  bramble tunnel update frp --program frpc
                """)

        @Argument(help: "The tunnel's name.", transform: Pasted.name)
        var name: String

        @OptionGroup var program: TunnelProgramOptions
        @OptionGroup var rollout: TunnelRollout
        @OptionGroup var options: SettingsOptions

        func validate() throws { _ = try TunnelCommand.pseudoHost(for: name) }

        func run() async throws {
            let tunnel = try TunnelCommand.require(name, in: options.daemon.client.requireStatus())
            guard tunnel.isCloudflare || !program.files.isEmpty else {
                throw Output.report(FileEditError("Bramble can only download cloudflared. Name a file with --program."))
            }
            try await program.publish(for: name, isCloudflare: tunnel.isCloudflare, options.daemon)
            try rollout.wait(for: name, options)
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Stop a tunnel on all nodes, and remove its settings and its program.",
            discussion: """
                Its token stays in the history of the settings, and stays valid. Delete the tunnel at its provider, too.

                EXAMPLES
                  bramble tunnel remove cloudflare
                """)

        @Argument(help: "The tunnel's name.", transform: Pasted.name)
        var name: String

        @OptionGroup var options: SettingsOptions

        func validate() throws { _ = try TunnelCommand.pseudoHost(for: name) }

        func run() throws {
            // The program also goes if only it is left, as after `bramble config unset`.
            let removeProgram = RemoveSite(site: try TunnelCommand.pseudoHost(for: name))
            if try options.daemon.client.requireStatus()[.tunnels]?.contains(where: { $0.name == name }) != true,
                let reply = try? options.daemon.client.send(removeProgram)
            {
                return try options.print(reply) { _ in
                    "The tunnel \(name) was already removed. Now its program is removed, too.\n"
                }
            }
            let change = try options.fetch(\.change, .unset(path: "tunnel.\(name)"))
            // A tunnel may have no program.
            _ = try? options.daemon.client.send(removeProgram)
            try options.print(change, as: SettingsText.change)
        }
    }

    struct Download: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "download",
            abstract: "Give all nodes cloudflared for a tunnel that may not exist yet. The dashboard starts this.",
            discussion: """
                EXAMPLES
                  bramble tunnel download cloudflare
                """,
            shouldDisplay: false)

        @Argument(help: "The tunnel's name.", transform: Pasted.name)
        var name: String

        @OptionGroup var program: TunnelProgramOptions
        @OptionGroup var daemon: DaemonOptions

        func run() async throws { try await program.publish(for: name, isCloudflare: true, daemon) }
    }

    struct Supervise: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "supervise",
            abstract: "Run a connector while the daemon allows it. systemd starts this.",
            discussion: """
                EXAMPLES
                  bramble tunnel supervise /var/lib/bramble/tunnels/cloudflare /run/bramble-tunnel/cloudflare
                """,
            shouldDisplay: false)

        @Argument(help: "The tunnel's folder in the node's data.")
        var directory: String

        @Argument(help: "A private folder for the connector's files. Other files in it are deleted.")
        var runtimeDirectory: String

        func run() throws {
            try Output.reportingErrors {
                try ConnectorSupervisor.run(directory: directory, runtimeDirectory: runtimeDirectory)
            }
        }
    }
}

extension TunnelCommand: SecretPromptingCommand {
    private static let tokenAdvice =
        "A token doesn't go on the command line: `bramble tunnel add NAME` asks for it. NAME is the tunnel's name, "
        + "such as cloudflare. See `bramble tunnel --help`."

    static func secretAdvice(for arguments: [String]) -> String? { tokenAdvice }

    /// As part of a connector's command, the settings would show a token.
    static func secretProblem(in arguments: [String]) -> String? {
        guard arguments.contains(where: { CloudflareToken.find(in: $0) != nil }) else { return nil }
        return "an argument has a token, so nothing was changed. " + tokenAdvice
    }
}
