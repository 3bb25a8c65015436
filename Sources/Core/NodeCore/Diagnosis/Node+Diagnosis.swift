internal import Membership
internal import VRRP
public import Wire

extension Node {
    /// Reports the result of `Action.probeTCP`; nil if there was nothing to probe.
    public mutating func tcpProbeCompleted(_ target: TCPProbeTarget, _ result: TCPProbeResult?, at now: Instant)
        -> [Action]
    {
        guard !isStopped else { return [] }
        if case .conflictingHost(let ip) = target { return conflictingHostProbed(ip, result, at: now) }
        diagnosis.recordProbe(target, result, at: now)
        return []
    }

    /// Checks for problems between this node and others when a check is due, and logs the changes.
    mutating func diagnose(at now: Instant, into actions: inout [Action]) {
        guard diagnosis.nextCheckAt <= now else { return }
        let members = membership.members
        // Skip addresses that a present member uses now: the machine may have a new SD card, and so a new node ID.
        let addressesInUse = Set(members.filter(\.state.isPresent).compactMap(\.address))
        let dead = members.filter { $0.state == .dead }.compactMap { member in
            member.address.flatMap { addressesInUse.contains($0) ? nil : LifelinePeer(node: member.id, address: $0) }
        }
        let isAlone = !membershipView.hasPresentPeers && membershipView.hasDeadPeers
        actions += diagnosis.takeDueProbes(for: dead, isAlone: isAlone, now: now).map { .probeTCP($0) }
        let linkProblems = detectBadLinks(among: members, at: now, into: &actions)
        let (new, resolved) = diagnosis.replaceFindings(
            with: detectProblems(at: now) + linkProblems + detectReleaseMismatches(at: now),
            at: now)
        actions += resolved.map { .log(.problemResolved($0, name: memberName(of: $0))) }
        // A duplicate node ID was already logged when it was detected.
        for finding in new where finding.problem != .duplicateIdentity {
            actions.append(
                .log(.problemDetected(finding.problem, name: memberName(of: finding.problem), finding.evidence)))
        }
    }

    /// All current problems except bad links and release mismatches, most harmful first.
    private func detectProblems(at now: Instant) -> [Diagnosis.Detection] {
        var found: [Diagnosis.Detection] = []
        // With the link down no peer is reachable, and `Health` already reports why.
        let isLinkDown = health.reasons.contains(where: \.isLinkDown)
        if !isLinkDown, !membershipView.hasPresentPeers, membershipView.hasDeadPeers, diagnosis.isCutOff(at: now) {
            found.append((.isolated, .init()))
        }
        if let duplicateIdentity {
            found.append((.duplicateIdentity, .init(sources: duplicateIdentity.source.map { [$0] } ?? [])))
        }
        guard !isLinkDown else { return found }
        let pathFaults = membership.pathFaults(at: now)
        found += pathFaults.map { (.pathFault($0.node, $0.fault), .init()) }
        let sources = link.drops.sources(at: now)
        let keyMismatches = keyMismatchProblems(among: sources)
        found += keyMismatches
        for member in membership.members where member.state == .dead {
            if pathFaults.contains(where: { $0.node == member.id }) { continue }
            let result = diagnosis.probeResult(of: member.id)
            // Undecryptable datagrams do not prove their sender, so a key mismatch is reported in addition, not
            // instead.
            let hasKeyMismatch = keyMismatches.contains { $0.problem.node == member.id }
            let problem: ClusterProblem =
                switch result {
                case .answered where !hasKeyMismatch: .udpBlocked(member.id, hasAnswered: true)
                case .accepted where !hasKeyMismatch:
                    member.info.answersTCPProbes ? .hung(member.id) : .udpBlocked(member.id, hasAnswered: false)
                default: .dead(member.id, result)
                }
            found.append((problem, .init()))
        }
        found += versionMismatches(at: now).map { ($0, .init()) }
        for problem in [ClusterProblem.unanswered] + ClusterProblem.UnreadableReason.allCases.map({ .unreadable($0) }) {
            let matching = sources.filter { self.problem(indicatedBy: $0) == problem }.sorted { $0.count > $1.count }
            guard !matching.isEmpty else { continue }
            let topSources = matching.prefix(ClusterProblem.Evidence.maxSources).map(\.ip)
            found.append((problem, .init(count: matching.reduce(0) { $0 &+ $1.count }, sources: topSources)))
        }
        return found
    }

    /// A problem for each in-service node that serves a different release than the rest.
    private mutating func detectReleaseMismatches(at now: Instant) -> [Diagnosis.Detection] {
        let own = session.node
        var releases = [own: health.isServing && !isDraining ? servedReleasePrefix : 0]
        for member in membershipView.presentMembers
        where member.state == .alive && member.info.isServing && !member.info.isDraining {
            releases[member.id] = member.info.release
        }
        let leader = routers.first.flatMap { $0.vrrp.state == .active ? own : $0.holder }
        return diagnosis.releaseMismatch.update(releases.filter { $0.value != 0 }, leader: leader, at: now)
            .map { (.releaseMismatch($0, isOwn: $0 == own), .init()) }
    }

