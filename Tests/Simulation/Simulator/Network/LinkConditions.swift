import Wire

/// The delay and impairments of a link. Probabilities are per datagram, in 0...1.
struct LinkConditions: Hashable, Sendable {
    /// The minimum latency.
    var delay: Duration = .microseconds(200)
    /// The maximum extra latency, uniformly distributed.
    var jitter: Duration = .zero
    /// The probability of a drop.
    var loss: Double = 0
    /// The probability of a second delivery.
    var duplication: Double = 0
    /// The probability of an extra `reorderDelay`, so that later datagrams overtake it.
    var reordering: Double = 0
    var reorderDelay: Duration = .milliseconds(20)
    /// The probability that an attacker records the datagram and sends it again later.
    var replay: Double = 0
    /// The maximum delay of a replay.
    var replayDelay: Duration = .seconds(10)
    /// The maximum number of frames in flight. Further ones are dropped.
    var capacity = 256

    /// A healthy switched network.
    static let lan = LinkConditions()
    /// Poor Wi-Fi.
    static let rough = LinkConditions(
        delay: .microseconds(500), jitter: .milliseconds(4), loss: 0.03, duplication: 0.02, reordering: 0.02,
        reorderDelay: .milliseconds(8), replay: 0.005)
}

/// Counts of what happened to frames and hosts. Tests use them to verify that an injected fault had an effect.
struct FaultCounters: Hashable, Sendable {
    var sent = 0
    /// The payload of the datagrams among them.
    var sentBytes = 0
    var delivered = 0
    var lost = 0
    var duplicated = 0
    /// Frames with a latency above `longDelay`.
    var delayed = 0
    /// Frames that got the extra `reorderDelay`.
    var heldBack = 0
    /// Frames that arrived after a later one on the same link.
    var reordered = 0
    var replayed = 0
    /// Frames dropped on a cut link: the sum of the next three.
    var cut = 0
    /// Dropped while the opposite direction was open.
    var cutOneWay = 0
    /// Dropped between two hosts that no third host connects.
    var cutByFullPartition = 0
    /// Dropped between two hosts that a third host connects.
    var cutByPartialPartition = 0
    /// Frames delayed by a clog.
    var clogged = 0
    /// Frames dropped because the link was at capacity.
    var overflowed = 0
    /// Datagrams dropped because a hung process's socket was full.
    var socketOverflows = 0
    /// Sent to an address that no host has, or to a host that does not run.
    var undeliverable = 0
    var forged = 0
    /// Abrupt ends of any kind: kills, power cuts and forced restarts.
    var crashes = 0
    /// The crashes that `Fault.crash` caused.
    var kills = 0
    var hangs = 0
    var resumes = 0
    /// Lifelines that ended because a process did.
    var lifelinesEnded = 0
    /// Lifelines that broke although both processes ran on.
    var lifelinesBroken = 0
    var livenessReplies = 0
    var tcpProbes = 0
    var publications = 0
    var rollbacks = 0
    var fullDisks = 0
    var corruptions = 0
    /// Drains that were requested on another host.
    var remoteDrains = 0
    var settingChanges = 0
    var protectionChanges = 0
    /// Changes that a check refuses, or that fail their verification.
    var badChanges = 0
    var fileEdits = 0
    /// Publications and removals of hosted sites.
    var siteChanges = 0
    var tokenChanges = 0
    var wrongClocks = 0
    var unplugs = 0
    var restarts = 0
    var restartsWithoutDisk = 0
    var powerCuts = 0
    var diskClones = 0
    /// Stalls of slow hosts.
    var stalls = 0
    var clockJumps = 0
    var addressChanges = 0
    /// Completed graceful stops.
    var stops = 0
    var drains = 0
    var healthFailures = 0
    var rotations = 0
    /// Addresses taken away by the kernel because no one renewed them.
    var leasesExpired = 0

    /// More than the latency of any healthy link.
    static let longDelay = Duration.milliseconds(2)
}
