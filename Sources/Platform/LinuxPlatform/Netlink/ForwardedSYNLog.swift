internal import CLinux
internal import Glibc
public import Wire

/// Receives the packets that `ShareRules` report through NFLOG (linux/netfilter/nfnetlink_log.h): each forwarded SYN, and
/// the packet that completes its handshake.
public final class ForwardedSYNLog {
    /// What the rules have reported.
    public enum Event: Sendable {
        /// A SYN was forwarded to the node with this address.
        case forwarded(TCPSegment, to: IPAddress)
        /// The client has sent another packet, so its SYN was answered.
        case answered(TCPSegment)
        /// Some reports were dropped.
        case overflow
    }

    /// The longest IP and TCP headers.
    private static let copySize: UInt32 = 120
    /// Enough for the reports of a few hundred milliseconds at the rules' rate limit.
    private static let receiveBufferSize: Int32 = 1 << 20
    private static let maxReads = 2048

    private let socket: NetlinkSocket

    /// Subscribes to a log group. Only one socket in a network namespace can have it.
    public init(group: UInt16) throws(SystemError) {
        socket = try NetlinkSocket(protocol: NETLINK_NETFILTER)
        // SO_RCVBUFFORCE, which ignores net.core.rmem_max.
        _ = bramble_set_option(socket.descriptor, SOL_SOCKET, 33, Self.receiveBufferSize)
        // NFNL_SUBSYS_ULOG and NFULNL_MSG_CONFIG: bind, copy the packet's start, and report each packet at once.
        var request = NetlinkRequest(netfilterSubsystem: 4, command: 1, flags: NLM_F_ACK, resource: group)
        request.appendAttribute(1, [1])
        request.appendAttribute(2, hostBytes(Self.copySize.bigEndian) + [2, 0])
        request.appendAttribute(5, hostBytes(UInt32(1).bigEndian))
        if let code = socket.execute(request, sequence: 1) {
            throw SystemError(operation: "subscribe to the packet filter's log group \(group)", code: code)
        }
    }

    /// The file descriptor to poll for reading.
    public var descriptor: Int32 { socket.descriptor }

    /// Returns the waiting reports; never blocks.
    public func read() -> [Event] {
        var events: [Event] = []
        for _ in 0..<Self.maxReads {
            switch socket.receive(flags: Int32(MSG_DONTWAIT), capacity: 1024) {
            case .messages(let messages): events += messages.compactMap(Self.event)
            case .failed(ENOBUFS), .failed(EMSGSIZE): events.append(.overflow)
            case .failed: return events
            }
        }
        return events
    }

    /// Parses NFULA_PAYLOAD and NFULA_PREFIX.
    private static func event(_ message: NetlinkMessage) -> Event? {
        let attributes = message.attributes(after: 4)
        guard let packet = attributes[9], let segment = try? TCPSegment(packet: packet) else { return nil }
        guard segment.isSYN else { return .answered(segment) }
        return attributes[10].flatMap { IPAddress($0.nullTerminatedString) }.map { .forwarded(segment, to: $0) }
    }
}
