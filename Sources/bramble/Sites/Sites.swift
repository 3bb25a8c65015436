import ArgumentParser
import ControlAPI
import Glibc
import OperatorTools
import Wire

struct Sites: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "sites",
        abstract: "List the hosts that have a site of their own, or remove such a site.",
        discussion: """
            The cluster has one main site, which answers at every address. With `bramble publish --site`, a host gets a site of \
            its own.

            EXAMPLES
              bramble sites
              bramble sites remove blog.example.org
            """,
        subcommands: [List.self, Remove.self], defaultSubcommand: List.self)

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the hosts that have a site of their own.")

        @Flag(name: .long, help: "Print the list as JSON, on one line.")
        var json = false

        @OptionGroup var options: DaemonOptions

        func run() throws {
            let report = try options.client.requireStatus()
            if let loss = report.site.loss { throw Output.report(ValidationError(loss)) }
            let hosts = report.site.hosts ?? []
            if json { return Output.writeLine(try JSONCoding.string(hosts)) }
            Output.write(HostSiteTable(hosts, terminal: .detect(descriptor: STDOUT_FILENO)).text)
        }
    }

    struct Remove: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove",
            abstract: "Have a host show the main site again.",
            discussion: """
                This removes all releases of the host's own site from every node.

                EXAMPLES
                  bramble sites remove blog.example.org
                """)

        @Argument(help: "The host, such as blog.example.org.", transform: HostName.parse)
        var host: HostName

        @Flag(name: .long, help: "Print the result as JSON, on one line.")
        var json = false

        @OptionGroup var options: DaemonOptions

        func run() throws { try options.execute(RemoveSite(site: host), json: json, defaultMessage: "removed") }
    }
}
