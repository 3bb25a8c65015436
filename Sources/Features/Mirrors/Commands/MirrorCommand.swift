internal import ArgumentParser
internal import BackupRestore
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Settings

struct MirrorCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "mirror",
        abstract: "Keep a copy of a site in an S3 bucket.",
        discussion: """
            One node sends each new release there, without its private pages. It deletes only what it has written.

            EXAMPLES
              sudo bramble mirror add spare --bucket my-site --key-id AKIAEXAMPLE
              bramble mirror list
              bramble mirror sync
              sudo bramble mirror remove spare
            """,
        subcommands: [Add.self, List.self, Sync.self, Remove.self], defaultSubcommand: List.self)

    /// Validates a name, and returns the path of its setting. The error omits the name, which may be a misplaced secret.
    static func path(for name: String) throws -> String {
        guard MirrorSettings.isValidName(name) else {
            throw ValidationError("Write a name, such as spare: small letters, digits and hyphens.")
        }
        return "mirror.\(name)"
    }

    /// Waits for a sync and prints the result. Throws exit code 1 if a bucket lacks the current release.
    static func wait(for name: String?, startsSync: Bool, _ options: SettingsOptions) throws {
        func send<Request: MirrorOperation>(_ request: Request) throws -> [MirrorStatus] {
            try options.daemon.send(request, timeout: Request.timeout)
        }
        var mirrors = try startsSync ? send(SyncMirrors(name: name)) : send(AwaitMirrors(name: name))
        let progress = ProgressLine()
        while let busy = mirrors.first(where: { $0.state == .syncing }) {
            progress.show("\(TerminalText.escape(busy.name)) \(MirrorTable.state(of: busy))")
            mirrors = try send(AwaitMirrors(name: name))
        }
        progress.clear()
        try options.print(["mirrors": mirrors], text: text(of: mirrors), failure: MirrorTable.failure(in: mirrors))
    }

    private static func text(of mirrors: [MirrorStatus]) -> String {
        MirrorTable(mirrors: mirrors, terminal: .detect(descriptor: STDOUT_FILENO)).text
    }

    struct Add: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add",
            abstract: "Copy a site to a bucket, or replace a mirror's settings. Then wait for the first sync.",
            discussion: """
                This asks for the secret of the access key, or reads it from standard input. Objects that have the \
                name of a file of the site are overwritten.

                Exit status: 0 if the bucket has the site, 1 if not (the settings stay), 2 if the daemon can't be reached.

                EXAMPLES
                  sudo bramble mirror add spare --bucket my-site --key-id AKIAEXAMPLE
                  sudo bramble mirror add blog --site blog.example.org --bucket my-site --prefix blog \\
                    --endpoint https://s3.example.org --key-id GK31c2 < secret.txt
                """)

        @Argument(help: "What you call it, such as spare.", transform: Pasted.name)
        var name: String

        @Option(name: .long, help: .init("The name of the bucket, which must exist.", valueName: "name"))
        var bucket: String

        @Option(name: .long, help: .init("The ID of the access key.", valueName: "id"))
        var keyId: String

        @Option(name: .long, help: .init("The provider's URL for S3. Default: AWS.", valueName: "url"))
        var endpoint: String?

        @Option(name: .long, help: "The region. Default: what the provider says.")
        var region: String?

        @Option(name: .long, help: .init("A folder in the bucket. Default: the whole bucket.", valueName: "folder"))
        var prefix: String?

        @Option(name: .long, help: .init("The site of this host. Default: the main site.", valueName: "host"))
        var site: String?

        @Flag(name: .long, help: "Don't wait for the sync.")
        var noWait = false

        @OptionGroup var options: SettingsOptions

        func validate() throws { _ = try MirrorCommand.path(for: name) }

        func run() throws {
            let secret = try PassphrasePrompt.readSecret("secret", prompt: "Paste the secret of the access key: ")
            let fields = [
                "bucket": bucket, "key_id": keyId, "secret": secret, "endpoint": endpoint, "region": region,
                "prefix": prefix, "site": site,
            ]
            let value = TOMLNode.table(fields.compactMapValues { $0.map(TOMLNode.string) }).line
            let request = SettingsRequest.set(path: try MirrorCommand.path(for: name), value: value)
            if noWait { return try options.change(request) }
            let change = try options.fetch(\.change, request)
            if !options.json { Output.write(SettingsText.change(change)) }
            // A change of the settings starts a sync.
            try MirrorCommand.wait(for: name, startsSync: change.differences.isEmpty, options)
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the mirrors, why one fails, and which rules its bucket can't follow.",
            discussion: """
                EXAMPLES
                  bramble mirror list
                  bramble mirror list --json
                """)

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let status = try options.daemon.client.requireStatus()
            try options.print(status[.mirrors] ?? []) { mirrors in
                guard mirrors.isEmpty, status.heldAfterRestore.contains(MirrorSettings.heldName)
                else { return MirrorCommand.text(of: mirrors) }
                return "The mirrors wait after a restore. `sudo bramble restore status` says what to do.\n"
            }
        }
    }

    struct Sync: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "sync",
            abstract: "Compare the bucket with the release now, repair it, and wait until that is done.",
            discussion: """
                Exit status: 0 if every bucket has the current release, 1 if not, 2 if the daemon can't be reached.

                EXAMPLES
                  bramble mirror sync
                  bramble mirror sync spare --json
                """)

        @Argument(help: "The name of one mirror. Default: all.", transform: Pasted.name)
        var name: String?

        @OptionGroup var options: SettingsOptions

        func validate() throws { _ = try name.map(MirrorCommand.path) }

        func run() throws { try MirrorCommand.wait(for: name, startsSync: true, options) }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Stop updating a bucket. It keeps its objects, also of pages that become private later.",
            discussion: """
                EXAMPLES
                  sudo bramble mirror remove spare
                """)

        @Argument(help: "The name of a mirror.", transform: Pasted.name)
        var name: String

        @OptionGroup var options: SettingsOptions

        func validate() throws { _ = try MirrorCommand.path(for: name) }

        func run() throws {
            let change = try options.fetch(\.change, .unset(path: try MirrorCommand.path(for: name)))
            let note = "The copy stays in the bucket, also of pages that become private later. Delete it there.\n"
            try options.print(change) { SettingsText.change($0) + ($0.differences.isEmpty ? "" : note) }
        }
    }
}

extension MirrorCommand: SecretPromptingCommand {
    static func secretAdvice(for arguments: [String]) -> String? {
        "A secret doesn't go on the command line: `bramble mirror add NAME` asks for it. See `bramble mirror --help`."
    }
}
