internal import CLinux
internal import Glibc
internal import Wire

/// Accepts and holds lifelines: idle TCP connections whose closing tells a peer that this process has died.
///
/// It is confined to one thread. The work per loop iteration and per second is bounded, whatever peers do.
final class LifelineAcceptor {
    /// The accept rate limit. Further connections wait in the listen backlog.
    static let maxAcceptsPerWindow = 16
    static let rateWindow = Duration.milliseconds(100)
    /// The read rate limit per connection. A probing peer sends one byte every 5 ms.
    static let maxReadsPerWindow = 40
    private static let receiveBufferSize: Int32 = 16384
    private static let backlog: Int32 = 64
    private static let resourceErrorBackoff = Duration.seconds(1)
    private static let listenerToken = Poller.Token(1)
    private static let firstConnectionToken: UInt64 = 16

    private struct Connection {
        let socket: LifelineSocket
        let ip: IPAddress
        var readCount = 0
        var windowEnd = Instant.zero

        /// Counts one read and returns whether the connection is within its rate limit.
        mutating func recordRead(at now: Instant) -> Bool {
            if windowEnd <= now { (windowEnd, readCount) = (now.advanced(by: LifelineAcceptor.rateWindow), 0) }
            readCount += 1
            return readCount <= LifelineAcceptor.maxReadsPerWindow
        }
    }

    /// The TCP port.
    let port: UInt16
    private let listeners: [LifelineSocket]
    private let poller: Poller
    /// Whether the daemon as a whole is making progress, not only this thread.
    private let isDaemonResponsive: (Instant) -> Bool
    private var connections: [UInt64: Connection] = [:]
    private var nextToken = firstConnectionToken
    private var acceptCount = 0
    private var windowEnd = Instant.zero
    /// When accepting resumes; nil if it is not paused.
    private var pausedUntil: Instant?
    var limiter = LifelineConnectionLimiter()
    /// What follows each liveness response.
    var tag: [UInt8] = []
    /// The number of connections rejected by a connection limit or closed for sending too much.
    private(set) var rejectedCount: UInt64 = 0

    /// Listens on the wildcard addresses; port 0 picks a free one. Falls back to IPv4 only if the kernel has no IPv6.
    init(port: UInt16, poller: Poller, isDaemonResponsive: @escaping (Instant) -> Bool = { _ in true })
        throws(SystemError)
    {
        let ipv4Listener = try Self.open(AF_INET, .v4(0), port)
        self.port = UInt16(clamping: bramble_local_port(ipv4Listener.descriptor))
        var listeners = [ipv4Listener]
        do throws(SystemError) {
            listeners.append(try Self.open(AF_INET6, .v6(0, 0), self.port))
        } catch {
            guard [EAFNOSUPPORT, EADDRNOTAVAIL, ENOPROTOOPT].contains(error.code) else { throw error }
        }
        self.listeners = listeners
        self.poller = poller
        self.isDaemonResponsive = isDaemonResponsive
        for listener in listeners { try poller.add(listener.descriptor, token: Self.listenerToken) }
    }

