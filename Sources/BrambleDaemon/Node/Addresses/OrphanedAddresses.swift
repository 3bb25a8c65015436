internal import Wire

/// Floating addresses on an interface that has lost its own addresses. A DHCP client, or whoever sets an interface up
/// anew, takes off everything and gives the same back a moment later: that need not cost the leadership.
struct OrphanedAddresses: Sendable {
    /// How long an interface without its network is waited for: much longer than a lease is renewed in.
    static let gracePeriod = Duration.seconds(2)

    private enum GraceState { case until(Instant), expired }

    private var states: [IPAddress: GraceState] = [:]

    /// When `expire` is to be called.
    var nextDeadline: Instant? {
        states.isEmpty
            ? nil : states.values.compactMap { if case .until(let end) = $0 { end } else { nil } }.min()
    }

    /// Whether the address may stay where it is.
    func isInGracePeriod(_ ip: IPAddress) -> Bool { if case .until = states[ip] { true } else { false } }

    /// Notes whether an address has a network to belong to.
    mutating func update(_ ip: IPAddress, hasNetwork: Bool, at now: Instant) {
        if hasNetwork {
            states[ip] = nil
        } else if states[ip] == nil {
            states[ip] = .until(now.advanced(by: Self.gracePeriod))
        }
    }

    /// Ends the patience whose time has come; says whether there was any.
    mutating func expire(at now: Instant) -> Bool {
        guard let next = nextDeadline, next <= now else { return false }
        for case (let ip, .until(let end)) in states where end <= now { states[ip] = .expired }
        return true
    }
}
