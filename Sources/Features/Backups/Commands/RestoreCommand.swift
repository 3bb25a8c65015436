internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Settings

struct RestoreCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restore",
        abstract: "Restore a backup, or the data folder of an earlier version.",
        discussion: """
            This needs root. `bramble restore --help` explains a restore, and lists its options.

            EXAMPLES
              sudo bramble restore backup.tar.age --key-file recovery.key
              sudo bramble restore backup.tar.age --key-file recovery.key --yes
              sudo bramble restore --from stick --key-file recovery.key
              sudo bramble restore old-pi.tar
              sudo bramble restore confirm
            """,
        subcommands: [RestoreFile.self, Status.self, Confirm.self, Cancel.self, Assign.self],
        defaultSubcommand: RestoreFile.self)

    /// Long enough for a node to catch up, and for all nodes to verify a change of the settings.
    static let timeout = Duration.seconds(120)

    static let keepQuestion = "Keep what was added after the backup?"

    /// Parses `OLD=NODE`.
    static func parseAssignment(_ text: String) throws -> (old: String, new: String) {
        let parts = text.split(separator: "=")
        guard parts.count == 2 else {
            throw ValidationError("Write OLD=NODE, OLD=\(RestoreOptions.wait) or OLD=\(RestoreOptions.drop).")
        }
        return (String(parts[0]), String(parts[1]))
    }

    struct Status: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Show what waits after a restore.",
            discussion: """
                EXAMPLES
                  sudo bramble restore status
                """)

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let report = try options.daemon.send(RestoreRequest(.status), timeout: timeout).restore
            guard let report, let status = report.status else {
                throw ControlClient.Failure.malformedResponse(path: options.daemon.controlPath).report()
            }
            if options.json { return Output.writeLine(try JSONCoding.string(report)) }
            Output.write(RestoreText.status(status, settings: report.settings ?? []))
            Output.write(RestoreText.losses(report.losses ?? [], areKept: report.options?.keepAdded == true))
        }
    }

    struct Confirm: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "confirm",
            abstract: "Put in force what waits after a restore.",
            discussion: """
                Run it on any node, once the cluster in the backup is gone or switched off. This cluster then takes \
                its floating address, its DNS records, its tunnels and its links to other homes.

                If that would remove something that was added after the backup, it says what would stop working, and \
                offers to keep it. Without a terminal it keeps it, unless the cluster was blank or the restore had \
                --no-keep-added.

                EXAMPLES
                  sudo bramble restore confirm
                """)

        @Flag(name: .long, inversion: .prefixedNo, help: "Keep the settings that were added after the backup.")
        var keepAdded: Bool?

        @OptionGroup var options: SettingsOptions

        func run() throws {
            try options.execute(RestoreRequest(.confirm, options: RestoreOptions(keepAdded: keepAdded ?? ask())))
        }

        /// Shows what would stop working, and returns whether to keep it; nil if nobody was asked.
        private func ask() throws -> Bool? {
            guard !options.json,
                let report = try options.daemon.send(RestoreRequest(.status), timeout: timeout).restore,
                let losses = report.losses, !losses.isEmpty
            else { return nil }
            if ConfirmationPrompt.isInteractive {
                Output.write(RestoreText.losses(losses), to: STDERR_FILENO)
                return ConfirmationPrompt.offer(keepQuestion)
            }
            if report.options?.keepAdded == true { Output.write(RestoreText.losses(losses, areKept: true)) }
            return nil
        }
    }

    struct Cancel: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "cancel",
            abstract: "Drop what waits for the confirmation after a restore.",
            discussion: """
                The sites and the other settings stay restored.

                EXAMPLES
                  sudo bramble restore cancel
                """)

        @OptionGroup var options: SettingsOptions

        func run() throws { try options.execute(RestoreRequest(.cancel)) }
    }

    struct Assign: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "assign",
            abstract: "Give the apps' state that waits after a restore to a node.",
            discussion: """
                It replaces the state that those apps have on that node.

                EXAMPLES
                  sudo bramble restore assign pi-oak=pi-elm
                  sudo bramble restore assign pi-oak=drop
                """)

        @Argument(
            help: .init("A node of the backup, and a node of this cluster, `wait` or `drop`.", valueName: "old=node"),
            transform: RestoreCommand.parseAssignment)
        var assignments: [(old: String, new: String)]

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let nodes = Dictionary(assignments.map { ($0.old, $0.new) }) { $1 }
            try options.execute(RestoreRequest(.assign, options: RestoreOptions(nodes: nodes)))
        }
    }
}

extension RestoreCommand: SecretPromptingCommand {
    /// A key with a typo is still a secret.
    static func secretProblem(in arguments: [String]) -> String? {
        guard arguments.contains(where: { $0.uppercased().contains("AGE-SECRET-KEY-1") }) else { return nil }
        return "an argument has a recovery key, so nothing was changed. `bramble restore --key-file` takes the "
            + "name of a file with the key, or - to paste it."
    }
}

extension SettingsOptions {
    func execute(_ request: RestoreRequest) throws {
        let reply = try daemon.send(request, timeout: RestoreCommand.timeout).reply
        if json { return Output.writeLine(try JSONCoding.string(reply)) }
        Output.writeMessage(TerminalText.escape(reply.message ?? ""))
    }
}
