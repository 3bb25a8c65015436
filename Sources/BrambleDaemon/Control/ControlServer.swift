internal import LinuxPlatform
internal import Wire

/// The control socket's listener and its connections; one request a line, one answer a line.
///
/// An answer may take a while. Of each connection one line is asked at a time, and nothing further is read before its answer has
/// gone out: so answers keep the order of their requests, and who asks without end fills nobody's memory.
struct ControlServer {
    /// A line that is to be answered.
    struct RequestLine {
        /// Where it came in.
        let connection: UInt64
        let line: String
    }

    private struct Client {
        let connection: UnixConnection
        /// The lines that are still to be asked.
        var pendingLines: [String] = []
        /// Whether an answer is awaited.
        var isAwaitingReply = false
        /// Whether no more will come.
        var isInputClosed = false
        /// What the poller watches it for; nil while it does not.
        var interest: Poller.Interest? = .readable
    }

    private let listener: UnixListener
    private var clients: [UInt64: Client] = [:]
    private var nextToken: UInt64 = firstConnectionToken

    /// Until when nobody is let in, for the kernel has nothing left for another connection.
    private var pausedUntil: Instant?

    /// More than the commands of one machine will ever open; one more is closed at once.
    private static let maxConnections = 32
    private static let acceptBackoff = Duration.seconds(1)
    private static let listenerToken = Poller.Token(3)
    private static let firstConnectionToken: UInt64 = 100

    init(path: String) throws(SystemError) {
        if let slash = path.lastIndex(of: "/"), slash != path.startIndex {
            try Directory.create(String(path[..<slash]))
        }
        listener = try UnixListener(path: path)
    }

    /// Watches for connections.
    func register(with poller: Poller) throws(SystemError) {
        try poller.add(listener.descriptor, token: Self.listenerToken)
    }

    /// Deals with what the poller saw: accepts and reads. Returns the question that has come, if one has.
    mutating func handle(_ event: Poller.Event, poller: Poller) -> RequestLine? {
        if event.token == Self.listenerToken {
            accept(with: poller, at: MonotonicClock.now())
            return nil
        }
        let token = event.token.rawValue
        guard var client = clients[token] else { return nil }
        do throws(SystemError) {
            if event.isWritable { try client.connection.flush() }
            if !client.isAwaitingReply, client.pendingLines.isEmpty, !client.connection.hasPendingWrites {
                let received = try client.connection.receive()
                client.pendingLines = received.lines
                client.isInputClosed = received.isEOF || event.hasErrorOrHangup
            }
            return try advance(with: client, token, poller)
        } catch {
            close(token, poller)
            return nil
        }
    }

    /// Answers the question that was asked there. Returns the next one, if it has come already.
    mutating func respond(_ text: String, to token: UInt64, poller: Poller) -> RequestLine? {
        // Whoever asked may be gone.
        guard var client = clients[token] else { return nil }
        client.isAwaitingReply = false
        do throws(SystemError) {
            try client.connection.send(text + "\n")
            return try advance(with: client, token, poller)
        } catch {
            close(token, poller)
            return nil
        }
    }

    /// Asks a client's next question, if the last answer is out, and has the poller watch it for what is to come. One that
    /// waits for an answer is not watched at all: that it has hung up would be reported without end.
    private mutating func advance(
        with client: Client, _ token: UInt64, _ poller: Poller
    ) throws(SystemError) -> RequestLine? {
        var client = client
        let hasPending = client.connection.hasPendingWrites
        var requestLine: RequestLine?
        if !client.isAwaitingReply, !hasPending, !client.pendingLines.isEmpty {
            requestLine = RequestLine(connection: token, line: client.pendingLines.removeFirst())
            client.isAwaitingReply = true
        }
        if client.isInputClosed, !client.isAwaitingReply, !hasPending {
            close(token, poller)
            return nil
        }
        let interest: Poller.Interest? = hasPending ? .writable : client.isAwaitingReply ? nil : .readable
        let descriptor = client.connection.descriptor
        switch (client.interest, interest) {
        case (nil, let interest?): try poller.add(descriptor, token: .init(token), for: interest)
        case (_?, nil): try poller.remove(descriptor)
        case (let before?, let interest?) where before != interest:
            try poller.modify(descriptor, token: .init(token), for: interest)
        default: break
        }
        client.interest = interest
        clients[token] = client
        return requestLine
    }

    /// When `resume` is to be called.
    var nextDeadline: Instant? { pausedUntil }

    /// Watches for connections again once a pause is over.
    mutating func resumeAccepting(with poller: Poller, at now: Instant) {
        guard let due = pausedUntil, due <= now else { return }
        pausedUntil = (try? register(with: poller)) == nil ? now.advanced(by: Self.acceptBackoff) : nil
    }

    private mutating func accept(with poller: Poller, at now: Instant) {
        do throws(SystemError) {
            try acceptAll(with: poller)
        } catch {
            // Who waits goes on waiting: without a pause the poller would report it again at once, and for ever.
            try? poller.remove(listener.descriptor)
            pausedUntil = now.advanced(by: Self.acceptBackoff)
        }
    }

    private mutating func acceptAll(with poller: Poller) throws(SystemError) {
        while let connection = try listener.accept() {
            guard clients.count < Self.maxConnections else { continue }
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
