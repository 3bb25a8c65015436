/// The intervals and timeouts of DNS failover. All are measured on the monotonic clock of one node.
///
/// A home that is cut off loses the names after at most 25 s and three calls to the provider: 4 s until the next probe
/// starts, three probes that time out, and the challenge timeout.
public enum FailoverTiming {
    /// How often the state machine needs ``Failover/Event/tick``.
    public static let tick = Duration.seconds(1)
    /// How long a probe may take.
    public static let probeTimeout = Duration.seconds(3)
    /// The time between probes of the owner, and of any home whose last probe has failed.
    static let probeInterval = Duration.seconds(3)
    /// The time between probes of a home that may soon get the names.
    static let candidateProbeInterval = Duration.seconds(10)
    /// The time between the owner's probes of other standbys.
    static let standbyProbeInterval = Duration.seconds(30)
    /// After this many failed probes in a row, an address counts as failing.
    static let failureThreshold = 3
    /// How long another home's report counts as evidence.
    static let reportLifetime = Duration.seconds(10)

    /// How often the owner looks for a challenge.
    static let ownerPollInterval = Duration.seconds(4)
    /// How long the owner has to answer a challenge.
    static let challengeTimeout = Duration.seconds(12)
    /// The time between an answer and the next challenge.
    static let challengeInterval = Duration.seconds(6)
    /// After this long, the owner answers a challenge that it has left open, because nobody has taken over.
    static let challengeLifetime = Duration.seconds(45)
    /// How often a standby reads the owner record while the owner works.
    static let standbyPollInterval = Duration.seconds(60)
    /// How often a standby reads a name that the owner hasn't updated yet.
    static let catchUpInterval = Duration.seconds(10)
    /// How often a name is read that is left alone, or that uses Route 53's own failover.
    static let conflictInterval = Duration.seconds(60)
    /// How often the owner checks all names.
    static let verifyInterval = Duration.seconds(300)
    /// How often a standby reads all names.
    static let standbyVerifyInterval = Duration.seconds(1800)
    /// How long the first home waits for another home's probe before it takes names that nobody has.
    static let unverifiedClaimDelay = Duration.seconds(60)
    /// See ``AddressHold``.
    static let addressHold = Duration.seconds(300)
}
