internal import Wire

/// Tracks a grace period for floating addresses whose interface has lost its own addresses. A DHCP client or network
/// manager may remove all addresses and restore them a moment later, which shouldn't cost the leadership.
struct OrphanedAddresses: Sendable {
    /// How long to wait for the network to return: much longer than a DHCP renewal takes.
    static let gracePeriod = Duration.seconds(2)

    private enum GraceState { case until(Instant), expired }

    private var states: [IPAddress: GraceState] = [:]

    /// When `expire` is to be called.
    var nextDeadline: Instant? {
        states.isEmpty
            ? nil : states.values.compactMap { if case .until(let end) = $0 { end } else { nil } }.min()
    }

    /// Whether the address is in its grace period, and so may stay on its interface.
    func isInGracePeriod(_ ip: IPAddress) -> Bool { if case .until = states[ip] { true } else { false } }

    /// Records whether the address still belongs to one of the node's networks.
    mutating func update(_ ip: IPAddress, hasNetwork: Bool, at now: Instant) {
        if hasNetwork {
            states[ip] = nil
        } else if states[ip] == nil {
            states[ip] = .until(now.advanced(by: Self.gracePeriod))
        }
    }

    /// Expires the grace periods that are over. Returns whether there were any.
    mutating func expire(at now: Instant) -> Bool {
        guard let next = nextDeadline, next <= now else { return false }
        for case (let ip, .until(let end)) in states where end <= now { states[ip] = .expired }
        return true
    }
}
