/// The settings that a running node can change: see ``Node/reconfigure(_:at:)``.
public struct LiveSettings: Hashable, Sendable {
    /// How advertisements are sent.
    public enum Mode: Hashable, Sendable {
        /// Encrypted and authenticated with the cluster key, like gossip.
        case sealed
        /// As plain VRRP packets, so that third-party routers can join the group (RFC 9568 §5.1).
        case standard
    }

    /// The default of `interval`.
    public static let defaultInterval: UInt16 = 2

    /// The port of this node's web server.
    public var httpPort: UInt16
    /// The fixed floating addresses of the cluster.
    public var floatingAddresses: [FloatingAddress]
    /// The VRID for the floating address leased by DHCP; nil if DHCP is not used.
    public var leasedRouterID: UInt8?
    /// The VRRP priority, 1 to 254 (RFC 9568 §5.2.4).
    public var priority: UInt8
    /// The time between advertisements in centiseconds, 1 to 4095 (RFC 9568 §5.2.7).
    public var interval: UInt16
    /// Whether slow and lossy links extend the timeouts that follow from `interval`: only at its default.
    public var adaptsTimeouts: Bool { interval == Self.defaultInterval }
    /// Whether a node of a higher priority takes over from a healthy Active node.
    public var preempt: Bool
    /// How long after startup a higher-priority node waits before it preempts a healthy Active node.
    public var preemptDelay = Duration.zero
    /// How advertisements are sent.
    public var mode = Mode.sealed
    /// Whether multiple floating addresses are rebalanced across the nodes.
    public var rebalancesAddresses = true
    /// Whether the holder uses the MAC address of the VRID, which only one node at a time may do (RFC 9568 §7.3).
    public var usesVirtualMAC = false

    /// Creates settings for sealed mode, without DHCP.
    public init(
        httpPort: UInt16, floatingAddresses: [FloatingAddress], priority: UInt8 = 100,
        interval: UInt16 = defaultInterval, preempt: Bool = false
    ) {
        self.httpPort = httpPort
        self.floatingAddresses = floatingAddresses
        self.priority = priority
        self.interval = interval
        self.preempt = preempt
    }
}
