internal import CLinux
internal import Glibc
internal import Wire

/// Accepts lifelines and holds them, on the one thread that made it. The work of a turn is bounded, and so is that of a
/// second, whatever strangers do.
final class LifelineAcceptor {
    /// How many connections are accepted in a window; who comes later waits in the kernel's queue.
    static let maxAcceptsPerWindow = 16
    static let window = Duration.milliseconds(100)
    /// How often a connection may send something in a window: a byte every 5 ms, while it sees whether it is acknowledged.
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

        /// Whether it keeps within bounds.
        mutating func recordRead(at now: Instant) -> Bool {
            if windowEnd <= now { (windowEnd, readCount) = (now.advanced(by: LifelineAcceptor.window), 0) }
            readCount += 1
            return readCount <= LifelineAcceptor.maxReadsPerWindow
        }
    }

    /// The TCP port.
    let port: UInt16
    private let listeners: [LifelineSocket]
    private let poller: Poller
    /// Whether the program does its work, and not only this thread.
    private let isDaemonResponsive: (Instant) -> Bool
    private var connections: [UInt64: Connection] = [:]
    private var nextToken = firstConnectionToken
    private var acceptCount = 0
    private var windowEnd = Instant.zero
    /// Until when nobody is let in.
    private var pausedUntil: Instant?
    /// Who is here and who may be.
    var limiter = LifelineConnectionLimiter()
    /// How many were turned away, or sent away because they talked.
    private(set) var rejectedCount: UInt64 = 0

    /// Takes the TCP port on every address of the network namespace (port 0: any free one); does without IPv6 where the
    /// kernel has none.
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
        // Connections of an earlier run that are still on their way out do not count as a use of the port.
        try check(bramble_set_option(socket.rawValue, SOL_SOCKET, SO_REUSEADDR, 1), operation)
        if family == AF_INET6 {
            try check(bramble_set_option(socket.rawValue, Int32(IPPROTO_IPV6), IPV6_V6ONLY, 1), operation)
        }
        // Connections inherit it: little room for what is thrown away anyhow, but enough for sixteen acknowledgements at
        // once while nobody reads (the kernel makes them by the window; with less room they take 40 ms).
        _ = bramble_set_option(socket.rawValue, SOL_SOCKET, SO_RCVBUF, receiveBufferSize)
        var endpoint = bramble_endpoint(wildcardAddress, port: port)
        guard bramble_bind(socket.rawValue, &endpoint) == 0, listen(socket.rawValue, backlog) == 0 else {
            throw .fromErrno(operation) { advice(for: $0, port) }
        }
        return LifelineSocket(socket)
    }

    private static func advice(for code: Int32, _ port: UInt16) -> String? {
        let unaffected = "Without it, the other nodes take a little longer to notice when this one fails."
        switch code {
        case EADDRINUSE:
            return
                "Another program is using the port; `ss -ltnp 'sport = :\(port)'` shows which. Stop it and restart "
                + "bramble, or set a different port under [cluster], the same on every node. \(unaffected)"
        case EACCES, EPERM: return "Ports below 1024 need root or the capability CAP_NET_BIND_SERVICE. \(unaffected)"
        default: return unaffected
        }
    }

    /// When `resume` is to be called.
    var nextDeadline: Instant? { pausedUntil }

    /// Deals with what the poller saw.
    func handle(_ event: Poller.Event, at now: Instant) {
        guard event.token != Self.listenerToken else { return accept(at: now) }
        guard let received = connections[event.token.rawValue]?.socket.receive() else { return }
        switch received.reading {
        case .wouldBlock: return
        case .data where connections[event.token.rawValue]?.recordRead(at: now) == true:
            if received.isAsked, isDaemonResponsive(now) {
                connections[event.token.rawValue]?.socket.sendLivenessResponse()
            }
        case .data:
            rejectedCount += 1
            close(event.token.rawValue)
        case .closed: close(event.token.rawValue)
        }
    }

    /// Lets people in again once a pause is over.
    func resumeAccepting(at now: Instant) {
        guard let deadline = pausedUntil, deadline <= now else { return }
        pausedUntil = nil
        for listener in listeners where (try? poller.add(listener.descriptor, token: Self.listenerToken)) == nil {
            pauseAccepting(until: now.advanced(by: Self.resourceErrorBackoff))
        }
    }

    private func accept(at now: Instant) {
        if windowEnd <= now { (windowEnd, acceptCount) = (now.advanced(by: Self.window), 0) }
        for listener in listeners {
            while acceptCount < Self.maxAcceptsPerWindow {
                var source = bramble_endpoint()
                let number = bramble_accept_from(listener.descriptor, &source)
                guard number >= 0 else {
                    if [EAGAIN, EINTR, ECONNABORTED].contains(errno) { break }
                    // The kernel has nothing left for another one, who goes on waiting.
                    return pauseAccepting(until: now.advanced(by: Self.resourceErrorBackoff))
                }
                acceptCount += 1
                admit(LifelineSocket(Descriptor(owning: number)), from: source.ip, at: now)
            }
        }
        // Who waits would wake this thread again and again.
        if acceptCount == Self.maxAcceptsPerWindow { pauseAccepting(until: windowEnd) }
    }

    private func admit(_ socket: LifelineSocket, from ip: IPAddress?, at now: Instant) {
        guard let ip, limiter.acquire(ip) else {
            // Whoever only wants to know whether this program runs is to know it all the same.
            if isDaemonResponsive(now) { socket.sendLivenessResponse() }
            return rejectedCount += 1
        }
        guard (try? poller.add(socket.descriptor, token: .init(nextToken))) != nil else { return limiter.release(ip) }
        connections[nextToken] = Connection(socket: socket, ip: ip)
        nextToken += 1
    }

    private func close(_ token: UInt64) {
        // A descriptor that is closed leaves the poller by itself.
        guard let connection = connections.removeValue(forKey: token) else { return }
        limiter.release(connection.ip)
    }

    private func pauseAccepting(until deadline: Instant) {
        pausedUntil = deadline
        for listener in listeners { try? poller.remove(listener.descriptor) }
    }
}
