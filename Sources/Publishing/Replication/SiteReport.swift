public import Releases
public import Wire

/// How it stands with the site, for people.
public struct SiteReport: Hashable, Sendable {
    /// How far a node is with the release that is to be current.
    public struct Node: Hashable, Sendable {
        /// Which.
        public let node: NodeID
        /// What visitors get from it; nil while nobody has published.
        public let served: Edition?
        /// Whether it has all of the goal.
        public let isReady: Bool
        /// How many bytes it lacks, as far as that is known.
        public let missingBytes: UInt64?
        /// Why it can't get it.
        public let problem: SiteProblem?
        /// Whether hosts can have sites of their own there. Earlier versions show the main site everywhere.
        public var supportsHostedSites: Bool { status.supportsHostedSites }
        private let status: ReplicaStatus

        /// Whether all files of a listed release are on its disk.
        public func holds(_ release: ReleaseID) -> Bool { status.holds(release) }

        /// Whether it has no room for a listed release beside the newer ones.
        public func lacksSpace(for release: ReleaseID) -> Bool { status.lacksSpace(for: release) }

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

    /// What visitors get from this node; nil while nobody has published in this cluster.
    public let served: Edition?
    /// What all are to serve.
    public let target: PublishedRelease?
    /// What its site folder held when it was last read; nil if it never was.
    public let folderRelease: ReleaseID?
    /// Whether this node serves nothing, because others have a later release.
    public let isBehind: Bool
    /// The members that share their site, this node among them, in the order of their IDs.
    public let nodes: [Node]
    /// The releases that can be rolled back to, the current one first.
    public let releases: [PublishedRelease]
    /// The same for each host that has a site of its own, in the order of their names.
    public let hosts: [ReleaseList]
    /// With what programs on the local network may publish.
    public let tokens: [UploadToken]
    /// The cluster's own certificate authority with its key; nil if there is none yet.
    public let authority: [UInt8]?
    /// Whether another node has other shared records, or has not said yet: a token may have been revoked there.
    public let hasUnsyncedPeers: Bool
    /// All that the nodes share, for what is read only now and then.
    let records: SharedRecords

    /// All releases that nodes are to have, of all sites.
    public var allReleases: [PublishedRelease] { releases + hosts.flatMap(\.releases) }

    /// The releases of a host's site, the current one first; nil stands for the main site.
    public func releases(of host: HostName?) -> [PublishedRelease] {
        host == nil ? releases : hosts.first { $0.site == host }?.releases ?? []
    }

    /// What visitors get from the cluster, as far as this node knows: it may be behind.
    public var current: Edition? { isBehind ? target?.edition ?? served : served }
    /// Whether another release is on its way to take the place of this one.
    public var isChanging: Bool { !isBehind && target != nil && target?.edition != served }
    /// On how many nodes all of the goal is.
    public var readyCount: Int { nodes.count(where: \.isReady) }
    /// How many serve it.
    public var liveCount: Int { nodes.count { $0.served != nil && $0.served == target?.edition } }
}

extension SiteReplication {
    /// How it stands now.
    public var report: SiteReport {
        let others = compatiblePeers.map { SiteReport.Node($0.node, $0.standing, target: target) }
        let own = SiteReport.Node(node, localStatus, target: target)
        return SiteReport(
            served: served, target: target, folderRelease: folderRelease, isBehind: isBehind,
            nodes: (others + [own]).sorted { $0.node < $1.node },
            releases: releaseList.releases, hosts: hosted.sites.lists, tokens: tokens, authority: authority,
            hasUnsyncedPeers: hasUnsyncedPeers, records: records)
    }
}
