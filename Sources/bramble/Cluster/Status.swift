import ArgumentParser
import ControlAPI
import FeatureKit
import Glibc
import OperatorTools
import Registry

struct Status: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show how the cluster is doing, as this node sees it.",
        discussion: """
            Exit status: 0 if all is well or there is only advice, 1 if something is wrong or this node is drained, \
            2 if the daemon can't be reached, 3 if the only problem is that a node doesn't have the newest version \
            of your site, or can't get the next one.

            EXAMPLES
              bramble status
              bramble status --watch
              bramble status --visits
              bramble status --json | jq .floating
            """)

    @OptionGroup var options: DaemonOptions

    @Flag(name: .long, help: "Update the display every second, until Ctrl-C.")
    var watch = false

    @Flag(name: .long, help: "Print the status as JSON, on one line.")
    var json = false

    @Flag(
        name: .long,
        help: "Show the last day's top pages, missing pages and referrers instead, as all nodes have counted them.")
    var visits = false

    func validate() throws {
        if watch, visits { throw ValidationError("Use --watch or --visits, not both.") }
    }

    func run() throws {
        if visits { return try showVisits() }
        if watch { return try StatusMonitor(client: options.client, isJSON: json).run() }
        let (report, statusJSON): (StatusReport, String)
        do {
            (report, statusJSON) = try options.client.statusWithJSON()
        } catch {
            throw Output.report(error, code: 2)
        }
        Output.write(
            json
                ? statusJSON + "\n"
                : StatusRenderer(withFeatures: report, terminal: .detect(descriptor: STDOUT_FILENO)).text)
        if report.exitStatus != 0 { throw ExitCode(report.exitStatus) }
    }

    private func showVisits() throws {
        let report = try Output.reportingErrors { try options.client.visits() }
        if json { return Output.writeLine(try JSONCoding.string(report)) }
        Output.write(VisitTable(report, terminal: .detect(descriptor: STDOUT_FILENO)).text)
    }
}

extension StatusRenderer {
    /// Creates a renderer that also shows the features' tables and rows.
    init(withFeatures report: StatusReport, terminal: TerminalInfo) {
        let order: ListOrder = ["apps", "*", "sources", "homes", "tunnels"]
        let features = order.sorted(Features.all) { $0.name }
        let blocks = features.compactMap { $0.statusLines(of: report, terminal: terminal) }
        let rows = features.compactMap { $0.statusRow(of: report) }.map { ($0.label, $0.text) }
        self.init(report, terminal: terminal, featureBlocks: blocks, featureRows: rows)
    }
}