    private static func open(_ family: Int32, _ wildcardAddress: IPAddress, _ port: UInt16) throws(SystemError)
        -> LifelineSocket
    {
        let operation = "listen on TCP port \(port)"
        let type = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue)
        let socket = try Descriptor.socket(family, type, 0, "a TCP socket")
        // Allow binding while connections of an earlier run are still closing.
        try check(bramble_set_option(socket.rawValue, SOL_SOCKET, SO_REUSEADDR, 1), operation)
        if family == AF_INET6 {
            try check(bramble_set_option(socket.rawValue, Int32(IPPROTO_IPV6), IPV6_V6ONLY, 1), operation)
        }
        // Accepted sockets inherit this size. It is small because the data is discarded, but large enough for 16
        // immediate ACKs while nothing reads. With a smaller receive window, the kernel delays them by 40 ms.
        _ = bramble_set_option(socket.rawValue, SOL_SOCKET, SO_RCVBUF, receiveBufferSize)
        var endpoint = bramble_endpoint(wildcardAddress, port: port)
        guard bramble_bind(socket.rawValue, &endpoint) == 0, listen(socket.rawValue, backlog) == 0 else {
            throw .fromErrno(operation) { advice(for: $0, port) }
        }
        return LifelineSocket(socket)
    }

    private static func advice(for code: Int32, _ port: UInt16) -> String? {
        let consequence = "Without it, the other nodes take a little longer to notice when this one fails."
        switch code {
        case EADDRINUSE:
            return
                "Another program is using the port; `ss -ltnp 'sport = :\(port)'` shows which. Stop it and restart "
                + "bramble, or set a different port under [cluster], the same on every node. \(consequence)"
        case EACCES, EPERM: return "Ports below 1024 need root or the capability CAP_NET_BIND_SERVICE. \(consequence)"
        default: return consequence
        }
    }

    /// When to call `resumeAccepting`.
    var nextDeadline: Instant? { pausedUntil }

    /// Handles a poller event.
    func handle(_ event: Poller.Event, at now: Instant) {
        guard event.token != Self.listenerToken else { return accept(at: now) }
        guard let received = connections[event.token.rawValue]?.socket.receive() else { return }
        switch received.result {
        case .wouldBlock: return
        case .data where connections[event.token.rawValue]?.recordRead(at: now) == true:
            if received.bytes.contains(LifelineSocket.livenessRequest), isDaemonResponsive(now) {
                connections[event.token.rawValue]?.socket.sendLivenessResponse(tag: tag)
            }
        case .data:
            rejectedCount += 1
            close(event.token.rawValue)
        case .closed: close(event.token.rawValue)
        }
    }

    /// Resumes accepting connections if the pause has ended.
    func resumeAccepting(at now: Instant) {
        guard let deadline = pausedUntil, deadline <= now else { return }
        pausedUntil = nil
        for listener in listeners where (try? poller.add(listener.descriptor, token: Self.listenerToken)) == nil {
            pauseAccepting(until: now.advanced(by: Self.resourceErrorBackoff))
        }
    }

    private func accept(at now: Instant) {
        if windowEnd <= now { (windowEnd, acceptCount) = (now.advanced(by: Self.rateWindow), 0) }
        for listener in listeners {
            while acceptCount < Self.maxAcceptsPerWindow {
                var source = bramble_endpoint()
                let accepted = bramble_accept_from(listener.descriptor, &source)
                guard accepted >= 0 else {
                    if [EAGAIN, EINTR, ECONNABORTED].contains(errno) { break }
                    // The kernel is out of resources. The connection stays in the backlog.
                    return pauseAccepting(until: now.advanced(by: Self.resourceErrorBackoff))
                }
                acceptCount += 1
                admit(LifelineSocket(Descriptor(owning: accepted)), from: source.ip, at: now)
            }
        }
        // Stop polling the listeners, or pending connections would wake this thread continuously.
        if acceptCount == Self.maxAcceptsPerWindow { pauseAccepting(until: windowEnd) }
    }

    /// Starts polling an accepted connection, or closes it if a connection limit is reached.
    private func admit(_ socket: LifelineSocket, from ip: IPAddress?, at now: Instant) {
        guard let ip, limiter.acquire(ip) else {
            // A peer that only checks liveness still gets its response.
            if isDaemonResponsive(now) { socket.sendLivenessResponse(tag: tag) }
            return rejectedCount += 1
        }
        guard (try? poller.add(socket.descriptor, token: .init(nextToken))) != nil else { return limiter.release(ip) }
        connections[nextToken] = Connection(socket: socket, ip: ip)
        nextToken += 1
    }

    private func close(_ token: UInt64) {
        // Closing the descriptor removes it from the poller.
        guard let connection = connections.removeValue(forKey: token) else { return }
        limiter.release(connection.ip)
    }

    private func pauseAccepting(until deadline: Instant) {
        pausedUntil = deadline
        for listener in listeners { try? poller.remove(listener.descriptor) }
    }
}
