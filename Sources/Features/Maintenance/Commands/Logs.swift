internal import ArgumentParser
internal import ControlAPI
internal import OperatorTools
internal import Settings

struct Logs: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "logs",
        abstract: "Show the latest log lines of all nodes, merged.",
        discussion: """
            Each node keeps its last 1000 lines in memory, from when Bramble started there. With --app or --tunnel, \
            you get what that program has printed since the machine started. Times are by this machine's clock, even \
            if another node's clock is wrong. Nodes that don't answer are named at the end.

            Exit status: 0 if a node has answered, 1 if none has, or a name isn't known, 2 if the daemon on this \
            machine can't be reached.

            EXAMPLES
              bramble logs
              bramble logs --node pi-oak --level warning
              bramble logs --app guestbook --text error --lines 50
              bramble logs --json
            """)

    @Option(help: .init("Only this node: its name, its ID, or the first four digits of the ID.", valueName: "node"))
    var node: String?

    @Option(help: .init("Show the log of this app instead of Bramble's.", valueName: "name"), transform: Pasted.name)
    var app: String?

    @Option(help: .init("Show the log of this tunnel's connector instead of Bramble's.", valueName: "name"))
    var tunnel: String?

    @Option(
        help: "Only lines that are at least this important: debug, info, notice, warning or error.",
        transform: { text in
            guard let level = LogLine.Level(rawValue: text) else {
                throw ValidationError("use debug, info, notice, warning or error.")
            }
            return level
        })
    var level: LogLine.Level?

    @Option(help: "Only lines that contain this text, in capital or small letters.")
    var text: String?

    @Option(help: .init("How many lines, at most \(LogRequest.maxLimit).", valueName: "count"))
    var lines = LogRequest.defaultLimit

    @OptionGroup var options: SettingsOptions

    private var request: LogRequest {
        LogRequest(node: node, app: app, tunnel: tunnel, level: level, text: text, limit: lines)
    }

    func validate() throws {
        if let problem = request.problem { throw ValidationError(problem) }
    }

    func run() throws {
        let report = try options.daemon.send(request, timeout: LogRequest.timeout)
        let failure = report.answeredCount == 0 ? "no node has sent its log" : nil
        if options.json {
            try Output.writeJSON(report, failure: failure)
        } else {
            let width = report.lines.map(\.node.count).max() ?? 0
            Output.write(report.lines.map { $0.text(nodeWidth: width) + "\n" }.joined())
            for node in report.missing { Output.writeDiagnostic("bramble: no lines from \(node.text)") }
        }
        if failure != nil { throw ExitCode(1) }
    }
}
