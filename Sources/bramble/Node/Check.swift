import ArgumentParser
import ControlAPI
import Glibc
import OperatorTools

struct Check: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Check the settings and this machine, and say what won't work.",
        discussion: """
            This changes nothing, and you can run it while the node runs.

            Exit status: 0 if all is well or there are only warnings, 1 if something won't work.

            EXAMPLES
              sudo bramble check
              bramble check --config ./bramble.toml --json
            """)

    @OptionGroup var options: ConfigurationOption

    @Flag(name: .long, help: "Print the result as JSON.")
    var json = false

    func run() throws {
        let isWatched = isatty(STDERR_FILENO) == 1
        let report = SurroundingsCheck.run(options.file) { if isWatched { Output.note($0) } }
        if json {
            Output.line(try JSONText.text(report, isPretty: true))
        } else {
            Output.write(report.text(shape: .of(descriptor: STDOUT_FILENO)))
        }
        if !report.isGood { throw ExitCode(1) }
    }
}
