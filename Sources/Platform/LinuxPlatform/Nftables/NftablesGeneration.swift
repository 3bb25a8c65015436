internal import CLinux

/// Reads the packet filter's generation counter, which every transaction of any program increments.
public final class NftablesGeneration {
    private let socket: NetlinkSocket
    private var sequence: UInt32 = 0

    /// Opens a socket in the calling thread's network namespace.
    public init() throws(SystemError) { socket = try NetlinkSocket(protocol: NETLINK_NETFILTER) }

    /// The current generation; nil if the kernel doesn't tell.
    public func current() -> UInt32? {
        sequence &+= 1
        // NFNL_SUBSYS_NFTABLES and NFT_MSG_GETGEN. The reply's first attribute is NFTA_GEN_ID.
        let request = NetlinkRequest(netfilterSubsystem: 10, command: 16, flags: NLM_F_ACK)
        let reply = try? socket.dump(request, sequence: sequence, operation: "ask the packet filter").first
        return reply?.attributes(after: 4)[1]?.hostInteger(UInt32.self, at: 0).map(UInt32.init(bigEndian:))
    }
}
