internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Settings

struct SourceCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "source",
        abstract: "Follow a git repository or a bucket, and publish each change.",
        discussion: """
            One node polls and builds for the whole cluster. A failed build leaves the site as it is, and a rollback \
            stays until the next commit.

            EXAMPLES
              sudo bramble source add https://github.com/you/blog --build hugo --folder public
              bramble source list
              bramble source log main-site
              bramble source deploy main-site
              sudo bramble source remove main-site
            """,
        subcommands: [
            SourceAdd.self, List.self, Deploy.self, Log.self, DeployKey.self, Trust.self, SourceWebhook.self,
            SourceHugo.self, Remove.self,
        ], defaultSubcommand: List.self)

    /// Sends a request, and returns its result.
    static func send<Request: SourceOperation>(_ request: Request, _ options: SettingsOptions) throws -> Request.Output
    {
        try options.daemon.send(request, timeout: .seconds(60))
    }

    /// Returns the name of the source that `text` names, or of the only one. A site's host names its source, too.
    static func resolve(_ text: String?, _ options: SettingsOptions) throws -> String {
        let sources = try options.daemon.client.requireStatus()[.sources] ?? []
        let (name, host) = (text.map(Pasted.name), text.map(Pasted.host))
        var matches = sources.filter { text == nil || $0.name == text || $0.site == host }
        if matches.isEmpty { matches = sources.filter { $0.name == name } }
        if matches.count == 1 { return matches[0].name }
        let names = sources.map(\.name)
        throw Output.report(
            ValidationError(
                matches.isEmpty
                    ? "\(Refusal.unknownSource(among: names))."
                    : "write the name of a source: \(TerminalText.escape(HumanFormat.list(names, "or")))."))
    }

    /// Returns an address as it is, and else the name of a source.
    private static func resolveAddress(_ text: String?, _ options: SettingsOptions) throws -> String {
        if let text, text.contains(":") { return text }
        return try resolve(text, options)
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the sources, with their latest commits and previews.",
            discussion: """
                EXAMPLES
                  bramble source list
                  bramble source list --json
                """)

        @OptionGroup var options: SettingsOptions

        func run() throws {
            try options.print(try options.daemon.client.requireStatus()[.sources] ?? []) {
                SourceTable(sources: $0, terminal: .detect(descriptor: STDOUT_FILENO)).text
            }
        }
    }

    struct Deploy: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "deploy",
            abstract: "Build and publish the latest commit now, even after a rollback or a failed build.",
            discussion: """
                Exit status: 0 if it is published, 1 if not, 2 if the daemon can't be reached, 3 if it takes longer than \
                --timeout (the nodes carry on).

                EXAMPLES
                  bramble source deploy
                  bramble source deploy blog.example.org --no-wait
                """)

        @Argument(help: "The source's name, or its site. Default: the only source.")
        var name: String?

        @Flag(name: .long, help: "Publish the site even if it looks incomplete.")
        var force = false

        @OptionGroup var monitor: DeploymentMonitor

        @OptionGroup var options: SettingsOptions

        func run() throws {
            var request = DeploySource(name: try SourceCommand.resolve(name, options))
            request.force = force ? true : nil
            let reply = try SourceCommand.send(request, options).source
            guard !monitor.noWait else {
                return try options.print(reply) { _ in "It has started. `bramble source list` shows the result.\n" }
            }
            try monitor.wait(for: request.name, request: reply.request, options) { $0 }
        }
    }

    struct Log: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "log",
            abstract: "Show the end of the last build's output, whichever node has built it.",
            discussion: """
                EXAMPLES
                  bramble source log
                  bramble source log main-site --preview
                """)

        @Argument(help: "The source's name, or its site. Default: the only source.")
        var name: String?

        @Flag(name: .long, help: "Show the log of the last preview that failed.")
        var preview = false

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let name = try SourceCommand.resolve(name, options)
            let reply =
                try preview
                ? SourceCommand.send(GetPreviewLog(name: name), options)
                : SourceCommand.send(GetBuildLog(name: name), options)
            try options.print(reply) { $0.log ?? "" }
        }
    }

    struct DeployKey: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "key",
            abstract: "Show the public deploy key of a private repository, and make one if there is none.",
            discussion: """
                Add it to the repository's deploy keys, without write access. The private half stays on the nodes.

                EXAMPLES
                  sudo bramble source key main-site
                  sudo bramble source key git@github.com:you/theme.git
                """)

        @Argument(help: "The source's name, or the SSH address of a submodule. Default: the only source.")
        var name: String?

        @Flag(name: .long, help: "Replace the key. The old one is deleted.")
        var new = false

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let name = try SourceCommand.resolveAddress(name, options)
            let reply =
                try new
                ? SourceCommand.send(ReplaceDeployKey(name: name), options)
                : SourceCommand.send(GetDeployKey(name: name), options)
            try options.print(reply) { ($0.key ?? "") + "\n" }
        }
    }

    struct Trust: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "trust",
            abstract: "Accept the new SSH host key of a repository's server.",
            discussion: """
                Use it only if you know why the server has another key.

                EXAMPLES
                  sudo bramble source trust main-site
                """)

        @Argument(help: "The source's name, or the SSH address of a submodule. Default: the only source.")
        var name: String?

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let request = TrustHostKey(name: try SourceCommand.resolveAddress(name, options))
            try options.print(try SourceCommand.send(request, options).source) { _ in
                "The server's key is forgotten. Bramble trusts the one that it shows next.\n"
            }
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Stop following a source. Its published releases stay.",
            discussion: """
                EXAMPLES
                  sudo bramble source remove main-site
                """)

        @Argument(help: "The source's name, or its site.")
        var name: String

        @OptionGroup var options: SettingsOptions

        func run() throws {
            try options.change(.unset(path: "source.\(try SourceCommand.resolve(name, options))"))
            if !options.json { Output.writeMessage("Its published releases stay.") }
        }
    }
}

extension SourceCommand: SecretPromptingCommand {
    /// `--token` takes no value, and some hosts' tokens are short.
    static func secretAdvice(for arguments: [String]) -> String? {
        guard arguments.contains(where: { $0.hasPrefix("--token") }) else { return nil }
        return "A token or a secret doesn't go on the command line: `bramble source add` asks for it, with --token or "
            + "--key-id. See `bramble source add --help`."
    }
}
