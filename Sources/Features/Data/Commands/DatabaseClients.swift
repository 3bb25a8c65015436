internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import OperatorTools
internal import Settings

/// Names an app's database, and runs PostgreSQL's clients on it.
struct DatabaseOptions: ParsableArguments {
    @Argument(help: "The app's name in the settings.", transform: Pasted.name)
    var app: String

    @OptionGroup var daemon: DaemonOptions

    private static let client = "/usr/lib/bramble/data/client"

    func login() throws -> GetDatabaseLogin.Output {
        let login = try daemon.send(GetDatabaseLogin(app: app), timeout: GetDatabaseLogin.timeout)
        if let home = login.otherHome {
            Output.writeDiagnostic(
                "The app \(app) runs in the home \(TerminalText.escape(home)), with the database there. "
                    + "This is the one that it has left here.")
        }
        return login
    }

    /// Replaces this process with a client, which is logged in as the app.
    func execute(_ command: [String]) throws {
        let terminal = getenv("TERM").map { ["TERM=\(String(cString: $0))"] } ?? []
        let variables = try login().variables.map { "\($0)=\($1)" } + terminal + ["PATH=/usr/sbin:/usr/bin"]
        execve(Self.client, ([Self.client] + command).map { strdup($0) } + [nil], variables.map { strdup($0) } + [nil])
        let code = errno
        throw Output.report(SystemError(operation: "run \(Self.client)", code: code))
    }
}

struct DatabaseShell: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "shell", abstract: "Open psql on an app's database.",
        discussion: """
            It runs as the app's user in the database, and can't read the node's files. Statements can also come from \
            standard input.

            EXAMPLES
              sudo bramble database shell mailroom
              sudo bramble database shell mailroom --command "select count(*) from letters"
            """)

    @OptionGroup var database: DatabaseOptions

    @Option(name: .shortAndLong, help: .init("Run this, print its rows without headings, and end.", valueName: "sql"))
    var command: String?

    func run() throws {
        try database.execute(["psql"] + (command.map { ["--no-align", "--tuples-only", "--command=\($0)"] } ?? []))
    }
}

struct DatabaseDump: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "dump", abstract: "Write an app's database to standard output, as SQL.",
        discussion: """
            The dump is from one moment, and the app keeps running. It names no users, so any PostgreSQL can read it.

            EXAMPLES
              sudo bramble database dump mailroom > mailroom.sql
            """)

    @OptionGroup var database: DatabaseOptions

    func run() throws { try database.execute(["pg_dump", "--no-owner", "--no-privileges", "--clean", "--if-exists"]) }
}

struct DatabaseImport: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "import", abstract: "Read a dump into an app's database.",
        discussion: """
            The dump is SQL, or in pg_dump's custom format. Make SQL with --no-owner and --no-privileges. A dump from \
            `bramble database dump` replaces the tables that it has. If anything fails, nothing is changed.

            EXAMPLES
              sudo bramble database import mailroom mailroom.sql
              ssh root@pi-oak.local bramble database import mailroom - < mailroom.sql
            """)

    @OptionGroup var database: DatabaseOptions

    @Argument(help: "The dump, or - for standard input.")
    var file: String

    func run() throws {
        let descriptor = try FileUpload.open(file)
        guard dup2(descriptor, STDIN_FILENO) >= 0 else {
            throw Output.report(SystemError(operation: "read the dump", code: errno))
        }
        try database.execute(["import"])
    }
}
