internal import Membership
internal import Wire

/// The current problems between this node and others, and the TCP probes used to diagnose them.
struct Diagnosis: Sendable {
    /// A problem that one check has detected.
    typealias Detection = (problem: ClusterProblem, evidence: ClusterProblem.Evidence)

    /// A current problem, with its evidence and start time.
    struct Finding: Hashable, Sendable {
        let problem: ClusterProblem
        var evidence: ClusterProblem.Evidence
        let since: Instant
    }

    private struct ProbeState: Sendable {
        var result: TCPProbeResult?
        var nextAt: Instant
        /// Consecutive probes without any response.
        var silentCount = 0
        /// Consecutive probes that the kernel accepted but the daemon did not answer.
        var acceptedCount = 0
    }

    /// The time between two checks, and so the maximum delay before a problem is logged.
    static let checkInterval = Duration.seconds(1)
    /// The time between two probes of one dead member.
    private static let probeInterval = Duration.seconds(30)
    /// The probe interval after no response. The kernel needs seconds to find out that an address is unreachable.
    private static let silentProbeInterval = Duration.seconds(5)
    /// The backoff while only the kernel accepts. Frequent probes would fill a hung daemon's listen backlog,
    /// after which the hang could no longer be detected.
    private static let backoff = Backoff(from: probeInterval, to: probeInterval * 32)
    /// The maximum number of dead members that are probed.
    private static let maxProbedMembers = 16

    /// The current problems, in reporting order.
    private(set) var findings: [Finding] = []
    private(set) var nextCheckAt: Instant
    private var probes: [NodeID: ProbeState] = [:]
    /// The result of the last gateway probe; nil if there is no gateway or it was not probed.
    private var isGatewayReachable: Bool?
    private var nextGatewayProbeAt = Instant.zero
    var releaseMismatch = ReleaseMismatchDetector()
    /// Since when no peer has been reachable.
    private var aloneSince: Instant?

    init(at now: Instant) { nextCheckAt = now.advanced(by: Self.checkInterval) }

    /// Returns the probes to start now, and forgets members that are no longer dead. If `isAlone` (no peer is
    /// reachable), the gateway is probed too.
    mutating func takeDueProbes(for dead: [LifelinePeer], isAlone: Bool, now: Instant) -> [TCPProbeTarget] {
        probes = probes.filter { probe in dead.contains { $0.node == probe.key } }
        if isAlone, aloneSince == nil {
            // Probe results from before this node lost its last peer are stale.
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

    /// Records the result of a probe (nil if there was nothing to probe), and schedules the next one.
    mutating func recordProbe(_ target: TCPProbeTarget, _ result: TCPProbeResult?, at now: Instant) {
        switch target {
        case .member(let peer):
            guard var probe = probes[peer.node] else { break }
            probe.silentCount = result == .silent ? probe.silentCount + 1 : 0
            probe.acceptedCount = result == .accepted ? probe.acceptedCount + 1 : 0
            // A single silent probe may be packet loss.
            if result != .silent || probe.result == nil || probe.silentCount > 1 { probe.result = result }
            if result == .silent { probe.nextAt = now.advanced(by: Self.silentProbeInterval) }
            if probe.acceptedCount > 1 {
                probe.nextAt = now.advanced(by: Self.backoff.delay(doublings: probe.acceptedCount - 1))
            }
            probes[peer.node] = probe
        // A gateway that refuses or ignores the connection still exists.
        case .gateway: isGatewayReachable = result.map { $0 != .unreachable }
        case .conflictingHost: break
        }
        nextCheckAt = min(nextCheckAt, now)
    }

    /// The last probe result for a member; nil if there is none or the probe got no response.
    func probeResult(of node: NodeID) -> TCPProbeResult? { probes[node]?.result.flatMap { $0 == .silent ? nil : $0 } }

    /// Whether this node, rather than its peers, is cut off from the network. False if the gateway or any peer's
    /// machine is reachable; they get one check interval to respond.
    func isCutOff(at now: Instant) -> Bool {
        guard let aloneSince, aloneSince.advanced(by: Self.checkInterval) <= now else { return false }
        return isGatewayReachable != true
            && !probes.values.contains { [.refused, .accepted, .answered].contains($0.result) }
    }

    /// Replaces the findings with the current problems.
    /// - Returns: The new findings, and the problems that are resolved.
    mutating func replaceFindings(
        with current: [Detection], at now: Instant
    ) -> (new: [Finding], resolved: [ClusterProblem]) {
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
