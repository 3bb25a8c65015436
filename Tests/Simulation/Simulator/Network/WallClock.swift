import Wire

/// The state of a machine's wall clock.
enum WallClock: Hashable, Sendable {
    case right, unset, farFuture

    /// Returns what the clock shows at a time of the network, in milliseconds since 1970.
    func milliseconds(at now: Instant) -> UInt64 {
        let start: UInt64 =
            switch self {
            case .right: 1_800_000_000_000
            case .unset: 0
            case .farFuture: 4_000_000_000_000
            }
        return start + UInt64(now.nanoseconds / 1_000_000)
    }
}
