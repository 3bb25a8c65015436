import Alerting
import ArgumentParser
import ControlAPI
import Glibc
import OperatorTools
import Settings

/// The subcommands that change the settings without an editor.
extension Config {
    struct SetValue: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Change one setting on all nodes.",
            discussion: """
                Write the value as in bramble.toml. Text needs no quotes, and a list of one element needs no \
                brackets. Give a secret on standard input, so that it stays out of your shell's history.

                EXAMPLES
                  bramble config set https.redirect true
                  bramble config set floating.addresses 192.168.1.250 --undo-after 60s
                  bramble config set app.guestbook '{ path = "/guestbook", port = 8000 }'
                  bramble config set app.guestbook.env.DATABASE_URL - < url.txt
                """)

        @Argument(help: "The setting, such as https.redirect.")
        var path: String

        @Argument(help: "The value, at most 32 KB; - reads it from standard input.")
        var value: String

        @OptionGroup var safety: UndoAfterOption
        @OptionGroup var options: SettingsOptions

        func run() throws {
            let text = try Output.reportingErrors { value == "-" ? try Self.readValue() : value }
            try options.change(safety.applied(to: .set(path: path, value: text)))
        }

        /// Prompts on the terminal, or reads piped input without its last newline.
        private static func readValue() throws(FileEditError) -> String {
            guard isatty(STDIN_FILENO) == 1 else {
                let text = try InputFile.readText("-")
                return text.last?.isNewline == true ? String(text.dropLast()) : text
            }
            let text = try PassphrasePrompt.readConfirmed(
                "Value: ", mismatchMessage: "the two values are different. Nothing was changed.",
                noTerminalMessage: "there is no terminal to ask for the value. Write it to this command instead.")
            guard !text.isEmpty else { throw FileEditError("the value is empty. Nothing was changed.") }
            return text
        }
    }

    struct Unset: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "unset",
            abstract: "Put a setting back to its default, or remove an entry, on all nodes.",
            discussion: """
                EXAMPLES
                  bramble config unset https.redirect
                  bramble config unset app.guestbook
                  bramble config unset protect./private.users.ann
                """)

        @Argument(help: "The setting, or an app, a site, a service, a private path or one of its users.")
        var path: String

        @OptionGroup var safety: UndoAfterOption
        @OptionGroup var options: SettingsOptions

        func run() throws { try options.change(safety.applied(to: .unset(path: path))) }
    }

    struct Apply: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "apply",
            abstract: "Make the settings of all nodes those in a file.",
            discussion: """
                A setting that it lacks goes back to its default, and a private path that it lacks becomes public. Secrets \
                that it doesn't show are kept. Settings that belong to one node are ignored.

                EXAMPLES
                  bramble config apply settings.toml --dry-run
                  git show main:settings.toml | bramble config apply -
                """)

        @Argument(help: "The file, at most 1 MiB; - for standard input.")
        var file: String

        @Flag(name: .long, help: "Only print what would change.")
        var dryRun = false

        @OptionGroup var safety: UndoAfterOption
        @OptionGroup var options: SettingsOptions

        func run() throws {
            let document = try SettingsRequest.Document.read(file)
            guard dryRun else { return try options.change(safety.applied(to: .apply(document, original: nil))) }
            try options.print(try options.fetch(\.change, .dryRun(document)), as: SettingsText.difference)
        }
    }

    struct Undo: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "undo",
            abstract: "Bring back the values before a change, on all nodes.",
            discussion: """
                This is a new change, so a second undo takes it back. If the change is that a node joined, all nodes \
                get the values that this node had before.

                EXAMPLES
                  bramble config undo
                  bramble config undo 12
                """)

        @Argument(help: "The change, as `bramble config history` lists it. Default: the latest one by a person.")
        var change: String?

        @OptionGroup var safety: UndoAfterOption
        @OptionGroup var options: SettingsOptions

        func run() throws { try options.change(safety.applied(to: .undo(change: change))) }
    }

    struct Keep: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "keep",
            abstract: "Keep a change that would otherwise be undone.",
            discussion: """
                That is a change with --undo-after, or one in the dashboard that could lock you out. Run this on any node.

                EXAMPLES
                  bramble config keep
                  bramble config keep 12
                """)

        @Argument(help: "The change, as `bramble config history` lists it. Default: the latest one that waits.")
        var change: String?

        @OptionGroup var options: SettingsOptions

        func run() throws { try options.change(.keep(change: change)) }
    }

    struct Confirm: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "confirm",
            abstract: "Confirm that private pages or the fixed address are to go.",
            discussion: """
                If you remove them from bramble.toml, they stay in force at first, because a file that was cut off \
                looks the same. Run this on the node with that file. It also lets a node serve again that lacks \
                private pages and can't get them. `bramble status` says when something waits.

                EXAMPLES
                  bramble config confirm
                """)

        @Flag(name: .long, help: "Don't ask first on a node that doesn't know which pages are private.")
        var yes = false

        @OptionGroup var options: SettingsOptions

        private static let warning =
            "This node doesn't know which pages were private. All pages of the live sites become public at once, "
            + "unless its bramble.toml protects them. `bramble status` says how to get the settings back instead."

        func run() throws {
            if !yes, !options.json, ConfirmationPrompt.isInteractive,
                try options.daemon.client.requireStatus().core.ownCondition(.settingsDamaged) != nil,
                !ConfirmationPrompt.confirm(Self.warning, "Make them public?")
            {
                Output.writeDiagnostic("Nothing was changed.")
                throw ExitCode(1)
            }
            try options.change(.confirm)
        }
    }
}
