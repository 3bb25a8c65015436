internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Settings

/// `bramble folder`
struct FolderCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "folder",
        abstract: "Look after the folders that follow your apps.",
        discussion: """
            An app with data = "follow" in its settings runs on one node, and its state folder moves with it. Up to three \
            nodes keep snapshots.

            EXAMPLES
              bramble folder list wiki
              sudo bramble folder restore wiki 3fa81c07
              sudo bramble folder download wiki > wiki.tar
            """,
        subcommands: [List.self, Choose.self, Restore.self, Download.self, Delete.self],
        defaultSubcommand: List.self)

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Show the folders, their copies and their versions.",
            discussion: """
                Exit status: 0 if the apps have their folders, 1 if not, 2 if the daemon can't be reached.

                EXAMPLES
                  bramble folder list
                  bramble folder list wiki --json
                """)

        @Argument(help: "An app's name. Default: all.")
        var app: String?

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let all = try options.daemon.client.requireStatus()[.data]?.folders ?? []
            let folders = all.filter { app == nil || $0.app == app }
            let none =
                "No folder follows \(app.map { TerminalText.escape($0) } ?? "an app"). That takes data = \"follow\" in an app's settings."
            let text = FolderTable(folders: folders, terminal: .detect(descriptor: STDOUT_FILENO)).text
            let failure =
                folders.isEmpty
                ? app.map { _ in none } : folders.contains { $0.problem != nil } ? "An app lacks its folder." : nil
            try options.print(["folders": folders], text: folders.isEmpty ? none + "\n" : text, failure: failure)
        }
    }

    struct Choose: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "choose", abstract: "Say which node's folder an app goes on with.",
            discussion: """
                Bramble asks for this when an app has had a folder on each node, or when no node that is on has a recent \
                copy. The folders of the other nodes are kept.

                EXAMPLES
                  sudo bramble folder choose wiki pi-oak
                """)

        @Argument(help: "The app's name.")
        var app: String

        @Argument(help: "The node's name or ID.")
        var node: String

        @OptionGroup var daemon: DaemonOptions

        func run() throws { try report(daemon.send(ChooseFolder(app: app, node: node), timeout: .seconds(30))) }
    }

    struct Restore: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "restore", abstract: "Have an app go back to a version of its folder.",
            discussion: """
                The app restarts. What it had before is kept as another version.

                EXAMPLES
                  sudo bramble folder restore wiki 3fa81c07
                """)

        @Argument(help: "The app's name.")
        var app: String

        @Argument(help: "A version, as `bramble folder list APP` shows it.")
        var version: String

        @OptionGroup var daemon: DaemonOptions

        func run() throws {
            try report(daemon.send(RestoreFolder(app: app, id: version), timeout: RestoreFolder.timeout))
        }
    }

    struct Download: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "download", abstract: "Write a folder as a tar to standard output.",
            discussion: """
                The tar is from one moment, and the app isn't paused for it.

                EXAMPLES
                  sudo bramble folder download wiki > wiki.tar
                  sudo bramble folder download wiki 3fa81c07 | tar x -C unpacked
                """)

        @Argument(help: "The app's name.")
        var app: String

        @Argument(help: "A version, as `bramble folder list APP` shows it. Default: what the app has now.")
        var version: String?

        @OptionGroup var daemon: DaemonOptions

        func run() throws { try DataDownload(download: .folder(app: app, version: version)).print(from: daemon) }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a version that is kept, or a folder that no app uses.",
            discussion: """
                EXAMPLES
                  sudo bramble folder delete wiki 3fa81c07
                  sudo bramble folder delete wiki --yes
                """)

        @Argument(help: "The app's name.")
        var app: String

        @Argument(help: "A version that is kept. Default: the whole folder, with all its snapshots, on all nodes.")
        var version: String?

        @Flag(name: .shortAndLong, help: "Don't ask first. A script needs this.")
        var yes = false

        @OptionGroup var daemon: DaemonOptions

        func run() throws {
            let subject = version.map { "Version \($0) of" } ?? "All data in"
            if !yes {
                try DatabaseCommand.confirm(
                    TerminalText.escape("\(subject) the folder of \(app) will be lost."), "Delete it?")
            }
            try report(daemon.send(DeleteFolder(app: app, id: version), timeout: DeleteFolder.timeout))
        }
    }

    private static func report(_ reply: ControlReply) { Output.writeMessage("\(reply.message ?? "Done").") }
}

extension DataDownload {
    /// Has the daemon write the tar to standard output.
    func print(from daemon: DaemonOptions) throws {
        guard isatty(STDOUT_FILENO) != 1 else {
            throw Output.report(ValidationError("A tar can't go to a terminal. Add `> FILE`, and use ssh without -t."))
        }
        do throws(PublishClient.Failure) {
            let reply = try FileUpload.send(STDOUT_FILENO, with: self, to: daemon) {
                try JSONCoding.decode(ControlReply.self, from: $0.utf8)
            }
            guard reply.ok else { throw .failed(TerminalText.escape(reply.error ?? "")) }
        } catch {
            throw error.report()
        }
    }
}
