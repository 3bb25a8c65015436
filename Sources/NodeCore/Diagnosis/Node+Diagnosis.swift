internal import Membership
internal import VRRP
public import Wire

extension Node {
    /// A knock that was asked for has been answered; nil where there was no door to knock at.
    public mutating func tcpProbeCompleted(_ target: TCPProbeTarget, _ result: TCPProbeResult?, at now: Instant)
        -> [Action]
    {
        guard !isStopped else { return [] }
        diagnosis.recordProbe(target, result, at: now)
        return []
    }

    /// Looks, now and then, at what is wrong between this node and others.
    mutating func diagnose(at now: Instant, into actions: inout [Action]) {
        guard diagnosis.nextCheckAt <= now else { return }
        // Where somebody lives now, a knock tells nothing of who was there before: the machine may have a new card.
        let taken = Set(membership.members.filter(\.state.isPresent).compactMap(\.address))
        let dead = membership.members.filter { $0.state == .dead }.compactMap { member in
            member.address.flatMap { taken.contains($0) ? nil : LifelinePeer(node: member.id, address: $0) }
        }
        let isAlone = !membershipView.hasPresentPeers && membershipView.hasDeadPeers
        actions += diagnosis.takeDueProbes(for: dead, isAlone: isAlone, now: now).map { .probeTCP($0) }
        let (new, resolved) = diagnosis.replaceFindings(
            with: detectProblems(at: now) + detectReleaseMismatches(at: now), at: now)
        actions += resolved.map { .log(.problemResolved($0, name: memberName(of: $0))) }
        // The log has told of a double when it was met.
        for finding in new where finding.problem != .duplicateIdentity {
            actions.append(
                .log(.problemDetected(finding.problem, name: memberName(of: finding.problem), finding.evidence)))
        }
    }

    /// All that holds: first what harms most.
    private func detectProblems(at now: Instant) -> [(trouble: ClusterProblem, evidence: ClusterProblem.Evidence)] {
        var found: [(trouble: ClusterProblem, evidence: ClusterProblem.Evidence)] = []
        // Without a link nobody is heard, and the health says why.
        if health.reasons.contains(where: \.isLinkDown) {
            if let duplicateIdentity {
                found.append((.duplicateIdentity, .init(sources: duplicateIdentity.source.map { [$0] } ?? [])))
            }
            return found
        }
        if !membershipView.hasPresentPeers, membershipView.hasDeadPeers, diagnosis.isCutOff(at: now) {
            found.append((.isolated, .init()))
        }
        if let duplicateIdentity {
            found.append((.duplicateIdentity, .init(sources: duplicateIdentity.source.map { [$0] } ?? [])))
        }
        let pathFaults = membership.pathFaults(at: now)
        found += pathFaults.map { (.pathFault($0.node, $0.fault), .init()) }
        let sources = link.drops.sources(at: now)
        let keyMismatches = keyMismatchProblems(among: sources)
        found += keyMismatches
        for member in membership.members where member.state == .dead {
            if pathFaults.contains(where: { $0.node == member.id }) { continue }
            let result = diagnosis.probeResult(of: member.id)
            // Nothing proves who it is that can't be read: that does not take the place of what is known.
            let hasKeyMismatch = keyMismatches.contains { $0.trouble.node == member.id }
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
            let matching = sources.filter { self.problem(of: $0) == problem }.sorted { $0.count > $1.count }
            guard !matching.isEmpty else { continue }
            let topSources = matching.prefix(ClusterProblem.Evidence.maxSources).map(\.ip)
            found.append((problem, .init(count: matching.reduce(0) { $0 &+ $1.count }, sources: topSources)))
        }
        return found
    }

