internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Settings

extension TunnelCommand {
    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add",
            abstract: "Run a tunnel's connector on all nodes, or replace a tunnel's settings.",
            discussion: """
                Without --command, the connector is cloudflared. This asks for the token, or reads it from standard \
                input. You can paste the whole command that Cloudflare's dashboard shows. cloudflared is downloaded \
                once, from Cloudflare's releases at GitHub, and all nodes get it.

                A command runs in a shell, in a folder with its files. It must stay in the foreground, and send \
                visitors to localhost:$PORT. It finds its token in TUNNEL_TOKEN and in the file `token`.

                \(TunnelRollout.exitStatusHelp)

                EXAMPLES
                  bramble tunnel add cloudflare
                  bramble tunnel add cloudflare --program cloudflared-linux-arm64 < token.txt
                  bramble tunnel add frp --program frpc --file frpc.toml --command '$PROGRAM -c frpc.toml'
                """)

        @Argument(
            help: "What you call the tunnel, such as cloudflare. Linked homes don't get one called this-home.",
            transform: Pasted.name)
        var name: String

        @Option(name: .long, help: "The command line of any other connector, at most 1 KB.")
        var command: String?

        @Option(
            name: .customLong("file"),
            help: .init(
                "A text file for the command, such as an SSH key; or NAME=PATH. At most 8, and 10 KB in all.",
                valueName: "path"))
        var files: [String] = []

        @Flag(name: .long, help: "Ask for a token for the command, or read it from standard input.")
        var askToken = false

        @Option(
            name: .customLong("trust-header"),
            help: .init(
                "A header that the command's far end always overwrites, such as X-Forwarded-For.", valueName: "name"))
        var trustedHeaders: [String] = []

        @Option(
            name: .long,
            help: "The port on localhost for the connector's requests. Default: 7390, or the next free one.")
        var port: UInt16?

        @OptionGroup var program: TunnelProgramOptions
        @OptionGroup var rollout: TunnelRollout
        @OptionGroup var options: SettingsOptions

        func validate() throws {
            _ = try TunnelCommand.pseudoHost(for: name)
            if command == nil, !files.isEmpty || !trustedHeaders.isEmpty {
                throw ValidationError("--file and --trust-header need --command.")
            }
            if command != nil, program.from != nil { throw ValidationError("--from is only for cloudflared.") }
        }

        func run() async throws {
            let status = try options.daemon.client.requireStatus()
            let existing = status[.tunnels]?.first { $0.name == name }
            let entry = try Output.reportingErrors { try makeEntry(status) }
            let isCloudflare = entry.kind == .cloudflare
            let hasProgram = existing?.program != nil && existing?.isCloudflare == isCloudflare
            var tunnel = TunnelSettings()
            (tunnel.kind, tunnel.command) = (entry.kind, entry.command)
            if !isCloudflare, tunnel.needsProgram ? program.files.isEmpty && !hasProgram : !program.files.isEmpty {
                throw Output.report(
                    FileEditError("--program and $PROGRAM in the command must be used together. Nothing was changed."))
            }
            // The program comes first, so that a failed download changes nothing.
            let publishes = !program.files.isEmpty || program.from != nil || isCloudflare && !hasProgram
            if publishes { try await program.publish(for: name, isCloudflare: isCloudflare, options.daemon) }
            do {
                _ = try options.fetch(\.change, .set(path: "tunnel.\(name)", value: entry.value))
            } catch {
                if publishes, existing == nil {
                    _ = try? options.daemon.client.send(RemoveSite(site: try TunnelCommand.pseudoHost(for: name)))
                }
                throw error
            }
            if isCloudflare, !options.json {
                Output.writeMessage(
                    "In Cloudflare's dashboard, give the tunnel a public hostname with the service "
                        + "http://localhost:\(entry.port)")
            }
            try rollout.wait(for: name, options)
        }

        private func makeEntry(_ status: StatusReport) throws(FileEditError) -> TunnelEntry {
            var entry = TunnelEntry(name: name, in: status)
            (entry.kind, entry.command) = (command == nil ? .cloudflare : .command, command ?? "")
            (entry.port, entry.trustedHeaders) = (port ?? entry.port, trustedHeaders)
            for file in files { try entry.addFile(file) }
            guard command == nil || askToken else { return entry }
            let prompt = command == nil ? "Paste the token, or the whole command from Cloudflare: " : "Token: "
            let text = isatty(STDIN_FILENO) == 1 ? try PassphrasePrompt.readPasted(prompt) : try InputFile.readText("-")
            try entry.setToken(from: text)
            return entry
        }
    }
}