    /// How long a message of an unsupported protocol version is reported.
    private static let versionMismatchTimeout = Duration.seconds(60)

    /// A problem for each node known to have the cluster key but no protocol version in common with this node.
    private func versionMismatches(at now: Instant) -> [ClusterProblem] {
        let supported = membership.configuration.versions
        let present = membership.members.filter(\.state.isPresent)
        let members = present.filter { !$0.info.versions.overlaps(supported) }
        let others = membership.versionMismatches.filter { other in
            other.receivedAt.duration(to: now) < Self.versionMismatchTimeout
                && !members.contains { $0.id == other.sender.node }
                // Skip nodes that have since restarted and are understood.
                && !present.contains { $0.id == other.sender.node && $0.session != other.sender }
        }
        return members.map { .versionMismatch($0.id, isNewer: $0.info.versions.lowerBound > supported.upperBound) }
            + others.map { .versionMismatch($0.sender.node, isNewer: $0.isNewer) }
    }

    /// The problem that one source's dropped datagrams indicate; nil if they are harmless or come from a known node.
    private func problem(indicatedBy source: DropCounts.Source) -> ClusterProblem? {
        if source.node.map(isKnownNode) == true { return nil }
        return switch source.reason {
        // Share probes come from a floating address, where no challenge reaches their sender.
        case .unverified:
            source.isPersistent && !routers.contains(where: { $0.contains(source.ip) }) ? .unanswered : nil
        case .otherCluster: isAwaitingAdmission(source.ip) ? nil : .unreadable(.otherKey)
        case .droppedKey: source.isPersistent ? .unreadable(.droppedKey) : nil
        // A single datagram may be stray or corrupted.
        case .forged: source.isPersistent ? .unreadable(.forged) : nil
        case .unknownVersion: source.isPersistent ? .unreadable(.otherVersion) : nil
        default: nil
        }
    }

    /// Whether a node at this address awaits admission. Its different key is expected, and the pairing status lists it.
    private func isAwaitingAdmission(_ ip: IPAddress) -> Bool {
        guard let pairing, !pairing.isAskingToJoin else { return false }
        return pairing.isAwaitingAdmission(at: ip)
    }

    /// Whether the node ID belongs to a current or former member, as opposed to a neighbouring cluster.
    private func isKnownNode(_ node: NodeID) -> Bool {
        startup.storedPeerNames[node] != nil || membership.members.contains { $0.id == node }
    }

    /// One problem per known node that a key change has separated from this node, merged over its source addresses.
    private func keyMismatchProblems(among sources: [DropCounts.Source]) -> [Diagnosis.Detection] {
        var found: [Diagnosis.Detection] = []
        for source in sources {
            guard let problem = keyMismatchProblem(from: source) else { continue }
            if let index = found.firstIndex(where: { $0.problem.node == problem.node }) {
                found[index].evidence.add(source.count, from: source.ip)
            } else {
                found.append((problem, .init(count: source.count, sources: [source.ip])))
            }
        }
        return found
    }

    /// The key mismatch that these dropped datagrams indicate, if any. Ignores datagrams in flight during a rotation,
    /// and nodes that have since rejoined.
    private func keyMismatchProblem(from source: DropCounts.Source) -> ClusterProblem? {
        guard let node = source.node, source.isPersistent, isKnownNode(node) else { return nil }
        guard !membershipView.presentPeers.contains(where: { $0.node == node }) else { return nil }
        return .keyMismatch(node, isDropped: source.reason == .droppedKey)
    }

    /// The problems for the snapshot. Members with the same problem are sorted by name.
    var problemReports: [NodeSnapshot.ProblemReport] {
        var named = diagnosis.findings.map { (finding: $0, name: memberName(of: $0.problem)) }
        var start = named.startIndex
        while start < named.endIndex {
            let first = named[start].finding.problem
            let end =
                named[start...].firstIndex {
                    $0.finding.problem.name != first.name || ($0.finding.problem.node == nil) != (first.node == nil)
                } ?? named.endIndex
            named[start..<end].sort { NameOrder.isBefore($0.name, $1.name) }
            start = end
        }
        return named.map { finding, name in
            var text = finding.problem.text(memberName: name, evidence: finding.evidence)
            if finding.problem == .unreadable(.otherKey), let pairing, pairing.acceptsAdmission {
                text = ClusterProblem.admissionText(
                    fingerprint: pairing.publicKey.fingerprint, evidence: finding.evidence)
            }
            return .init(problem: finding.problem, text: text, since: finding.since)
        }
    }

    /// The affected member's display name; empty if the problem concerns no single member.
    private func memberName(of problem: ClusterProblem) -> String {
        guard let node = problem.node else { return "" }
        let members = membership.members
        let name = members.first { $0.id == node }?.info.name ?? startup.storedPeerNames[node] ?? ""
        if name.isEmpty { return node.short }
        // Append the node ID if the name is ambiguous.
        return members.contains { $0.id != node && $0.info.name == name } ? "\(name) (\(node.short))" : name
    }
}
