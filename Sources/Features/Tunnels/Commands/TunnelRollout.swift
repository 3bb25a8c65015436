internal import Alerting
internal import ArgumentParser
internal import ControlAPI
internal import OperatorTools
internal import Settings

/// The options for waiting until a tunnel's connectors are ready, with the code that waits.
struct TunnelRollout: ParsableArguments {
    static let exitStatusHelp = """
        Exit status: 0 when it's ready on all nodes that serve, 1 if it can't be, 2 if the daemon on this machine can't \
        be reached, 3 if it takes longer than --timeout (the nodes carry on).
        """

    @Flag(name: .long, help: "Don't wait until the connectors are ready.")
    var noWait = false

    @Option(name: .long, help: .init("How long to wait, in seconds.", valueName: "seconds"))
    var timeout = 600

    /// How long the reports must stay good, because the first ones may be from before the change.
    private static let settlingTime = Duration.seconds(2)
    /// How long a problem must last, because it may be from before the change.
    private static let problemTime = Duration.seconds(10)

    func validate() throws {
        guard (1...86400).contains(timeout) else { throw ValidationError("--timeout must be from 1 to 86400 seconds.") }
    }

    /// Waits until the tunnel's connectors are ready and current, and prints the result.
    func wait(for name: String, _ options: SettingsOptions) throws {
        let watch = ProgressWatch(
            GetStatus(), on: options.daemon.client, timeout: .seconds(timeout), maxWait: .milliseconds(250))
        var (lastUnready, lastUntroubled) = (ContinuousClock.now, ContinuousClock.now)
        while true {
            let report = try watch.requireStatus()
            let (tunnel, now) = (try TunnelCommand.require(name, in: report), ContinuousClock.now)
            let expected = tunnel.connectors.filter { $0.state != .stopped && $0.state != .absent }
            let ready = expected.count { $0.state == .connected && $0.update == nil }
            if ready < expected.count { lastUnready = now }
            let hasProblem = expected.contains { $0.needsAttention || $0.update == .failed }
            if !hasProblem { lastUntroubled = now }
            let summary = "The tunnel \(name) is ready on \(HumanFormat.count(ready, "node"))"
            if noWait || now - lastUnready >= Self.settlingTime {
                watch.line.clear()
                let advice = ready == 0 ? ", because none is in service. It starts when one is." : "."
                let text =
                    noWait ? "The nodes change to it. `bramble tunnel list` shows the progress." : summary + advice
                return try options.print(tunnel) { _ in text + "\n" }
            }
            if now - lastUntroubled >= Self.problemTime || watch.isOverdue {
                watch.line.clear()
                let warnings = report.problemList.filter {
                    $0.code == .offline || $0.page == .tunnels && $0.subject == name
                }.map(\.details)
                let reason = (warnings.isEmpty ? ["\(summary) so far."] : warnings).joined(separator: " ")
                if options.json { try Output.writeJSON(tunnel, failure: reason) }
                Output.writeDiagnostic("bramble: \(reason) The settings are in force, and the nodes keep trying.")
                throw ExitCode(hasProblem ? 1 : 3)
            }
            watch.line.show("ready on \(ready) of \(HumanFormat.count(expected.count, "node"))")
        }
    }
}
