internal import LinuxPlatform

/// The event sources of the node thread. All poller tokens are defined here, so that they are unique.
enum WakeSource: UInt64 {
    case mailbox
    case gossip4
    case gossip6
    /// The kernel's notifications of link and address changes.
    case network
    /// ARP and NDP packets for conflict detection.
    case addressClaims
    /// Advertisements in standard mode.
    case advertisements
    case dhcp
    /// A TCP port probe. Several can run at once, each with a token from `portProbeTokens`.
    case portProbe
    /// An outbound lifeline. Each has a token from `lifelineTokens`.
    case lifeline

    static let portProbeTokens: Range<UInt64> = 1 << 31..<1 << 32
    static let lifelineTokens: Range<UInt64> = 1 << 32..<UInt64.max

    /// Finds the source of a token; nil if the token is unknown.
    init?(_ token: Poller.Token) {
        switch token.rawValue {
        case Self.portProbeTokens: self = .portProbe
        case Self.lifelineTokens: self = .lifeline
        default: self.init(rawValue: token.rawValue)
        }
    }

    /// The token of a source that has only one descriptor.
    var token: Poller.Token { Poller.Token(rawValue) }
}
