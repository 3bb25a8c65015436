internal import CLinux
internal import Glibc

/// A netlink socket, used either for requests or to receive multicast notifications.
final class NetlinkSocket: Sendable {
    private let socket: Descriptor

    /// Opens a socket for requests (`groups` 0), or subscribes to the groups in an RTMGRP mask.
    ///
    /// The default `protocol`, rtnetlink, covers links, addresses and neighbours.
    init(groups: UInt32 = 0, protocol: Int32 = NETLINK_ROUTE) throws(SystemError) {
        socket = try .socket(AF_NETLINK, Int32(SOCK_RAW.rawValue), `protocol`, "a netlink socket")
        try check(bramble_bind_netlink(socket.rawValue, groups), "bind a netlink socket")
        // The kernel replies synchronously. The timeout only guards against an unexpected hang.
        var receiveTimeout = timeval(tv_sec: 1, tv_usec: 0)
        setsockopt(socket.rawValue, SOL_SOCKET, SO_RCVTIMEO, &receiveTimeout, socklen_t(MemoryLayout<timeval>.size))
        if groups != 0 { _ = bramble_set_option(socket.rawValue, SOL_SOCKET, SO_RCVBUF, 1 << 18) }
    }

    var descriptor: Int32 { socket.rawValue }

    /// Sends a request and waits for its ACK. Returns nil on success, otherwise the errno.
    func execute(_ request: NetlinkRequest, sequence: UInt32) -> Int32? {
        let bytes = request.encoded(sequence: sequence)
        guard send(socket.rawValue, bytes, bytes.count, 0) == bytes.count else { return errno }
        while true {
            switch receive(flags: 0) {
            case .failed(let code): return code
            case .messages(let messages):
                for message in messages where message.sequence == sequence && message.type == UInt16(NLMSG_ERROR) {
                    let code = message.payload.hostInteger(Int32.self, at: 0) ?? -EBADMSG
                    return code == 0 ? nil : -code
                }
            }
        }
    }

    /// Sends a request and collects the replies until NLMSG_DONE or an ACK. If that carries an error, the partial result
    /// is discarded.
    func dump(_ request: NetlinkRequest, sequence: UInt32, operation: String) throws(SystemError) -> [NetlinkMessage] {
        let bytes = request.encoded(sequence: sequence)
        guard send(socket.rawValue, bytes, bytes.count, 0) == bytes.count else { throw .fromErrno(operation) }
        var replies: [NetlinkMessage] = []
        while true {
            switch receive(flags: 0) {
            case .failed(let code): throw SystemError(operation: operation, code: code)
            case .messages(let messages):
                for message in messages where message.sequence == sequence {
                    let code = message.payload.hostInteger(Int32.self, at: 0)
                    switch Int32(message.type) {
                    case NLMSG_DONE where (code ?? 0) == 0, NLMSG_ERROR where code == 0: return replies
                    case NLMSG_DONE, NLMSG_ERROR: throw SystemError(operation: operation, code: -(code ?? -EBADMSG))
                    default: replies.append(message)
                    }
                }
            }
        }
    }

    enum Received {
        case messages([NetlinkMessage])
        case failed(Int32)
    }

    /// Receives one datagram. A datagram from another process instead of the kernel yields no messages.
    func receive(flags: Int32, capacity: Int = 32768) -> Received {
        var buffer = [UInt8](repeating: 0, count: capacity)
        var sender: UInt32 = 0
        while true {
            let count = bramble_receive_netlink(socket.rawValue, &buffer, buffer.count, flags, &sender)
            if count < 0 {
                if errno == EINTR { continue }
                return .failed(errno)
            }
            guard count <= buffer.count else { return .failed(EMSGSIZE) }
            return .messages(sender == 0 ? NetlinkMessage.parseAll(in: Array(buffer.prefix(count))) : [])
        }
    }
}
