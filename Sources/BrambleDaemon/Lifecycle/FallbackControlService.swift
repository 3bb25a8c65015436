internal import ControlAPI
internal import LinuxPlatform
internal import Logging
internal import ServiceLifecycle
internal import Settings
internal import Wire

/// The control socket of a daemon that cannot start: `bramble status` says why, as the page does.
struct FallbackControlService: Service {
    private let path: String
    private let report: StatusReport
    private let stop: EventFD

    /// Nil when the system refuses what is needed; the page and the log still tell.
    init?(_ configuration: Configuration, problems: [String]) {
        guard let stop = try? EventFD() else { return nil }
        self.stop = stop
        path = configuration.node.controlSocket
        report = StatusBuilder.notRunningReport(problems, configuration)
    }

    func run() async throws {
        let (path, report, stop) = (path, report, stop)
        let thread = try NamedThread(name: "bramble-waiting") { try? Self.serve(path, report, until: stop) }
        try? await gracefulShutdown()
        stop.signal()
        _ = await thread.value()
    }

    /// Ends at once where the socket cannot be had: another daemon has it, and answers there itself.
    private static func serve(_ path: String, _ report: StatusReport, until stop: EventFD) throws(SystemError) {
        let stopToken = Poller.Token(0)
        let poller = try Poller()
        try poller.add(stop.descriptor, token: stopToken)
        var server = try ControlServer(path: path)
        try server.register(with: poller)
        while true {
            for event in try poller.wait(until: server.nextDeadline) {
                if event.token == stopToken { return }
                var next = server.handle(event, poller: poller)
                while let request = next {
                    next = server.respond(makeReply(request.line, report), to: request.connection, poller: poller)
                }
            }
            server.resumeAccepting(with: poller, at: MonotonicClock.now())
        }
    }

    private static func makeReply(_ line: String, _ report: StatusReport) -> String {
        let reply: ControlReply
        do {
            reply =
                try ControlRequest(line: line) == .status
                ? .report(report)
                : .failure(
                    "this node can't start, so it can't do this: " + report.health.reasons.joined(separator: "; "))
        } catch {
            reply = .failure("\(error)")
        }
        return reply.lineOrError
    }
}
