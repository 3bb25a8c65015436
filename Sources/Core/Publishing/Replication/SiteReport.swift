public import ClusterState
public import Releases
public import Wire

/// A snapshot of the replication state, for status displays and commands.
public struct SiteReport: Hashable, Sendable {
    /// One node's progress with the target release.
    public struct Node: Hashable, Sendable {
        /// The node's ID.
        public let node: NodeID
        /// The edition that the node serves; nil until the first publish.
        public let served: Edition?
        /// Whether the node serves the target release or could activate it at once; true if there is no target.
        public let isReady: Bool
        /// How many bytes the node still lacks, if known.
        public let missingBytes: UInt64?
        /// Why the node can't get the target.
        public let problem: SiteProblem?
        /// Whether the node supports hosted sites. Older versions serve the main site for every host.
        public var supportsHostedSites: Bool { status.supportsHostedSites }
        /// Whether the node's state doesn't reach a disk at present.
        public var cannotStore: Bool { status.records.storage?.isFailing == true }
        private let status: ReplicaStatus

        /// Whether the node has all files of a release from the release list of the main site or of a hosted site.
        public func hasOnDisk(_ release: ReleaseID) -> Bool { status.hasOnDisk(release) }

        /// Whether the node reports that it could not fetch this release for lack of disk space.
        public func lacksSpace(for release: ReleaseID) -> Bool { status.lacksSpace(for: release) }

        /// Why the node can't get a hosted site's release that it lacks; nil while it is still copying.
        public func problem(fetching release: ReleaseID) -> SiteProblem? { status.problem(fetching: release) }

        init(_ node: NodeID, _ status: ReplicaStatus, target: PublishedRelease?) {
            self.node = node
            served = status.served
            self.status = status
            isReady = target.map { status.canServe($0.edition) } ?? true
            switch status.progress {
            case .missing(let bytes) where bytes != .max: (missingBytes, problem) = (bytes, nil)
            case .stuck(let reason): (missingBytes, problem) = (nil, reason)
            default: (missingBytes, problem) = (nil, nil)
            }
        }
    }

    /// A site whose current release a node lacks.
    public struct MissingSite: Hashable, Sendable {
        /// The node that lacks it.
        public let node: NodeID
        /// The site's host; nil for the main site.
        public let host: HostName?
        /// Why the node can't get it; nil while it is still copying.
        public let problem: SiteProblem?
    }

    /// The edition that this node serves; nil until the first publish in this cluster.
    public let served: Edition?
    /// The release that all nodes should serve.
    public let target: PublishedRelease?
    /// The release that the site folder held when it was last read; nil if it never was.
    public let folderRelease: ReleaseID?
    /// The release that this node serves until the first publish; nil after it.
    public let localRelease: ReleaseID?
    /// Whether this node has a site other than the default page, from its folder or from a former cluster.
    public let hasOwnLocalSite: Bool
    /// Whether this node serves nothing, because others have a later release.
    public let isBehind: Bool
    /// The nodes that take part in replication, including this one, sorted by ID.
    public let nodes: [Node]
    /// The releases that can be rolled back to, the current one first.
    public let releases: [PublishedRelease]
    /// The release lists of the hosted sites, sorted by host name.
    public let hosts: [ReleaseList]
    /// The ``ReleaseList/lostRelease`` of each site that has one.
    public let lostReleases: [PublishedRelease]

    /// The releases in the release lists of the main site and of all hosted sites.
    public var allReleases: [PublishedRelease] { releases + hosts.flatMap(\.releases) }

    /// The releases of a host's site, the current one first; nil stands for the main site.
    public func releases(of host: HostName?) -> [PublishedRelease] {
        host == nil ? releases : hosts.first { $0.site == host }?.releases ?? []
    }

    /// The nodes with the latest release of a site that any node has; nil stands for the main site.
    public func upToDateNodes(of host: HostName?) -> [Node] {
        guard host != nil else {
            let latest = nodes.compactMap(\.served).max()
            return nodes.filter { $0.served == latest }
        }
        for release in releases(of: host) where release.edition.number > 0 {
            let replicas = nodes.filter { $0.hasOnDisk(release.edition.release) }
            if !replicas.isEmpty { return replicas }
        }
        return []
    }

    /// Which node lacks which site, this node included. Apps' programs are left out.
    public var missingSites: [MissingSite] {
        let latest = nodes.compactMap(\.served).max()
        var missing = nodes.filter { $0.served != latest }.map {
            MissingSite(node: $0.node, host: nil, problem: $0.problem)
        }
        for list in hosts {
            guard let host = list.site, AppSite.app(of: host) == nil, let release = list.current?.edition.release
            else { continue }
            missing += nodes.filter { !$0.hasOnDisk(release) }.map {
                MissingSite(node: $0.node, host: host, problem: $0.problem(fetching: release))
            }
        }
        return missing
    }

    /// The edition that the cluster serves, as far as this node knows: `served`, or the target if this node is behind.
    public var current: Edition? { isBehind ? target?.edition ?? served : served }
    /// Whether another release is about to replace the served one.
    public var isChanging: Bool { !isBehind && target != nil && target?.edition != served }
    /// The number of nodes that have the complete target.
    public var readyCount: Int { nodes.count(where: \.isReady) }
    /// The number of nodes that serve the target.
    public var liveCount: Int { nodes.count { $0.served != nil && $0.served == target?.edition } }
}

extension SiteReplication {
    /// The releases of all sites, without the apps' programs.
    public var inventory: ClosedPages.Inventory {
        let hosted = (lists.digest == records.digest ? lists.hosted : HostedSites(records)).lists
            .filter { $0.site.flatMap(AppSite.app) == nil }
        let local = localSite.flatMap { $0.isPackaged ? nil : $0.release.edition }
        let live: [Edition?] = [target?.edition ?? served ?? local] + hosted.map(\.current?.edition)
        let releases = (hosted + [releaseList]).flatMap(\.releases)
        let listed: [Edition?] = [served, local] + releases.map(\.edition)
        var inventory = ClosedPages.Inventory(
            listed: Set(listed.compactMap { $0?.release.prefix }), live: Set(live.compactMap { $0?.release.prefix }))
        inventory.times = Dictionary(releases.map { ($0.edition.release.prefix, $0.time) }, uniquingKeysWith: min)
        return inventory
    }

    /// A snapshot of the current state.
    public var report: SiteReport {
        let others = compatiblePeers.map { SiteReport.Node($0.node, $0.status, target: target) }
        let own = SiteReport.Node(node, localStatus, target: target)
        return SiteReport(
            served: served, target: target, folderRelease: folderRelease,
            localRelease: served == nil ? localSite?.release.edition.release : nil,
            hasOwnLocalSite: localSite?.isPackaged == false, isBehind: isBehind,
            nodes: (others + [own]).sorted { $0.node < $1.node },
            releases: releaseList.releases, hosts: lists.hosted.lists,
            lostReleases: ([releaseList] + lists.hosted.lists).compactMap(\.lostRelease))
    }
}
