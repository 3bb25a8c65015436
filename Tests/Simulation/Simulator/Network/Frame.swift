import NodeCore
import Wire

/// What travels.
struct Frame {
    enum Content {
        case datagram([UInt8], from: SocketAddress, forged: Bool)
        case announcement(IPAddress)
        /// The lifeline to the sender has ended.
        case lifelineClosed
        /// Nobody listens at the sender's any more.
        case connectionRefused
        /// The sender's kernel acknowledges what came over the lifeline.
        case livenessReply
        /// The way is free again.
        case unclogged
        /// What the receiver's own kernel tells of a knock there.
        case tcpProbeCompleted(SocketAddress, TCPProbeResult)
        /// What was to be fetched from the sender has come, or the connection has broken.
        case fetchCompleted(String)
    }
    let content: Content
    let from: HostID
    let to: HostID
    /// Its number on its way, and what else it is.
    var sequence: UInt64 = 0
    var isDuplicate = false
    var isReplay = false
}

/// What is known of a way: how many were sent, the highest number that was delivered, how many are under way, and
/// until when none arrives.
struct LinkState {
    var sent: UInt64 = 0
    var delivered: UInt64 = 0
    var inFlight = 0
    var cloggedUntil: Instant?
}
