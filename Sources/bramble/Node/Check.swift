import ArgumentParser
import ControlAPI
import FeatureKit
import Glibc
import OperatorTools
import Wire

struct Check: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Check the settings and this machine, and say what won't work.",
        discussion: """
            This changes nothing, and you can run it while the node runs. It checks the cluster's settings together \
            with your edits of the file, and names the lines of the file that are out of date.

            Exit status: 0 if all is well or there are only warnings, 1 if something won't work.

            With --outside, it says step by step whether visitors from the Internet reach a site, and why not. For \
            that, the running node asks your router, public STUN servers and your linked homes. The exit status is 0 \
            if visitors get through, 1 if they don't, 2 if the node isn't running, and 3 if it can't tell. While \
            the name points to a linked home, it is 1 if this home could not take over.

            EXAMPLES
              sudo bramble check
              bramble check --config ./bramble.toml --json
              bramble check --outside
              bramble check --outside www.example.org
            """)

    @OptionGroup var options: DaemonOptions

    @Flag(name: .long, help: "Check whether the site can be reached from the Internet.")
    var outside = false

    @Argument(
        help: "With --outside: the site's name. Default: the first public name in the settings.",
        transform: HostName.parse)
    var name: HostName?

    @Flag(name: .long, help: "Print the result as JSON.")
    var json = false

    func validate() throws {
        if !outside, name != nil || options.socket != nil {
            throw ValidationError("A name and --socket only work with --outside.")
        }
    }

    func run() throws {
        guard outside else { return try checkNode() }
        for case let feature as any OutsideCheckCommand.Type in Features.all {
            try feature.checkOutside(name, json: json, options: options)
        }
    }

    private func checkNode() throws {
        let isTerminal = isatty(STDERR_FILENO) == 1
        let report = PreflightCheck.run(
            options.configuration.file,
            featureFindings: { configuration, leasedAddress in
                Features.all.flatMap { $0.findings(in: configuration) }
                    + Features.all.flatMap { $0.serverFindings(in: configuration, leasedAddress: leasedAddress) }
            },
            networkFindings: { configuration in Features.all.flatMap { $0.networkFindings(in: configuration) } },
            onProgress: { if isTerminal { Output.writeDiagnostic($0) } })
        if json {
            Output.writeLine(try JSONCoding.string(report, isPretty: true))
        } else {
            Output.write(report.text(terminal: .detect(descriptor: STDOUT_FILENO)))
        }
        if !report.hasPassed { throw ExitCode(1) }
    }
}
