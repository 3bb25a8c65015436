public import Wire

/// The measured quality of the link to a member. The defaults describe a healthy cable.
public struct LinkQuality: Hashable, Sendable {
    /// An upper estimate of the round-trip time; zero unless the link is persistently slow.
    public var delay = Duration.zero
    /// The fraction of round trips that fail; zero unless losses recur.
    public var loss = 0.0
    /// Whether the loss is high enough to report. It stays set until a window has none; four after a relapse.
    public var isLossy = false
    /// When the member was last declared dead although it had neither restarted nor hung.
    public var lastOutageAt: Instant?

    /// Creates the quality of a healthy cable.
    public init() {}
}

/// Estimates a link's quality from SWIM's direct pings, so it costs no traffic and works with any version.
///
/// Only recurring delay and loss count. A stall yields one delay sample and no loss, and an outage is one loss burst.
struct LinkEstimator: Sendable {
    private(set) var quality = LinkQuality()
    /// The latest pings, newest first.
    private var pings: [(sequence: UInt32, sentAt: Instant)] = []
    /// The loss window: a set bit for each unanswered ping. The lowest bit is the newest ping.
    private var unanswered: UInt128 = 0
    private var roundTrips: [Duration] = []
    private var lastAckAt = Instant.zero
    /// When the member was declared dead, if no ack has arrived since.
    private var diedAt: Instant?
    /// Whether `isLossy` has been cleared before. A link near the threshold would otherwise keep toggling it.
    private var hasRecovered = false
    /// For how many acks the loss window has been empty.
    private var cleanAcks = 0

    private static let maxSamples = 32
    /// A link is slow if a quarter of its round trips take longer than this.
    private static let slowRoundTrip = Duration.milliseconds(5)
    /// This many fast round trips in a row end that, so that a load spike has no lasting effect.
    private static let samplesUntilFast = 8
    private static let maxDelay = Duration.milliseconds(400)
    /// How many loss bursts in the window count as recurring, and how many make the link lossy.
    private static let minBursts = (recurring: 4, lossy: 8)

    mutating func recordPing(_ sequence: UInt32, at now: Instant) {
        if pings.count == Self.maxSamples { pings.removeLast() }
        pings.insert((sequence, now), at: 0)
        unanswered = unanswered << 1 | 1
    }

    /// Records a direct ack, even one that is too late for its probe.
    mutating func recordAck(_ sequence: UInt32, at now: Instant) {
        guard let age = pings.firstIndex(where: { $0.sequence == sequence }) else { return }
        unanswered &= ~(1 << age)
        // Newer pings may still be answered.
        updateLoss(unanswered >> age)
        // One sample per round trip, as in TCP (RFC 6298 §3).
        if lastAckAt <= pings[age].sentAt { updateDelay(pings[age].sentAt.duration(to: now)) }
        // A hung member would have answered the earlier pings first.
        if let diedAt, diedAt < pings[age].sentAt { quality.lastOutageAt = diedAt }
        (lastAckAt, diedAt) = (now, nil)
    }

    /// Records that the member is dead or has left. The pings since the last answered one don't count as loss.
    mutating func recordDeath(at now: Instant) {
        if unanswered & 1 != 0 { diedAt = now }
        unanswered &= unanswered &+ 1
    }

    /// Forgets losses and outages, because a restart drops pings too.
    mutating func resetLoss() {
        (unanswered, diedAt, quality.lastOutageAt) = (0, nil, nil)
        (quality.loss, quality.isLossy, hasRecovered) = (0, false, false)
    }

    private mutating func updateLoss(_ lost: UInt128) {
        let bursts = (lost & ~(lost >> 1)).nonzeroBitCount
        quality.loss = bursts < Self.minBursts.recurring ? 0 : Double(lost.nonzeroBitCount) / Double(lost.bitWidth)
        cleanAcks = bursts == 0 ? cleanAcks + 1 : 0
        if bursts >= Self.minBursts.lossy { quality.isLossy = true }
        if quality.isLossy, cleanAcks > (hasRecovered ? lost.bitWidth * 3 : 0) {
            (quality.isLossy, hasRecovered) = (false, true)
        }
    }

    private mutating func updateDelay(_ roundTrip: Duration) {
        if roundTrips.count == Self.maxSamples { roundTrips.removeFirst() }
        roundTrips.append(roundTrip)
        quality.delay = .zero
        guard roundTrips.count(where: { $0 > Self.slowRoundTrip }) * 4 >= roundTrips.count,
            roundTrips.suffix(Self.samplesUntilFast).contains(where: { $0 > Self.slowRoundTrip })
        else { return }
        // The longest one may be a stall.
        let peak = roundTrips.sorted().dropLast().last ?? roundTrip
        if peak > Self.slowRoundTrip { quality.delay = min(peak * 2, Self.maxDelay) }
    }
}
