internal import ControlAPI
internal import LinuxPlatform
internal import Logging
internal import Settings
internal import Wire

/// Speaks with people and with the service manager for the node thread, on a thread of its own: to read a request, to put a
/// whole report into words and to wait for whoever does not listen takes milliseconds, which an advertisement may not.
///
/// The node thread carries requests out, one after the other. The report of its state is made here, of what it has published.
final class ControlDesk: Sendable {
    /// What became of a request.
    fileprivate struct Answer: Sendable {
        let connection: UInt64
        let request: ControlRequest
        let reply: ControlReply
    }

    fileprivate struct Tray: Sendable {
        var answers: [Answer] = []
        var notifications: [Systemd.Notification] = []
        var isClosing = false
    }

    private let inbox: Inbox<Tray>

    /// How long the end is waited for. Nothing on the thread takes so long, unless the service manager hangs.
    private static let patience = Duration.seconds(1)

    /// Takes the control socket's place and starts the thread.
    init(_ setup: NodeSetup) throws(SystemError) {
        let inbox = try Inbox(Tray())
        self.inbox = inbox
        let work = DeskWork(inbox, try ControlServer(path: setup.configuration.node.control), try Poller(), setup)
        try work.watch()
        _ = try NamedThread(name: "bramble-desk") { work.run() }
    }

    deinit { inbox.post { $0.isClosing = true } }

    /// Tells the service manager, if there is one.
    func tell(_ notifications: [Systemd.Notification]) {
        guard !notifications.isEmpty, Systemd.isListening else { return }
        inbox.post { $0.notifications += notifications }
    }

    /// Answers nobody any more, and lets go of the socket's place.
    func close() {
        inbox.post { $0.isClosing = true }
        inbox.waitForEnd(until: MonotonicClock.now().advanced(by: Self.patience))
    }
}

/// What the thread does. Belongs to it.
private final class DeskWork {
    private let inbox: Inbox<ControlDesk.Tray>
    /// Nil at the end: the place must be free before that is told.
    private var server: ControlServer?
    private let poller: Poller
    private let setup: NodeSetup
    private var visits: VisitCollector
    private var status = ""
    /// When to look whether the service manager is to be told another status; nil where there is none.
    private var lookAt: Instant? = Systemd.isListening ? .zero : nil

    private static let waking = Poller.Token(0)
    private static let pause = Duration.seconds(1)

    init(_ inbox: Inbox<ControlDesk.Tray>, _ server: ControlServer, _ poller: Poller, _ setup: NodeSetup) {
        self.inbox = inbox
        self.server = server
        self.poller = poller
        self.setup = setup
        visits = VisitCollector(facts: setup.facts, exchange: setup.fetcher.exchange)
    }

    func watch() throws(SystemError) {
        try poller.add(inbox.wakeUp.descriptor, token: Self.waking)
        try server?.watch(with: poller)
    }

    func run() {
        while true {
            let next = [server?.nextDeadline, lookAt].compactMap { $0 }.min()
            guard let ready = try? poller.wait(until: next) else { break }
            inbox.wakeUp.clear()
            let tray = inbox.take { tray in
                defer { (tray.answers, tray.notifications) = ([], []) }
                return tray
            }
            for answer in tray.answers { ask(pass(on: answer)) }
            for notification in tray.notifications { Systemd.notify(notification) }
            if tray.isClosing { break }
            for event in ready where event.token != Self.waking { ask(server?.handle(event, poller: poller)) }
            server?.resume(with: poller, at: MonotonicClock.now())
            tellStatus(at: MonotonicClock.now())
        }
        visits.cancel()
        server = nil
        inbox.end()
    }

    /// Has a request carried out. A line that is none is answered at once.
    private func ask(_ question: ControlServer.Question?) {
        var next = question
        while let question = next {
            do throws(ControlRequest.Refusal) {
                let request = try ControlRequest(line: question.line)
                let (inbox, connection) = (inbox, question.connection)
                return setup.mailbox.post(
                    .asked(request) { reply in
                        inbox.post { $0.answers.append(.init(connection: connection, request: request, reply: reply)) }
                    })
            } catch {
                next = send(.failed("\(error)"), to: question.connection)
            }
        }
    }

    /// The node thread has published what it knows before it replied to a question for the status.
    private func pass(on answer: ControlDesk.Answer) -> ControlServer.Question? {
        if answer.request == .visits, answer.reply.ok {
            guard answer.reply.visits == nil else {
                visits.end(answer.connection)
                return send(answer.reply, to: answer.connection)
            }
            visits.collect(for: answer.connection) { [inbox] report in
                let reply = ControlReply.visits(report)
                inbox.post { $0.answers.append(.init(connection: answer.connection, request: .visits, reply: reply)) }
            }
            return nil
        }
        guard answer.request == .status else { return send(answer.reply, to: answer.connection) }
        let report = StatusBuilder.report(setup.facts.now, setup.configuration, at: MonotonicClock.now())
        return send(.report(report), to: answer.connection)
    }

    /// Returns the next question from there.
    private func send(_ reply: ControlReply, to connection: UInt64) -> ControlServer.Question? {
        server?.answer(reply.text, to: connection, poller: poller)
    }

    /// Tells the service manager how it stands with the node, when that has changed.
    private func tellStatus(at now: Instant) {
        guard let due = lookAt, due <= now else { return }
        lookAt = now.advanced(by: Self.pause)
        guard !setup.farewell.isBegun, let node = setup.facts.now.node else { return }
        let line = StatusLine.text(for: node)
        guard line != status else { return }
        status = line
        Systemd.notify(.status(line))
    }
}

extension ControlReply {
    /// The reply as a line, without its end, whatever is in it.
    var text: String { (try? line) ?? #"{"ok":false,"error":"can't write the answer"}"# }
}
