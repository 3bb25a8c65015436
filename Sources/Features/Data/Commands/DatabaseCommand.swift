internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Settings

/// `bramble database`
struct DatabaseCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "database",
        abstract: "Look after the PostgreSQL databases of your apps.",
        discussion: """
            An app with database = "postgres" in its settings gets a database of its own. Up to three nodes keep a copy.

            EXAMPLES
              sudo bramble database engines bramble.engines
              bramble database list
              sudo bramble database shell mailroom
              sudo bramble database dump mailroom > mailroom.sql
            """,
        subcommands: [
            List.self, DatabaseShell.self, DatabaseDump.self, DatabaseImport.self, URL.self, Delete.self, Engines.self,
            Force.self, Kept.self, DatabaseUpgrade.self,
        ],
        defaultSubcommand: List.self)

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "Show the databases, their primary and their copies.",
            discussion: """
                Exit status: 0 if they take writes, 1 if not, 2 if the daemon can't be reached.

                EXAMPLES
                  bramble database list
                  bramble database list --json
                """)

        @OptionGroup var options: SettingsOptions

        func run() throws {
            guard let status = try options.daemon.client.requireStatus()[.data], !status.databases.isEmpty else {
                return try options.print(
                    DataStatus(), text: "No app has a database. Add database = \"postgres\" to one.\n", failure: nil)
            }
            let text = DataTable(status: status, terminal: .detect(descriptor: STDOUT_FILENO)).text
            try options.print(status, text: text, failure: status.problem.map { _ in "The databases take no writes." })
        }
    }

    struct URL: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "url", abstract: "Show the address, user and password of an app's database.",
            discussion: """
                The URL works in your network if you have set database.port, and otherwise only on the nodes.

                EXAMPLES
                  sudo bramble database url mailroom
                """)

        @OptionGroup var database: DatabaseOptions

        func run() throws {
            let login = try database.login()
            Output.writeLine(login.lan ?? login.variables["DATABASE_URL"] ?? "")
        }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete an app's database on all nodes.",
            discussion: """
                Nothing else deletes a database. If the app's settings still ask for one, it gets an empty one.

                EXAMPLES
                  sudo bramble database delete mailroom
                  sudo bramble database delete mailroom --yes
                """)

        @OptionGroup var database: DatabaseOptions

        @Flag(name: .shortAndLong, help: "Don't ask first. A script needs this.")
        var yes = false

        func run() throws {
            _ = try database.login()
            if !yes { try confirm("All data in the database of \(database.app) will be lost.", "Delete it?") }
            _ = try database.daemon.send(DeleteDatabase(app: database.app), timeout: DeleteDatabase.timeout)
            Output.writeMessage("The database of \(database.app) is deleted.")
        }
    }

    struct Engines: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "engines", abstract: "Give all nodes the programs that keep the databases and folders.",
            discussion: """
                The file has etcd, Patroni, PostgreSQL and btrfs-progs for one processor. It must be signed like an update. If the databases \
                run already, the nodes change to it one after the other.

                EXAMPLES
                  sudo bramble database engines bramble.engines
                  ssh root@pi-oak.local bramble database engines - < bramble.engines
                """)

        @Argument(
            help:
                "The .engines file of a release, its URL, or - for standard input. Default: the release in update.from."
        )
        var file: String?

        @OptionGroup var daemon: DaemonOptions

        func run() throws {
            let engines =
                if let file, !file.hasPrefix("https://"), !file.hasPrefix("http://") { try upload(file) } else {
                    try daemon.send(FetchEngines(url: file), timeout: FetchEngines.timeout)
                }
            Output.writeMessage(
                "The nodes have PostgreSQL \(engines.postgres), Patroni \(engines.patroni) and etcd \(engines.etcd) for \(engines.processor)."
            )
            if let major = (try? daemon.client.status())?[.data]?.major, major < engines.major {
                Output.writeMessage(
                    "The databases stay with PostgreSQL \(major) until you run `bramble database upgrade`.")
            }
        }

        private func upload(_ file: String) throws -> EngineVersions {
            let descriptor = try FileUpload.open(file)
            defer { close(descriptor) }
            do throws(PublishClient.Failure) {
                let reply = try FileUpload.send(descriptor, with: EngineUpload(), to: daemon) {
                    try JSONCoding.decode(EngineUpload.Reply.self, from: $0.utf8)
                }
                guard let engines = reply.engines else { throw .failed(TerminalText.escape(reply.error ?? "")) }
                return engines
            } catch {
                throw error.report()
            }
        }
    }

    struct Force: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "force",
            abstract: "Carry on with the databases and folders, although the other nodes with a copy are gone.",
            discussion: """
                One node becomes the primary with what it has. Changes that only the others had are lost. Those nodes must be \
                off: if one still runs, there are two databases. When one is back, it keeps its old data, and gets a new copy.

                EXAMPLES
                  sudo bramble database force
                  sudo bramble database force --yes
                """)

        @Flag(name: .shortAndLong, help: "Confirm that the other nodes are off. A script needs this.")
        var yes = false

        @Flag(name: .long, help: "Start with empty databases if no node that is on has a copy.")
        var empty = false

        @OptionGroup var daemon: DaemonOptions

        func run() throws {
            if !yes {
                try confirm(
                    "Changes that only the other Pis had will be lost. If one of them still runs, the data will exist twice."
                        + (empty ? " If no Pi that is on has a copy, the databases start empty." : ""),
                    "Are they off?")
            }
            let name = try daemon.send(ForceDatabases(empty: empty), timeout: .seconds(30))
            Output.writeMessage(
                "\(TerminalText.escape(name)) carries on. `bramble database list` shows when it is the primary."
            )
        }
    }

    struct Kept: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "kept", abstract: "Download or delete the earlier databases that the nodes keep.",
            discussion: """
                A node keeps its data after a major upgrade, and when another one is forced to carry on without it. The \
                download is a tar of PostgreSQL's data directory, which a PostgreSQL of that major version can open.

                EXAMPLES
                  sudo bramble database kept pi-oak > kept.tar
                  sudo bramble database kept --delete
                """)

        @Argument(help: "The name or ID of the node whose data goes to standard output.")
        var node: String?

        @Flag(name: .long, help: "Delete them on all nodes. After an upgrade, that ends the way back.")
        var delete = false

        @Flag(name: .shortAndLong, help: "Don't ask first. A script needs this.")
        var yes = false

        @OptionGroup var daemon: DaemonOptions

        func validate() throws {
            guard delete == (node == nil) else { throw ValidationError("Write a node's name, or --delete.") }
        }

        func run() throws {
            if let node { return try DataDownload(download: .databases(node: node)).print(from: daemon) }
            if !yes { try confirm("The earlier databases on all Pis will be lost.", "Delete them?") }
            let reply = try daemon.send(DeleteKeptDatabases(), timeout: DeleteKeptDatabases.timeout)
            Output.writeMessage("\(reply.message ?? "Done").")
        }
    }

    /// Unlike most questions, these must not count as answered in a script.
    static func confirm(_ warning: String, _ question: String) throws {
        guard ConfirmationPrompt.isInteractive else {
            throw Output.report(ValidationError("\(warning) To go on, add --yes."))
        }
        try ConfirmationPrompt.require(warning, question)
    }
}
