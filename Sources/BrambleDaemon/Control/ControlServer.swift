internal import LinuxPlatform
internal import Wire

/// The control socket's listener and its connections; one request a line, one answer a line.
///
/// An answer may take a while. Of each connection one line is asked at a time, and nothing further is read before its answer has
/// gone out: so answers keep the order of their requests, and who asks without end fills nobody's memory.
struct ControlServer {
    /// A line that is to be answered.
    struct Question {
        /// Where it came in.
        let connection: UInt64
        let line: String
    }

    private struct Client {
        let connection: UnixConnection
        /// The lines that are still to be asked.
        var lines: [String] = []
        /// Whether an answer is awaited.
        var isAsking = false
        /// Whether no more will come.
        var isFinished = false
        /// What the poller watches it for; nil while it does not.
        var interest: Poller.Interest? = .reading
    }

    private let listener: UnixListener
    private var clients: [UInt64: Client] = [:]
    private var nextToken: UInt64 = firstConnection

    /// Until when nobody is let in, for the kernel has nothing left for another connection.
    private var pausedUntil: Instant?

    /// More than the commands of one machine will ever open; one more is closed at once.
    private static let mostConnections = 32
    private static let pause = Duration.seconds(1)
    private static let listening = Poller.Token(3)
    private static let firstConnection: UInt64 = 100

    init(path: String) throws(SystemError) {
        if let slash = path.lastIndex(of: "/"), slash != path.startIndex {
            try Directory.make(String(path[..<slash]))
        }
        listener = try UnixListener(path: path)
    }

    /// Watches for connections.
    func watch(with poller: Poller) throws(SystemError) { try poller.add(listener.descriptor, token: Self.listening) }

    /// Deals with what the poller saw: accepts and reads. Returns the question that has come, if one has.
    mutating func handle(_ event: Poller.Ready, poller: Poller) -> Question? {
        if event.token == Self.listening {
            accept(with: poller, at: MonotonicClock.now())
            return nil
        }
        let token = event.token.number
        guard var client = clients[token] else { return nil }
        do throws(SystemError) {
            if event.canWrite { try client.connection.flush() }
            if !client.isAsking, client.lines.isEmpty, !client.connection.hasPending {
                let received = try client.connection.receive()
                client.lines = received.lines
                client.isFinished = received.isFinished || event.isBroken
            }
            return try goOn(with: client, token, poller)
        } catch {
            close(token, poller)
            return nil
        }
    }

    /// Answers the question that was asked there. Returns the next one, if it has come already.
    mutating func answer(_ text: String, to token: UInt64, poller: Poller) -> Question? {
        // Whoever asked may be gone.
        guard var client = clients[token] else { return nil }
        client.isAsking = false
        do throws(SystemError) {
            try client.connection.send(text + "\n")
            return try goOn(with: client, token, poller)
        } catch {
            close(token, poller)
            return nil
        }
    }

    /// Asks a client's next question, if the last answer is out, and has the poller watch it for what is to come. One that
    /// waits for an answer is not watched at all: that it has hung up would be reported without end.
    private mutating func goOn(
        with client: Client, _ token: UInt64, _ poller: Poller
    ) throws(SystemError) -> Question? {
        var client = client
        let hasPending = client.connection.hasPending
        var question: Question?
        if !client.isAsking, !hasPending, !client.lines.isEmpty {
            question = Question(connection: token, line: client.lines.removeFirst())
            client.isAsking = true
        }
        if client.isFinished, !client.isAsking, !hasPending {
            close(token, poller)
            return nil
        }
        let interest: Poller.Interest? = hasPending ? .writing : client.isAsking ? nil : .reading
        let descriptor = client.connection.descriptor
        switch (client.interest, interest) {
        case (nil, let interest?): try poller.add(descriptor, token: .init(token), for: interest)
        case (_?, nil): try poller.remove(descriptor)
        case (let before?, let interest?) where before != interest:
            try poller.change(descriptor, token: .init(token), for: interest)
        default: break
        }
        client.interest = interest
        clients[token] = client
        return question
    }

    /// When `resume` is to be called.
    var nextDeadline: Instant? { pausedUntil }

    /// Watches for connections again once a pause is over.
    mutating func resume(with poller: Poller, at now: Instant) {
        guard let due = pausedUntil, due <= now else { return }
        pausedUntil = (try? watch(with: poller)) == nil ? now.advanced(by: Self.pause) : nil
    }

    private mutating func accept(with poller: Poller, at now: Instant) {
        do throws(SystemError) {
            try acceptAll(with: poller)
        } catch {
            // Who waits goes on waiting: without a pause the poller would report it again at once, and for ever.
            try? poller.remove(listener.descriptor)
            pausedUntil = now.advanced(by: Self.pause)
        }
    }

    private mutating func acceptAll(with poller: Poller) throws(SystemError) {
        while let connection = try listener.accept() {
            guard clients.count < Self.mostConnections else { continue }
            let token = nextToken
            guard (try? poller.add(connection.descriptor, token: .init(token))) != nil else { continue }
            nextToken += 1
            clients[token] = Client(connection: connection)
        }
    }

    private mutating func close(_ token: UInt64, _ poller: Poller) {
        guard let client = clients.removeValue(forKey: token) else { return }
        // A descriptor that is closed leaves the poller by itself; this only makes it so at once.
        try? poller.remove(client.connection.descriptor)
    }
}
