internal import Wire

/// Limits the connections to a `LifelineListener`, because each costs memory and any host on the network can connect.
///
/// At a limit, the new connection is rejected. Evicting old ones instead would let any host break members' lifelines at
/// will. Some slots are reserved for members.
struct LifelineConnectionLimiter {
    /// A node needs only one connection, but those of its earlier runs linger until the kernel times them out.
    static let maxPerAddress = 4
    /// The limit for addresses without a known member, which include members that were only just discovered.
    static let maxNonMembers = 64
    static let maxConnections = 256

    /// The addresses of known members.
    var members: Set<IPAddress> = []
    /// The number of open connections per address.
    private(set) var connectionCounts: [IPAddress: Int] = [:]
    private var total = 0

    /// Takes a slot for a connection from `ip`. Returns false if a limit is reached.
    mutating func acquire(_ ip: IPAddress) -> Bool {
        guard total < Self.maxConnections, connectionCounts[ip, default: 0] < Self.maxPerAddress else { return false }
        guard members.contains(ip) || nonMemberCount < Self.maxNonMembers else { return false }
        connectionCounts[ip, default: 0] += 1
        total += 1
        return true
    }

    /// Frees the slot of a connection from `ip`.
    mutating func release(_ ip: IPAddress) {
        guard let count = connectionCounts[ip] else { return }
        connectionCounts[ip] = count > 1 ? count - 1 : nil
        total -= 1
    }

    /// Recomputed on each use because membership changes. That is cheap: at most 256 entries, a few times a second.
    private var nonMemberCount: Int { connectionCounts.reduce(0) { members.contains($1.key) ? $0 : $0 + $1.value } }
}
