internal import Alerting
internal import ControlAPI
internal import Exchange
internal import FeatureKit
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// The conditions of the releases and their replication.
struct ReleaseConditions {
    let snapshot: DaemonState.Snapshot
    let node: NodeSnapshot

    var all: [Condition] {
        var found = laggingNodes + blockedPorts
        if let problem = snapshot.exchangeProblem {
            found.append(node.condition(.releasePort, problem.asSentence))
        }
        if let outage { found.append(Condition(.noNodeServes, message: outage)) }
        return found + damagedFiles
    }

    /// A node that is stuck alerts at once. One that is copying gets time for it.
    private var laggingNodes: [Condition] {
        node.site.missingSites.map { missing in
            let name = TerminalText.escape(node.memberNames[missing.node] ?? missing.node.short)
            let message =
                missing.host.map { "\(name) doesn't have the newest release of \($0) yet" }
                ?? "\(name) isn't serving the site, because it doesn't have the newest release yet"
            var condition = node.condition(.releaseBehind, of: missing.node, "\(message)\(lagReason(missing)).")
            if missing.problem != nil { condition.delayFactor = 1 }
            return missing.node == node.session.node && missing.host == nil ? condition.withoutWarning : condition
        }
    }

    /// The damaged files on this node's disk, and how they get repaired.
    private var damagedFiles: [Condition] {
        let site = node.site
        return snapshot.incompleteReleases.sorted { $0.key < $1.key }.map { release, path in
            let edition = site.allReleases.first { $0.edition.release == release }?.edition
            let file =
                "A file of release \(edition.map { "\($0)" } ?? release.short) is damaged on this node's disk: \(path)."
            let others = site.nodes.filter { $0.node != node.session.node }
            if others.contains(where: { $0.hasOnDisk(release) }) {
                return node.condition(.releaseDamaged, file + " The node is getting it from another one.")
            }
            let isLive =
                site.served.map { $0.release == release } ?? true
                || site.hosts.contains { $0.current?.edition.release == release }
            let remedy =
                isLive
                ? "Publish your site again."
                : "You can't go back to this release until a node or a linked home that has it is back."
            return node.condition(.releaseDamaged, file + " No other node that can be reached has it. " + remedy).with(
                \.severity, isLive ? .risk : .advice)
        }
    }

    private func lagReason(_ missing: SiteReport.MissingSite) -> String {
        if let problem = missing.problem { return ": \(problem.text)" }
        let bytes = missing.host == nil ? node.site.nodes.first { $0.node == missing.node }?.missingBytes : nil
        return bytes.map { ": \(HumanFormat.size($0)) left to copy" } ?? ""
    }

    /// The message for a cluster-wide outage: the nodes with the newest release are alive but not serving, and no other
    /// node may serve an older one.
    private var outage: String? {
        guard node.siteAccess == .behind, let current = node.site.nodes.compactMap(\.served).max() else { return nil }
        let replicas = node.members.filter { member in
            member.state.isPresent && node.site.nodes.contains { $0.node == member.id && $0.served == current }
        }
        guard !replicas.isEmpty, !replicas.contains(where: { $0.info.isServing && !$0.info.isDraining }) else {
            return nil
        }
        let candidates = node.members.map(NodeLookup.Candidate.init)
        let replica = replicas.first(where: \.info.isDraining) ?? replicas[0]
        let candidate = NodeLookup.Candidate(replica)
        let displayName = TerminalText.escape(candidate.displayName(among: candidates))
        let remedy =
            replica.info.isDraining
            ? "it's out of service. To put it back, run `bramble resume \(candidate.argument(among: candidates))`."
            : "it can't serve the site now. `bramble status` there says why."
        let rollbackHint = node.site.served.map {
            " If you'd rather show the older version that this node has, run `bramble rollback \($0.number)` here."
        }
        return "No node serves the site: the newest release is on \(displayName), and \(remedy)\(rollbackHint ?? "")"
    }

    /// Blocked release ports, found by this node or reported by others.
    private var blockedPorts: [Condition] {
        let unreachablePeers = snapshot.unreachablePeers
        let port = ReleasePort.forGossipPort(snapshot.configuration.cluster.port)
        let others = node.members.filter {
            $0.id != node.session.node && $0.state == .alive && $0.info.cannotFetchReleases
        }
        var warnings: [String] = []
        if !unreachablePeers.isEmpty {
            let cannotFetch = node.members.contains { $0.id == node.session.node && $0.info.cannotFetchReleases }
            let effect =
                !cannotFetch
                ? "and gets new versions of your site from the other nodes"
                : node.siteAccess == .behind
                    ? "so it can't get the newest version of your site"
                    : "so it can't get the next version of your site. Until you publish one, it goes on serving"
            warnings.append(
                "This node can't connect to TCP port \(port) of \(HumanFormat.list(unreachablePeers.map { TerminalText.escape($0) })), \(effect). "
                    + "Open this port in the firewalls of these nodes, and for outgoing connections on this one.")
        }
        return warnings.map { node.condition(.releasePort, $0) }
            + others.map {
                node.condition(
                    .releasePort, of: $0.id,
                    "\(TerminalText.escape($0.info.name)) can't connect to TCP port \(port) of any other node, so it can't get the next version of "
                        + "your site. Open this port in the firewalls between the nodes.")
            }
    }
}
