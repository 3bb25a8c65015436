internal import ControlAPI
internal import LinuxPlatform
internal import ServiceLifecycle
internal import Settings

/// Serves the control socket in fallback mode, so that `bramble status` shows why the daemon can't start.
struct FallbackControlService: Service {
    private let path: String
    private let report: StatusReport
    private let stop: EventFD

    /// Returns nil if the wake-up descriptor can't be created. The page and the log still show the error.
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

    /// Serves requests until `stop` is signalled. Throws immediately if another daemon has the socket.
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
                try GetStatus.signature.commands.contains(OperationParser.command(of: line))
                ? GetStatus.reply(report)
                : .failure(
                    "this node can't start, so it can't do this: " + report.health.reasons.joined(separator: "; "))
        } catch {
            reply = .failure("\(error)")
        }
        return reply.lineOrError
    }
}
