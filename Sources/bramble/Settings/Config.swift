import ArgumentParser
import ControlAPI
import Glibc
import OperatorTools
import Settings

struct Config: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "config",
        abstract: "Show and change the settings of all nodes.",
        discussion: """
            Settings belong to the cluster, so you change them once, on any node. A change is checked on all nodes \
            first, and is undone if it leaves the cluster worse off. The command returns when all running nodes have \
            it, and names those that are off. Settings that describe one machine stay in its bramble.toml.

            Exit status: 0 when it's done, 1 if it's refused or undone, 2 if the daemon on this machine can't be \
            reached, 64 if the command line has a mistake.

            EXAMPLES
              bramble config
              bramble config set https.redirect true
              bramble config edit
              bramble config undo
            """,
        subcommands: [
            Show.self, Get.self, SetValue.self, Unset.self, Edit.self, Apply.self, History.self, Difference.self,
            Undo.self, Keep.self, Confirm.self,
        ], defaultSubcommand: Show.self)

    /// The subcommands as people type them.
    static var subcommandNames: [String] { configuration.subcommands.compactMap { $0.configuration.commandName } }

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show",
            abstract: "Print the settings in force as TOML, and where each came from.",
            discussion: """
                Secrets are left out. At the end, it names the lines of this node's bramble.toml that are out of \
                date. `bramble config apply` accepts the output.

                EXAMPLES
                  bramble config show
                  bramble config show --all
                  bramble config show > settings.toml
                """)

        @Flag(name: .long, help: "Also list the settings that have their defaults.")
        var all = false

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let listing = try options.fetch(\.settings, .show(includingDefaults: all, includingNodeSettings: true))
            try options.print(listing, as: SettingsText.listing)
        }
    }

    struct Get: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "get",
            abstract: "Print the value of one setting.",
            discussion: """
                Text has no quotes, so scripts can use it. Secrets are never printed.

                EXAMPLES
                  bramble config get http.port
                  bramble config get app.guestbook
                  bramble config get https.names --json
                """)

        @Argument(help: "The setting, such as https.redirect.")
        var path: String

        @OptionGroup var options: SettingsOptions

        func run() throws {
            try options.print(try options.fetch(\.setting, .get(path: path))) {
                (isatty(STDOUT_FILENO) == 1 ? TerminalText.escapeLines($0.text) : $0.text) + "\n"
            }
        }
    }

    struct History: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "history",
            abstract: "List the latest changes of the settings, newest first.",
            discussion: """
                It also has the changes that were undone automatically, and the settings that a node had before it \
                joined. Changes that were made at the same time can share a number, and then have a suffix: 12-a3f1.

                EXAMPLES
                  bramble config history
                """)

        @OptionGroup var options: SettingsOptions

        func run() throws { try options.print(try options.fetch(\.history, .history), as: SettingsText.history) }
    }

    struct Difference: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "diff", abstract: "Show what a change did, or what a file would change.",
            discussion: """
                With two changes, it shows how the settings after the second differ from those after the first. \
                `bramble config history` lists the numbers.

                EXAMPLES
                  bramble config diff
                  bramble config diff 12
                  bramble config diff 9 12
                  bramble config diff settings.toml
                """)

        @Argument(
            help: .init("A change, or a file; - for standard input. Default: the latest change.", valueName: "change"))
        var first: String?

        @Argument(help: .init("A second change to compare with.", valueName: "other"))
        var second: String?

        @OptionGroup var options: SettingsOptions

        func run() throws {
            var request = SettingsRequest.diff(change: first, until: second)
            if let first, second == nil, !SettingsArguments.isChangeID(first) { request = .dryRun(try .read(first)) }
            try options.print(try options.fetch(\.change, request), as: SettingsText.difference)
        }
    }
}
