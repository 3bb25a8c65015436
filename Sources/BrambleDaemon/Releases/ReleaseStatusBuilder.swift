internal import ControlAPI
internal import Membership
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Builds the release lists and the replication warnings of the status report.
enum ReleaseStatusBuilder {
    /// Warnings that no node serves the site, or that this node cannot serve releases to its peers.
    static func warnings(_ node: NodeSnapshot, _ exchangeProblem: String?) -> [String] {
        [outageWarning(node), exchangeProblem.map(StatusBuilder.sentence)].compactMap { $0 }
    }

    /// Warnings about other nodes that serve a different release, lack the newest one or cannot fetch the next. This
    /// node's own reason for not serving is reported elsewhere. `unreachablePeers` names the nodes whose TCP `port`
    /// this node cannot connect to.
    static func replicationWarnings(
        _ node: NodeSnapshot, _ names: [NodeID: String], unreachablePeers: [String], port: UInt16
    ) -> [String] {
        let current = node.site.nodes.compactMap(\.served).max()
        let behind = node.site.nodes.filter { $0.node != node.session.node && $0.served != current }
        let others = behind.map { other in
            let name = TerminalText.escape(names[other.node] ?? other.node.short)
            return "\(name) isn't serving the site, because it doesn't have the newest release yet\(lagReason(other))."
        }
        // Nodes with an older version of Bramble, which serve their own folder.
        let legacyNodes = node.problems.filter { if case .releaseMismatch = $0.problem { true } else { false } }
            .map { StatusBuilder.sentence($0.text) }
        return others + legacyNodes + firewallWarnings(node, unreachablePeers, port)
    }

    /// Warnings about damaged files on this node's disk, and how they get repaired.
    static func warnings(of incompleteReleases: [ReleaseID: String], _ node: NodeSnapshot) -> [String] {
        let site = node.site
        return incompleteReleases.sorted { $0.key < $1.key }.map { release, path in
            let edition = site.allReleases.first { $0.edition.release == release }?.edition
            let file =
                "A file of release \(edition.map { "\($0)" } ?? release.short) is damaged on this node's disk: \(path)."
            let others = site.nodes.filter { $0.node != node.session.node }
            if others.contains(where: { $0.hasOnDisk(release) }) {
                return file + " The node is getting it from another one."
            }
            let remedy =
                site.served.map { $0.release == release } ?? true
                    || site.hosts.contains { $0.current?.edition.release == release }
                ? "Publish your site again." : "You can't go back to this release until a node that has it is back."
            return file + " No other node that can be reached has it. " + remedy
        }
    }

    private static func lagReason(_ node: SiteReport.Node) -> String {
        if let problem = node.problem { return ": \(problem.text)" }
        return node.missingBytes.map { ": \(HumanFormat.size($0)) left to copy" } ?? ""
    }

    /// A warning for a cluster-wide outage: the nodes with the newest release are alive but not serving, and no other
    /// node may serve an older one.
    private static func outageWarning(_ node: NodeSnapshot) -> String? {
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

    /// Warnings about blocked release ports, found by this node or reported by others.
    private static func firewallWarnings(_ node: NodeSnapshot, _ unreachablePeers: [String], _ port: UInt16) -> [String]
    {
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
        return warnings
            + others.map {
                "\(TerminalText.escape($0.info.name)) can't connect to TCP port \(port) of any other node, so it can't get the next version of "
                    + "your site. Open this port in the firewalls between the nodes."
            }
    }
}

extension ReleaseStatusBuilder {
    /// The status of each virtual host that has its own site; nil if there are none.
    static func hosts(_ node: NodeSnapshot) -> [HostSiteStatus]? {
        let hosts = node.site.hosts.compactMap(\.site).filter { AppSite.app(of: $0) == nil }
        return hosts.isEmpty
            ? nil : hosts.map { HostSiteStatus(name: $0.description, releases: releases(node, of: $0)) }
    }

    /// The release list of a site. A nil `host` means the main site.
    static func releases(_ node: NodeSnapshot, of host: HostName? = nil) -> [ReleaseStatus] {
        let names = node.memberNames
        let current = host == nil ? node.site.served : node.site.hosts.first { $0.site == host }?.current?.edition
        return node.site.releases(of: host).map { release in
            let replicas = node.site.nodes.filter {
                $0.served?.release == release.edition.release || $0.hasOnDisk(release.edition.release)
            }
            let nodesWithoutSpace = node.site.nodes.filter { $0.lacksSpace(for: release.edition.release) }
            func list(_ nodes: [SiteReport.Node]) -> [String] {
                nodes.map { names[$0.node] ?? $0.node.short }.sorted(by: NameOrder.isBefore)
            }
            var status = ReleaseStatus(
                number: release.edition.number == 0 ? nil : release.edition.number,
                release: release.edition.release.description, isDraft: release.isDraft ? true : nil,
                isCurrent: release.edition == current,
                time: release.isTimeKnown ? release.time : nil, origin: release.origin, files: release.files,
                bytes: release.bytes,
                nodes: list(replicas), nodesWithoutSpace: nodesWithoutSpace.isEmpty ? nil : list(nodesWithoutSpace))
            if let origin = SourceOrigin(release.origin), origin.kind != .bucket {
                (status.commit, status.subject) = (origin.id, origin.subject)
            }
            return status
        }
    }
}
