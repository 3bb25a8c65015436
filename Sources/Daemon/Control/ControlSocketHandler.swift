internal import ControlAPI
internal import LinuxPlatform
internal import Settings
internal import Wire

/// Serves the control socket and systemd's status line, in a `Worker`. Parsing requests, encoding reports and waiting
/// for slow readers take milliseconds, which must not delay an advertisement.
///
/// `OperationRouter` passes the requests on. Status reports are built here, from the state that the node thread
/// publishes.
final class ControlSocketHandler: Sendable {
    /// A reply to send, with its request and connection.
    fileprivate struct Response: Sendable {
        let connection: UInt64
        let request: any ControlOperation
        let reply: ControlReply
    }

    fileprivate struct PendingOutput: Sendable {
        var responses: [Response] = []
        var calls: [InProcessControl.Call] = []
        var isClosing = false
    }

    private let inbox: Inbox<PendingOutput>

    /// How long `close` waits for the worker. It takes this long only if systemd hangs.
    private static let stopTimeout = Duration.seconds(1)

    /// Binds the control socket and starts the worker.
    init(_ setup: NodeSetup) throws(SystemError) {
        let inbox = try Inbox(PendingOutput())
        self.inbox = inbox
        let worker = ControlSocketWorker(
            inbox, try ControlServer(path: setup.configuration.node.controlSocket), try Poller(), setup)
        let descriptor = try worker.registerDescriptors()
        try Worker(name: "bramble-desk", watching: descriptor) { worker.step() }
        setup.daemonState.control.setHandler { call in inbox.post { $0.calls.append(call) } }
    }

    deinit { inbox.post { $0.isClosing = true } }

    /// Stops serving requests and releases the socket path.
    func close() {
        inbox.post { $0.isClosing = true }
        inbox.waitForStop(until: MonotonicClock.now().advanced(by: Self.stopTimeout))
    }
}

/// The event loop of `ControlSocketHandler`.
private final class ControlSocketWorker {
    private let inbox: Inbox<ControlSocketHandler.PendingOutput>
    /// Set to nil on exit, because the socket path must be free before the exit is signalled.
    private var server: ControlServer?
    private let poller: Poller
    private let setup: NodeSetup
    private let parser: OperationParser
    /// The connections that wait for a reply from `SettingsCommandService`.
    private var settingsRequests: [UInt64: SettingsRequest] = [:]
    /// The callbacks of the in-process calls that wait for a reply, by a number that no connection has.
    private var callbacks: [UInt64: Respond] = [:]
    private var lastCallID: UInt64 = 1 << 63
    private var lastStatusLine = ""
    /// When to check whether systemd needs a new status line; nil without systemd.
    private var nextStatusCheck: Instant? = Systemd.hasNotifySocket ? .zero : nil

    private static let inboxToken = Poller.Token(0)
    private static let statusInterval = Duration.seconds(1)

    init(
        _ inbox: Inbox<ControlSocketHandler.PendingOutput>, _ server: ControlServer, _ poller: Poller,
        _ setup: NodeSetup
    ) {
        self.inbox = inbox
        self.server = server
        self.poller = poller
        self.setup = setup
        parser = OperationParser(setup.daemonState.control.operations)
    }

    /// Returns the descriptor that is readable when a step is due.
    func registerDescriptors() throws(SystemError) -> Int32 {
        try poller.add(inbox.wakeUp.descriptor, token: Self.inboxToken)
        try server?.register(with: poller)
        return poller.descriptor
    }

    func step() -> Worker.Next {
        guard let ready = try? poller.wait(until: .zero) else { return finish() }
        inbox.wakeUp.clear()
        let pending = inbox.withLock { pending in
            defer { (pending.responses, pending.calls) = ([], []) }
            return pending
        }
        for response in pending.responses { dispatch(sendReply(for: response)) }
        for call in pending.calls {
            lastCallID += 1
            callbacks[lastCallID] = call.respond
            submit(call.request, from: call.caller, on: lastCallID)
        }
        if pending.isClosing { return finish() }
        for event in ready where event.token != Self.inboxToken { dispatch(server?.handle(event, poller: poller)) }
        server?.resumeAccepting(with: poller, at: MonotonicClock.now())
        updateSystemdStatus(at: MonotonicClock.now())
        return .wait(until: [server?.nextDeadline, nextStatusCheck].compactMap { $0 }.min())
    }

    /// Answers the requests that still wait, and releases the socket.
    private func finish() -> Worker.Next {
        for (connection, request) in settingsRequests {
            _ = send(SettingsCommandService.interruptedReply(to: request), to: connection)
        }
        setup.daemonState.control.setHandler(nil)
        for respond in callbacks.values + inbox.withLock({ $0.calls }).map(\.respond) {
            respond(ControlReply.unavailable)
        }
        server = nil
        inbox.markStopped()
        return .stop
    }

    /// Parses a request and passes it on. An invalid line gets an error reply immediately.
    private func dispatch(_ requestLine: ControlServer.RequestLine?) {
        var next = requestLine
        while let requestLine = next {
            do throws(Refusal) {
                let request = try parser.parse(requestLine.line)
                return submit(request, from: .user(requestLine.userID), on: requestLine.connection)
            } catch {
                next = send(.failure("\(error)"), to: requestLine.connection)
            }
        }
    }

    private func submit(_ request: any ControlOperation, from caller: Caller, on connection: UInt64) {
        settingsRequests[connection] = request as? SettingsRequest
        OperationRouter(setup: setup).submit(request, from: caller) { [inbox] reply in
            inbox.post { $0.responses.append(.init(connection: connection, request: request, reply: reply)) }
        }
    }

    /// Completes and sends a reply, and returns the connection's next request. For a status request, the node thread
    /// published its state before replying.
    private func sendReply(for response: ControlSocketHandler.Response) -> ControlServer.RequestLine? {
        settingsRequests[response.connection] = nil
        guard response.request is GetStatus, response.reply.ok else {
            return send(response.reply, to: response.connection)
        }
        let report = StatusBuilder.report(setup.daemonState.snapshot, at: MonotonicClock.now())
        return send(GetStatus.reply(report), to: response.connection)
    }

    /// Sends a reply and returns the connection's next request, if there is one.
    private func send(_ reply: ControlReply, to connection: UInt64) -> ControlServer.RequestLine? {
        guard let respond = callbacks.removeValue(forKey: connection) else {
            return server?.respond(reply.lineOrError, to: connection, poller: poller)
        }
        respond(reply)
        return nil
    }

    /// Sends the status line to systemd if it has changed.
    private func updateSystemdStatus(at now: Instant) {
        guard let due = nextStatusCheck, due <= now else { return }
        nextStatusCheck = now.advanced(by: Self.statusInterval)
        guard !setup.shutdown.isInProgress, let node = setup.daemonState.snapshot.node else { return }
        let line = StatusLine.text(for: node)
        guard line != lastStatusLine else { return }
        lastStatusLine = line
        Systemd.notify(.status(line))
    }
}

extension ControlReply {
    /// The reply as one line without a newline, or a generic error if it can't be encoded.
    var lineOrError: String { (try? line) ?? #"{"ok":false,"error":"can't write the answer"}"# }
}
