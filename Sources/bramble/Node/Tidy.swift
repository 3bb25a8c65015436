import ArgumentParser
import BrambleDaemon
import OperatorTools

struct Tidy: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tidy",
        abstract: "Clean up after a daemon that was killed: its addresses and its lights.",
        discussion: """
            Removes floating addresses and interfaces with virtual MAC addresses, and switches off wired lights. The \
            board's own light shows again what it showed before. systemd runs this whenever the daemon has ended. \
            While the daemon runs, this changes nothing.

            EXAMPLES
              sudo bramble tidy
            """)

    @OptionGroup var options: ConfigurationOption

    func run() throws {
        try Output.reportingErrors { for line in try CrashCleanup.run(using: options.file) { Output.writeLine(line) } }
    }
}
