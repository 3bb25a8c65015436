import NodeCore
import Wire

/// A packet or a TCP event on its way to a host.
struct Frame {
    enum Content {
        case datagram([UInt8], from: SocketAddress, forged: Bool)
        /// A gratuitous ARP or an unsolicited neighbour advertisement.
        case announcement(IPAddress)
        /// The lifeline to the sender was closed.
        case lifelineClosed
        /// Reconnecting to the sender was refused.
        case connectionRefused
        /// The sender's kernel has acknowledged a liveness probe.
        case livenessReply
        /// Not a packet: a timer for the end of a clog on this link.
        case unclogged
        /// The receiver's own kernel reports the result of a TCP probe.
        case tcpProbeCompleted(SocketAddress, TCPProbeResult)
        /// The transfer of this file from the sender has finished or failed.
        case fetchCompleted(String)
    }
    let content: Content
    let from: HostID
    let to: HostID
    /// The sequence number on its link, to detect reordering.
    var sequence: UInt64 = 0
    var isDuplicate = false
    var isReplay = false
    /// Whether it waits for the end of a clog.
    var isClogged = false
}

/// The state of the one-way link from one host to another.
struct LinkState {
    var sent: UInt64 = 0
    /// The highest sequence number that was delivered.
    var delivered: UInt64 = 0
    var inFlight = 0
    /// Frames are delayed until then.
    var cloggedUntil: Instant?
}
