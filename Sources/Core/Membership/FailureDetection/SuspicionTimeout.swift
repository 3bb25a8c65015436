/// Computes Lifeguard's dynamic suspicion timeout (§IV-B), in integer arithmetic so that all machines agree.
enum SuspicionTimeout {
    /// log₂ of 1 to 8, in thousandths.
    private static let logarithms: [Int64] = [0, 1000, 1585, 2000, 2322, 2585, 2807, 3000]

    /// ⌈log₂(members + 1)⌉.
    static func ceilLog2(_ members: Int) -> Int { Int.bitWidth - max(0, members).leadingZeroBitCount }

    /// The minimum timeout for a cluster size. It grows beyond seven members, because gossip then needs more rounds.
    static func minimum(_ base: Duration, members: Int) -> Duration {
        base * max(3, ceilLog2(members)) / 3
    }

    /// The timeout, which falls logarithmically from `maxTimeout` with no confirmations to `minTimeout` with
    /// `expected`.
    ///
    /// If none are expected, because no other member is reachable, waiting longer gains nothing and the minimum
    /// applies.
    static func duration(confirmations: Int, expected: Int, minTimeout: Duration, maxTimeout: Duration) -> Duration {
        let expected = min(expected, logarithms.count - 1)
        guard expected > 0, confirmations < expected else { return minTimeout }
        let thousandths = logarithms[max(0, confirmations)] * 1000 / logarithms[expected]
        return maxTimeout - (maxTimeout - minTimeout) * Int(thousandths) / 1000
    }
}
