internal import ControlAPI
internal import LinuxPlatform
internal import Wire

/// The control socket's listener and connections. Each request and each reply is one line.
///
/// A connection has one request in flight at a time, and nothing more is read until its reply has been written. This
/// keeps replies in order and applies backpressure to clients.
struct ControlServer {
    /// A received line that needs a reply.
    struct RequestLine {
        /// The ID of the connection that sent the line.
        let connection: UInt64
        let line: String
        /// The user who opened the connection; nil if unknown.
        let userID: UInt32?
    }

    private struct Client {
        let connection: UnixConnection
        /// The received lines that haven't been dispatched yet.
        var pendingLines: [String] = []
        var isAwaitingReply = false
        /// The length of the request that awaits its reply.
        var requestLength = 0
        /// Whether the client has closed its side of the connection.
        var isInputClosed = false
        /// The events that the poller watches for; nil while the connection isn't registered.
        var interest: Poller.Interest? = .readable

        /// The memory that this client's requests and replies take.
        var byteCount: Int { pendingLines.reduce(connection.bufferedByteCount + requestLength) { $0 + $1.utf8.count } }
    }

    private let listener: UnixListener
    private var clients: [UInt64: Client] = [:]
    private var nextToken: UInt64 = firstConnectionToken

    /// When to resume accepting, after the kernel has run out of resources for new connections.
    private var pausedUntil: Instant?

    /// Far more than local commands need. Further connections are closed immediately.
    private static let maxConnections = 32
    /// The budget for the requests and replies of all clients. Beyond it, a client is disconnected when it needs more
    /// than `guaranteedByteCount`.
    static let maxTotalByteCount = 12 << 20
    private static let guaranteedByteCount = 64 << 10
    private static let acceptBackoff = Duration.seconds(1)
    private static let listenerToken = Poller.Token(3)
    private static let firstConnectionToken: UInt64 = 100

    init(path: String) throws(SystemError) {
        try Directory.create(path.parentDirectory)
        listener = try UnixListener(path: path)
    }

    /// Registers the listener with the poller.
    func register(with poller: Poller) throws(SystemError) {
        try poller.add(listener.descriptor, token: Self.listenerToken)
    }

    /// Handles a poller event by accepting, reading or flushing. Returns a request if one is ready.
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
                let received = try client.connection.receive(maxLineLength: Signature.maxLength)
                client.pendingLines = received.lines
                client.isInputClosed = received.isEOF || event.hasErrorOrHangup
            }
            return try advance(with: client, token, poller)
        } catch {
            close(token, poller)
            return nil
        }
    }

    /// Sends the reply to a connection's current request. Returns its next request if that has already arrived.
    mutating func respond(_ text: String, to token: UInt64, poller: Poller) -> RequestLine? {
        // The client may have disconnected.
        guard var client = clients[token] else { return nil }
        (client.isAwaitingReply, client.requestLength) = (false, 0)
        do throws(SystemError) {
            try client.connection.send(text + "\n")
            return try advance(with: client, token, poller)
        } catch {
            close(token, poller)
            return nil
        }
    }

    /// Returns the client's next request once the last reply is flushed, and updates its poller registration. A client
    /// that awaits a reply is unregistered, because a hangup would be reported endlessly.
    private mutating func advance(
        with client: Client, _ token: UInt64, _ poller: Poller
    ) throws(SystemError) -> RequestLine? {
        var client = client
        guard isWithinBudget(client, token) else {
            close(token, poller)
            return nil
        }
        let hasPending = client.connection.hasPendingWrites
        var requestLine: RequestLine?
        if !client.isAwaitingReply, !hasPending, !client.pendingLines.isEmpty {
            let line = client.pendingLines.removeFirst()
            requestLine = RequestLine(connection: token, line: line, userID: client.connection.peerUserID)
            (client.isAwaitingReply, client.requestLength) = (true, line.utf8.count)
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
        case (let oldInterest?, let interest?) where oldInterest != interest:
            try poller.modify(descriptor, token: .init(token), for: interest)
        default: break
        }
        client.interest = interest
        clients[token] = client
        return requestLine
    }

    private func isWithinBudget(_ client: Client, _ token: UInt64) -> Bool {
        let own = client.byteCount
        return own <= Self.guaranteedByteCount
            || clients.reduce(own) { $0 + ($1.key == token ? 0 : $1.value.byteCount) } <= Self.maxTotalByteCount
    }

    /// When to call `resumeAccepting`.
    var nextDeadline: Instant? { pausedUntil }

    /// Registers the listener again once the accept backoff is over.
    mutating func resumeAccepting(with poller: Poller, at now: Instant) {
        guard let due = pausedUntil, due <= now else { return }
        pausedUntil = (try? register(with: poller)) == nil ? now.advanced(by: Self.acceptBackoff) : nil
    }

    private mutating func accept(with poller: Poller, at now: Instant) {
        do throws(SystemError) {
            try acceptAll(with: poller)
        } catch {
            // The connection stays in the backlog, so without a backoff the poller would report it in a busy loop.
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
        // Closing a descriptor also removes it from the poller; this only makes that immediate.
        try? poller.remove(client.connection.descriptor)
    }
}