    /// The nodes in service that serve another version of the site than the rest.
    private mutating func detectReleaseMismatches(
        at now: Instant
    ) -> [(trouble: ClusterProblem, evidence: ClusterProblem.Evidence)] {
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

    /// How long a message that is not understood counts as news.
    private static let versionMismatchTimeout = Duration.seconds(60)

    /// The nodes with our key that speak no version of the protocol that is spoken here, as far as that is known.
    private func versionMismatches(at now: Instant) -> [ClusterProblem] {
        let supported = membership.configuration.versions
        let present = membership.members.filter(\.state.isPresent)
        let members = present.filter { !$0.info.versions.overlaps(supported) }
        let others = membership.versionMismatches.filter { other in
            other.receivedAt.duration(to: now) < Self.versionMismatchTimeout
                && !members.contains { $0.id == other.sender.node }
                // Nor one that has been started anew since, and is understood.
                && !present.contains { $0.id == other.sender.node && $0.session != other.sender }
        }
        return members.map { .versionMismatch($0.id, isNewer: $0.info.versions.lowerBound > supported.upperBound) }
            + others.map { .versionMismatch($0.sender.node, isNewer: $0.isNewer) }
    }

    private func problem(of source: DropCounts.Source) -> ClusterProblem? {
        if source.node.map(isKnownNode) == true { return nil }
        return switch source.reason {
        case .unproven: source.isPersistent ? .unanswered : nil
        case .otherCluster: isAwaitingAdmission(source.ip) ? nil : .unreadable(.otherKey)
        case .droppedKey: source.isPersistent ? .unreadable(.droppedKey) : nil
        // One datagram is anybody's, or a broken one.
        case .forged: source.isPersistent ? .unreadable(.forged) : nil
        case .unknownVersion: source.isPersistent ? .unreadable(.otherVersion) : nil
        default: nil
        }
    }

    /// Whether a node at this address waits to be admitted. Of course it has another key, and the pairing report says so already.
    private func isAwaitingAdmission(_ ip: IPAddress) -> Bool {
        membershipView.hasPresentPeers && pairing?.awaitingAdmission.contains { $0.address.ip == ip } == true
    }

    /// Whether a node that can't be read is one of this cluster's by its node ID. A neighbour's cluster has none of those.
    private func isKnownNode(_ node: NodeID) -> Bool {
        startup.formerPeers[node] != nil || membership.members.contains { $0.id == node }
    }

    /// Whom a change of keys has parted from this node, each once, from wherever it is heard.
    private func keyMismatchProblems(
        among sources: [DropCounts.Source]
    ) -> [(trouble: ClusterProblem, evidence: ClusterProblem.Evidence)] {
        var found: [(trouble: ClusterProblem, evidence: ClusterProblem.Evidence)] = []
        for source in sources {
            guard let problem = keyMismatchProblem(from: source) else { continue }
            if let index = found.firstIndex(where: { $0.trouble.node == problem.node }) {
                found[index].evidence.add(source.count, from: source.ip)
            } else {
                found.append((problem, .init(count: source.count, sources: [source.ip])))
            }
        }
        return found
    }

    /// Whom a change of keys has parted from this node. What is under way while keys change does not count, nor what one
    /// has sent who is back since.
    private func keyMismatchProblem(from source: DropCounts.Source) -> ClusterProblem? {
        guard let node = source.node, source.isPersistent, isKnownNode(node) else { return nil }
        guard !membershipView.presentPeers.contains(where: { $0.node == node }) else { return nil }
        return .keyMismatch(node, isDropped: source.reason == .droppedKey)
    }

    /// What the snapshot shows: members that have the same trouble in the order of their names.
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
            let text = finding.problem.text(naming: name, by: finding.evidence)
            return .init(problem: finding.problem, text: text, since: finding.since)
        }
    }

    private func memberName(of problem: ClusterProblem) -> String {
        guard let node = problem.node else { return "" }
        let members = membership.members
        let name = members.first { $0.id == node }?.info.name ?? startup.formerPeers[node] ?? ""
        if name.isEmpty { return node.short }
        // Which of the two it is, if two have the name.
        return members.contains { $0.id != node && $0.info.name == name } ? "\(name) (\(node.short))" : name
    }
}
