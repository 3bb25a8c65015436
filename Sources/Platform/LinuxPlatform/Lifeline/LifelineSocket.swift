internal import CLinux
internal import Glibc
internal import Wire

/// A non-blocking TCP socket for port probes and lifelines (idle connections whose closing reveals a dead peer). Closed
/// on deinitialization.
final class LifelineSocket {
    /// The result of a read.
    enum ReadResult: Hashable {
        /// No data is available.
        case wouldBlock
        /// Data was read.
        case data
        /// The connection was closed or failed.
        case closed
    }

    /// The result of a connection attempt.
    enum ConnectResult: Hashable {
        case inProgress
        case connected
        /// Nothing listens on the peer's port (ECONNREFUSED).
        case refused
        /// The connection was accepted and immediately reset, for example by a listener that is shutting down.
        case reset
        /// The peer is unreachable, or the local kernel is out of resources.
        case failed
    }

    /// TCP keepalive settings, in seconds, that detect a vanished peer within 16 seconds. They only free the
    /// connection: advertisements reveal a dead node much sooner.
    private static let keepAlive: (idle: Int32, interval: Int32) = (10, 2)

    private let socket: Descriptor

    /// Takes ownership of a TCP socket and configures it.
    init(_ socket: consuming Descriptor) {
        bramble_enable_keepalive(socket.rawValue, Self.keepAlive.idle, Self.keepAlive.interval)
        // Disable Nagle's algorithm, so that a probe does not wait for the previous one's ACK.
        _ = bramble_set_option(socket.rawValue, Int32(IPPROTO_TCP), TCP_NODELAY, 1)
        self.socket = socket
    }

    /// Creates an unconnected socket for the address family of `ip`.
    convenience init(for ip: IPAddress) throws(SystemError) {
        let type = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue)
        self.init(try .socket(ip.isIPv4 ? AF_INET : AF_INET6, type, 0, "a TCP socket"))
    }

    /// The file descriptor to poll: for writing while connecting, then for reading.
    var descriptor: Int32 { socket.rawValue }

    /// Starts connecting; never blocks.
    func connect(to address: SocketAddress) -> ConnectResult {
        var endpoint = bramble_endpoint(address.ip, port: address.port, interface: address.interface)
        guard bramble_connect(socket.rawValue, &endpoint) != 0 else { return .connected }
        return Self.connectResult(errno)
    }

    /// Returns the result of `connect(to:)`. Call this once the socket is writable.
    func finishConnect() -> ConnectResult {
        let code = bramble_take_socket_error(socket.rawValue)
        guard code == 0 else { return Self.connectResult(code) }
        return bramble_is_connected(socket.rawValue) != 0 ? .connected : .inProgress
    }

    private static func connectResult(_ code: Int32) -> ConnectResult {
        switch code {
        case EINPROGRESS, EINTR: .inProgress
        case ECONNREFUSED: .refused
        case ECONNRESET, EPIPE: .reset
        default: .failed
        }
    }

    /// The local address, once connected.
    var localAddress: IPAddress? {
        var local = bramble_endpoint()
        return bramble_local_endpoint(socket.rawValue, &local) == 0 ? local.ip : nil
    }

    /// Sends a byte that the peer's kernel acknowledges at once, even if its process hangs.
    /// - Returns: whether the byte was transmitted. During TCP loss recovery it may only be queued.
    func sendProbe() -> Bool { send([0]) && bramble_unsent_bytes(socket.rawValue) <= 0 }

    /// The liveness request and response bytes (ASCII ENQ and ACK). Versions that do not know the request discard it.
    static let (livenessRequest, livenessResponse) = (UInt8(0x05), UInt8(0x06))

    /// Sends a liveness request, which only the peer process can answer, not its kernel.
    func sendLivenessRequest() -> Bool { send([Self.livenessRequest]) }

    /// Tells the peer that this process is responsive. Older versions discard the tag.
    func sendLivenessResponse(tag: [UInt8]) { _ = send([Self.livenessResponse] + tag) }

    private func send(_ bytes: [UInt8]) -> Bool {
        Glibc.send(socket.rawValue, bytes, bytes.count, Int32(MSG_DONTWAIT) | Int32(MSG_NOSIGNAL)) == bytes.count
    }

    /// Whether all sent data has been acknowledged.
    var isAcknowledged: Bool { bramble_unacked_bytes(socket.rawValue) == 0 }

    /// The number of acknowledged segments, including by SACK (tcpi_delivered); nil if the kernel does not report it.
    var deliveredSegments: Int64? {
        let count = bramble_delivered_segments(socket.rawValue)
        return count < 0 ? nil : Int64(count)
    }

    /// Reads and discards up to 32 bytes; never blocks.
    func discardInput() -> ReadResult { receive().result }

    /// Reads up to 32 bytes without blocking.
    func receive() -> (result: ReadResult, bytes: [UInt8]) {
        var buffer: (UInt64, UInt64, UInt64, UInt64) = (0, 0, 0, 0)
        let count = withUnsafeMutableBytes(of: &buffer) {
            recv(socket.rawValue, $0.baseAddress, $0.count, Int32(MSG_DONTWAIT))
        }
        if count > 0 {
            return (.data, withUnsafeBytes(of: &buffer) { Array($0.prefix(count)) })
        }
        return (count < 0 && (errno == EAGAIN || errno == EINTR) ? .wouldBlock : .closed, [])
    }
}
