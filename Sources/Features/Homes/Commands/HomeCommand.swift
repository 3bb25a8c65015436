internal import ArgumentParser
internal import ControlAPI
internal import Glibc
internal import OperatorTools
internal import Settings

struct HomeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "home",
        abstract: "Link this cluster with one in another place.",
        discussion: """
            A home is a cluster in one place. Linked homes have the same sites, apps and site settings, so the site \
            stays when a whole house is offline. Only one of two homes has to be reachable from the Internet.

            Exit status: 0 when it's done, 1 if it can't be, 2 if the daemon on this machine can't be reached.

            EXAMPLES
              sudo bramble home invite parents --address home.example.org
              sudo bramble home join CODE
              bramble home list
              bramble home remove parents
            """,
        subcommands: [Invite.self, Join.self, List.self, Remove.self, Rename.self, Address.self])

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the homes: reachable or not, since when, and their releases.",
            discussion: """
                EXAMPLES
                  bramble home list
                  bramble home list --json
                """)

        @OptionGroup var options: SettingsOptions

        func run() throws {
            let report = try options.send(HomeRequest(.list)).homes
            try options.print(report) { HomeTable(report: $0, terminal: .detect(descriptor: STDOUT_FILENO)).text }
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Remove a home, or withdraw its invitation.",
            discussion: """
                A removed home gets nothing new and can't change anything. It keeps what it has, and serves on alone. \
                To come back, it needs a new invitation. With this home's own name, this home leaves.

                EXAMPLES
                  bramble home remove parents
                """)

        @Argument(help: "The home's name. `bramble home list` shows it.", transform: Pasted.name)
        var name: String

        @OptionGroup var options: SettingsOptions

        func run() throws { try options.execute(HomeRequest(.remove, name: name)) }
    }

    struct Rename: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "rename",
            abstract: "Name this home, or rename another one.",
            usage: "bramble home rename [<old>] <new> [--json] [--config <file>] [--socket <path>]",
            discussion: """
                Visitors see the name in the header X-Served-From. The first home is called "home" until you name it.

                EXAMPLES
                  bramble home rename flat
                  bramble home rename parents cottage
                """)

        @Argument(help: "The new name, after the old one if it isn't this home's.", transform: Pasted.name)
        var names: [String]

        @OptionGroup var options: SettingsOptions

        func validate() throws {
            guard names.count <= 2 else { throw ValidationError("Write the new name, or the old and the new one.") }
        }

        func run() throws {
            var request = HomeRequest(.rename, name: names.dropLast().first)
            request.newName = names.last
            try options.execute(request)
        }
    }

    struct Address: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "address",
            abstract: "Change where other homes reach a home.",
            discussion: """
                If the link is down because an address has changed, run this in the home that dials.

                EXAMPLES
                  bramble home address --address new.example.org
                  bramble home address parents --address 203.0.113.7:8443
                  bramble home address parents --none
                """)

        @Argument(help: "The home's name. Default: this home.", transform: Pasted.name)
        var name: String?

        @Option(name: .long, help: "A name or an IP address, with :PORT unless that is 443. Up to four times.")
        var address: [String] = []

        @Flag(name: .customLong("none"), help: "The home has no address, and only dials out.")
        var hasNone = false

        @OptionGroup var options: SettingsOptions

        func validate() throws {
            guard address.isEmpty == hasNone else { throw ValidationError("Use either --address or --none.") }
        }

        func run() throws { try options.execute(HomeRequest(.setAddresses, name: name, addresses: address)) }
    }
}

extension SettingsOptions {
    private struct Result: Encodable {
        let ok = true
        let message: String?
        let homes: [HomeStatus]
    }

    func send(_ request: HomeRequest) throws -> HomeRequest.Output {
        try daemon.send(request, timeout: request.timeout)
    }

    /// Sends a request and prints its result.
    func execute(_ request: HomeRequest) throws {
        let reply = try send(request)
        guard json else { return Output.writeMessage(reply.message ?? "done") }
        Output.writeLine(try JSONCoding.string(Result(message: reply.message, homes: reply.homes.homes)))
    }
}
