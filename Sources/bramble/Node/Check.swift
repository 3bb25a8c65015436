import ArgumentParser
import ControlAPI
import Glibc
import OperatorTools

struct Check: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Check the settings and this machine, and say what won't work.",
        discussion: """
            This changes nothing, and you can run it while the node runs. It checks the cluster's settings together \
            with your edits of the file, and names the lines of the file that are out of date.

            Exit status: 0 if all is well or there are only warnings, 1 if something won't work.

            EXAMPLES
              sudo bramble check
              bramble check --config ./bramble.toml --json
            """)

    @OptionGroup var options: ConfigurationOption

    @Flag(name: .long, help: "Print the result as JSON.")
    var json = false

    func run() throws {
        let isTerminal = isatty(STDERR_FILENO) == 1
        let report = PreflightCheck.run(options.file) { if isTerminal { Output.writeDiagnostic($0) } }
        if json {
            Output.writeLine(try JSONCoding.string(report, isPretty: true))
        } else {
            Output.write(report.text(terminal: .detect(descriptor: STDOUT_FILENO)))
        }
        if !report.hasPassed { throw ExitCode(1) }
    }
}
