internal import ArgumentParser
internal import Glibc
internal import OperatorTools

struct Update: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "update",
        abstract: "Update the system on all cards, or go back to the previous one.",
        discussion: """
            Run it on any node. `bramble help update install` explains an update, and lists its options.

            EXAMPLES
              ssh root@pi-oak.local bramble update - < bramble.raucb
              sudo bramble update https://example.org/bramble.raucb
              sudo bramble update status
              sudo bramble update rollback
            """,
        subcommands: [UpdateInstall.self, Status.self, Continue.self, Cancel.self, Rollback.self],
        defaultSubcommand: UpdateInstall.self)

    /// Long enough for a node whose card is busy with an installation.
    static let timeout = Duration.seconds(60)

    static let exitStatusHelp = """
        Exit status: 0 when it is done, 1 if it is refused, has failed or was cancelled, 2 if the daemon on this \
        machine can't be reached, 3 if it would take the site down and waits for `bramble update continue`.
        """

    /// Sends a request, and returns the status after it.
    static func send(_ request: some UpdateOperation, _ options: SettingsOptions) throws -> UpdateStatus {
        try options.daemon.send(request, timeout: timeout)
    }

    /// Prints a status as a table or as JSON.
    static func show(_ status: UpdateStatus, _ options: SettingsOptions) throws {
        try options.print(status) { UpdateText.report($0, terminal: .detect(descriptor: STDOUT_FILENO)) }
    }

    /// The options of the commands that start a rollout.
    struct RolloutOptions: ParsableArguments {
        @Flag(name: .shortAndLong, help: "Don't ask before the last healthy node restarts, which takes the site down.")
        var yes = false

        @Flag(name: .long, help: "Only start it, and don't wait until it has ended.")
        var noWait = false

        @OptionGroup var options: SettingsOptions

        /// Fails with advice if no node has slots.
        func requireSlots() throws {
            guard try send(GetUpdateStatus(), options).nodes.allSatisfy({ $0.phase == .unsupported }) else {
                return
            }
            let text = "no node has two system slots, so nothing was changed. " + UpdateText.withoutSlots
            throw Output.report(ValidationError(text))
        }

        /// Sends the request, and follows the rollout unless `--no-wait` is given.
        func start(_ request: some RolloutOperation) throws {
            var request = request
            request.allowsDowntime = yes
            let status = try send(request, options)
            if noWait, [.downloading, .running].contains(status.state) { return try show(status, options) }
            if !options.json, status.state.isActive {
                Output.writeMessage(
                    "This command ends when this Pi restarts, but the nodes go on. "
                        + "`sudo bramble update status` shows how far they are.")
            }
            try UpdateMonitor(options: options).follow(from: status)
        }
    }

    struct Status: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "status",
            abstract: "Show each node's system, the progress of an update, and the blocked versions.",
            discussion: """
                It exits with 0 if the daemon answers. With --wait, it exits as `bramble update` does.

                EXAMPLES
                  sudo bramble update status
                  sudo bramble update status --wait --json
                """)

        @Flag(name: .long, help: "Follow the running update until it has ended.")
        var wait = false

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let early = wait ? UpdateMonitor(options: options).awaitStatus(timeout: .seconds(15)) : nil
            let status = try early ?? send(GetUpdateStatus(), options)
            if wait { try UpdateMonitor(options: options).follow(from: status) } else { try show(status, options) }
        }
    }

    struct Continue: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "continue",
            abstract: "Let an update restart the last healthy node.",
            discussion: """
                An update waits for this if no other node could serve the site. The site is down until the node is \
                back. This command ends at once.

                EXAMPLES
                  sudo bramble update continue
                  sudo bramble update continue && sudo bramble update status --wait
                """)

        @OptionGroup var options: SettingsOptions

        func run() throws { try show(try send(ContinueUpdate(), options), options) }
    }

    struct Cancel: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "cancel",
            abstract: "Stop the running update.",
            discussion: """
                Nodes that are done keep the new system, and the others keep the old one. One that is on trial goes \
                back. The version isn't blocked. After an update has failed, this command ends the warning about it.

                EXAMPLES
                  sudo bramble update cancel
                """)

        @OptionGroup var options: SettingsOptions

        func run() throws { try show(try send(CancelUpdate(), options), options) }
    }

    struct Rollback: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rollback",
            abstract: "Go back to the system from before the last update.",
            discussion: """
                One node after the other restarts into its other slot. The version that they leave is blocked. Your \
                sites and settings stay as they are: `bramble rollback` is the command for a site.

                \(exitStatusHelp)

                EXAMPLES
                  sudo bramble update rollback
                  sudo bramble update rollback --yes --json
                """)

        @Flag(name: .long, help: "Do it even if the earlier system may show closed pages to everybody.")
        var force = false

        @OptionGroup var rollout: RolloutOptions

        func run() throws {
            try rollout.requireSlots()
            try rollout.start(RollBackUpdate(force: force))
        }
    }
}
