internal import Membership
internal import Wire

/// What is known of the troubles between this node and others, and by which knocks.
struct Diagnosis: Sendable {
    /// One trouble that holds now.
    struct Finding: Hashable, Sendable {
        let problem: ClusterProblem
        var evidence: ClusterProblem.Evidence
        let since: Instant
    }

    private struct ProbeState: Sendable {
        var result: TCPProbeResult?
        var nextAt: Instant
        /// How often in a row nothing was heard.
        var silentCount = 0
        /// How often in a row the kernel accepted, and nobody answered.
        var acceptedCount = 0
    }

    /// The time between two looks: people are told within it.
    static let checkInterval = Duration.seconds(1)
    /// The time between two knocks at one door.
    private static let probeInterval = Duration.seconds(30)
    /// The same where nothing was heard: the kernel takes seconds to find out that nobody has an address any more.
    private static let silentProbeInterval = Duration.seconds(5)
    /// How many times that is doubled at most where only the kernel accepts: what a daemon that hangs has not taken yet fills
    /// its queue, and then nobody could see any more that it hangs.
    private static let maxBackoffDoublings = 5
    /// How many doors of dead members are knocked at.
    private static let maxProbedMembers = 16

    /// What holds, in the order in which it is told.
    private(set) var findings: [Finding] = []
    /// When to look again.
    private(set) var nextCheckAt: Instant
    private var probes: [NodeID: ProbeState] = [:]
    /// Whether the gateway of this network answered last; nil if there is none, or it was not asked.
    private var isGatewayReachable: Bool?
    private var nextGatewayProbeAt = Instant.zero
    /// What the nodes serve.
    var releaseMismatch = ReleaseMismatchDetector()
    /// Since when none of the others is heard.
    private var aloneSince: Instant?

    init(at now: Instant) { nextCheckAt = now.advanced(by: Self.checkInterval) }

    /// Whom to knock at now. Doors of those that are not dead any more are forgotten.
    mutating func takeDueProbes(for dead: [LifelinePeer], isAlone: Bool, now: Instant) -> [TCPProbeTarget] {
        probes = probes.filter { probe in dead.contains { $0.node == probe.key } }
        if isAlone, aloneSince == nil {
            // What was heard of their machines before says nothing of now.
            probes = probes.mapValues { _ in ProbeState(nextAt: now) }
        }
        aloneSince = isAlone ? aloneSince ?? now : nil
        var targets: [TCPProbeTarget] = []
        for peer in dead.prefix(Self.maxProbedMembers) where (probes[peer.node]?.nextAt ?? now) <= now {
            probes[peer.node, default: ProbeState(nextAt: now)].nextAt = now.advanced(by: Self.probeInterval)
            targets.append(.member(peer))
        }
        if !isAlone {
            (isGatewayReachable, nextGatewayProbeAt) = (nil, .zero)
        } else if nextGatewayProbeAt <= now {
            nextGatewayProbeAt = now.advanced(by: Self.checkInterval * 5)
            targets.append(.gateway)
        }
        return targets
    }

    /// A knock has been answered, or has not.
    mutating func recordProbe(_ target: TCPProbeTarget, _ result: TCPProbeResult?, at now: Instant) {
        switch target {
        case .member(let peer):
            guard var probe = probes[peer.node] else { break }
            probe.silentCount = result == .silent ? probe.silentCount + 1 : 0
            probe.acceptedCount = result == .accepted ? probe.acceptedCount + 1 : 0
            // Silence once may be a lost datagram.
            if result != .silent || probe.result == nil || probe.silentCount > 1 { probe.result = result }
            if result == .silent { probe.nextAt = now.advanced(by: Self.silentProbeInterval) }
            if probe.acceptedCount > 1 {
                let doublings = min(probe.acceptedCount - 1, Self.maxBackoffDoublings)
                probe.nextAt = now.advanced(by: Self.probeInterval * (1 << doublings))
            }
            probes[peer.node] = probe
        // Who refuses, or is there and keeps silent, is there.
        case .gateway: isGatewayReachable = result.map { $0 != .unreachable }
        }
        nextCheckAt = min(nextCheckAt, now)
    }

    /// What a knock at a member's machine came to; nil if that is not known, or it came to nothing.
    func probeResult(of node: NodeID) -> TCPProbeResult? { probes[node]?.result.flatMap { $0 == .silent ? nil : $0 } }

    /// Whether it is this node that is cut off, when none of the others is heard. Not if the gateway is there, or one of
    /// their machines, which have a moment to answer.
    func isCutOff(at now: Instant) -> Bool {
        guard let aloneSince, aloneSince.advanced(by: Self.checkInterval) <= now else { return false }
        return isGatewayReachable != true
            && !probes.values.contains { [.refused, .accepted, .answered].contains($0.result) }
    }

    /// Takes over what holds now.
    /// - Returns: what is new, and what is over.
    mutating func replaceFindings(
        with current: [(trouble: ClusterProblem, evidence: ClusterProblem.Evidence)], at now: Instant
    ) -> (new: [Finding], over: [ClusterProblem]) {
        nextCheckAt = now.advanced(by: Self.checkInterval)
        let before = findings
        findings = current.map { problem, evidence in
            let since = before.first { $0.problem.ignoringProbeResult == problem.ignoringProbeResult }?.since ?? now
            return Finding(problem: problem, evidence: evidence, since: since)
        }
        let new = findings.filter { finding in !before.contains { $0.problem == finding.problem } }
        let resolved = before.map(\.problem).filter { problem in
            !findings.contains { $0.problem.ignoringProbeResult == problem.ignoringProbeResult }
        }
        return (new, resolved)
    }

    func hasProblem(_ predicate: (ClusterProblem) -> Bool) -> Bool { findings.contains { predicate($0.problem) } }
}
