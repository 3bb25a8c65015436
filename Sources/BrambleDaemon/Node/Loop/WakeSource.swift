internal import LinuxPlatform

/// What wakes the node thread. The tokens of its poller are all here, so that no two things have the same.
enum WakeSource: UInt64 {
    case mailbox
    case gossip4
    case gossip6
    /// The kernel tells of links and addresses.
    case network
    /// Somebody says who has an address.
    case addressClaims
    /// Advertisements in standard mode.
    case advertisements
    case dhcp
    /// A knock at another machine's door. There are many at once: each takes its token from `knocks`.
    case portProbe
    /// A lifeline to another node. Each takes its token from `lifelines`.
    case lifeline

    static let portProbeTokens: Range<UInt64> = 1 << 31..<1 << 32
    static let lifelineTokens: Range<UInt64> = 1 << 32..<UInt64.max

    /// What has this token; nil if nothing has.
    init?(_ token: Poller.Token) {
        switch token.rawValue {
        case Self.portProbeTokens: self = .portProbe
        case Self.lifelineTokens: self = .lifeline
        default: self.init(rawValue: token.rawValue)
        }
    }

    /// The token of a source that there is one of.
    var token: Poller.Token { Poller.Token(rawValue) }
}
