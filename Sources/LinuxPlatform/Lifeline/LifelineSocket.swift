internal import CLinux
internal import Glibc
internal import Wire

/// One end of a lifeline: a TCP connection over which nothing need flow. Closed when the object goes away.
final class LifelineSocket {
    /// What reading came to.
    enum ReadResult: Hashable {
        /// Nothing has come.
        case wouldBlock
        /// Some bytes came, and were thrown away.
        case data
        /// The connection has ended, whichever way.
        case closed
    }

    /// What connecting came to.
    enum ConnectResult: Hashable {
        case inProgress
        case connected
        /// The other kernel says that nobody listens there.
        case refused
        /// It was accepted and ended in one, as by a listener that is on its way out.
        case reset
        /// There is no way there now, or this kernel has nothing left.
        case failed
    }

    /// A peer that vanished is noticed within 16 seconds. Nothing depends on it: advertisements say much sooner that a
    /// node is gone. This is for giving the connection back.
    private static let keepAlive: (idle: Int32, interval: Int32) = (10, 2)

    private let socket: Descriptor

    /// Takes over a connection that was accepted.
    init(_ socket: consuming Descriptor) {
        bramble_keep_alive(socket.rawValue, Self.keepAlive.idle, Self.keepAlive.interval)
        // What is asked must not wait for what was asked before.
        _ = bramble_set_option(socket.rawValue, Int32(IPPROTO_TCP), TCP_NODELAY, 1)
        self.socket = socket
    }

    /// Makes a socket that connects to nobody yet, for an address of this kind.
    convenience init(for ip: IPAddress) throws(SystemError) {
        let type = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue)
        self.init(try .socket(ip.isIPv4 ? AF_INET : AF_INET6, type, 0, "a TCP socket"))
    }

    /// To be watched: for writing while it connects, for reading from then on.
    var descriptor: Int32 { socket.rawValue }

    /// Begins to connect; never blocks.
    func connect(to address: SocketAddress) -> ConnectResult {
        var endpoint = bramble_endpoint(address.ip, port: address.port, interface: address.interface)
        guard bramble_connect(socket.rawValue, &endpoint) != 0 else { return .connected }
        return Self.connectResult(errno)
    }

    /// What became of connecting, once the socket can be written.
    func finishConnect() -> ConnectResult {
        let code = bramble_pending_error(socket.rawValue)
        guard code == 0 else { return Self.connectResult(code) }
        return bramble_has_peer(socket.rawValue) != 0 ? .connected : .inProgress
    }

    private static func connectResult(_ code: Int32) -> ConnectResult {
        switch code {
        case EINPROGRESS, EINTR: .inProgress
        case ECONNREFUSED: .refused
        case ECONNRESET, EPIPE: .reset
        default: .failed
        }
    }

    /// The address at this end, once it is connected.
    var localAddress: IPAddress? {
        var local = bramble_endpoint()
        return bramble_local_endpoint(socket.rawValue, &local) == 0 ? local.ip : nil
    }

    /// Sends a byte, which the other kernel acknowledges at once, whatever its process does.
    /// - Returns: whether it is on its way. After a loss that TCP repairs it may only be queued.
    func sendProbe() -> Bool { send(0) && bramble_unsent(socket.rawValue) <= 0 }

    /// What asks the program at the other end whether it runs, and what says that it does (ENQ and ACK in ASCII). A version
    /// that does not know the question throws it away.
    private static let (livenessRequest, livenessResponse) = (UInt8(0x05), UInt8(0x06))

    /// Asks the program at the other end, which alone can answer, and no kernel in its place.
    func sendLivenessRequest() -> Bool { send(Self.livenessRequest) }

    /// Says that this program runs.
    func sendLivenessResponse() { _ = send(Self.livenessResponse) }

    private func send(_ byte: UInt8) -> Bool {
        var byte = byte
        return Glibc.send(socket.rawValue, &byte, 1, Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL)) == 1
    }

    /// Whether all that was sent has been acknowledged.
    var isAcknowledged: Bool { bramble_unacknowledged(socket.rawValue) == 0 }

    /// How many segments have been acknowledged, those too that arrived where others before them were lost; nil where the
    /// kernel does not tell.
    var deliveredSegments: Int64? {
        let count = bramble_delivered(socket.rawValue)
        return count < 0 ? nil : Int64(count)
    }

    /// Reads a little, never blocking, and throws it away.
    func discardInput() -> ReadResult { receive().reading }

    /// Reads a little, never blocking, and says whether it was asked if this program runs.
    func receive() -> (reading: ReadResult, isAsked: Bool) {
        var buffer: (UInt64, UInt64, UInt64, UInt64) = (0, 0, 0, 0)
        let count = withUnsafeMutableBytes(of: &buffer) {
            recv(socket.rawValue, $0.baseAddress, $0.count, Int32(MSG_DONTWAIT))
        }
        if count > 0 {
            return (.data, withUnsafeBytes(of: &buffer) { $0.prefix(count).contains(Self.livenessRequest) })
        }
        return (count < 0 && (errno == EAGAIN || errno == EINTR) ? .wouldBlock : .closed, false)
    }
}
