internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Builds the release lists of the status report.
enum ReleaseStatusBuilder {
    /// The status of each virtual host that has its own site; nil if there are none.
    static func hosts(_ node: NodeSnapshot, advice: SiteNameAdvice) -> [HostSiteStatus]? {
        let hosts = node.site.hosts.compactMap(\.site).filter { AppSite.app(of: $0) == nil }
        guard !hosts.isEmpty else { return nil }
        return hosts.map {
            HostSiteStatus(name: $0.description, releases: releases(node, of: $0), advice: advice.messages(for: $0))
        }
    }

    /// The release list of a site. A nil `host` means the main site.
    static func releases(_ node: NodeSnapshot, of host: HostName? = nil) -> [ReleaseStatus] {
        let names = node.memberNames
        let current = host == nil ? node.site.served : node.site.hosts.first { $0.site == host }?.current?.edition
        let closed = ClosedPages(node.settings.values).pathsByRelease
        return node.site.releases(of: host).map { release in
            let replicas = node.site.nodes.filter {
                $0.served?.release == release.edition.release || $0.hasOnDisk(release.edition.release)
            }
            let nodesWithoutSpace = node.site.nodes.filter { $0.lacksSpace(for: release.edition.release) }
            func list(_ nodes: [SiteReport.Node]) -> [String] {
                nodes.map { names[$0.node] ?? $0.node.short }.sorted(by: NameOrder.isBefore)
            }
            let isLocal = host == nil && !release.isDraft && release.edition.release == node.site.localRelease
            var status = ReleaseStatus(
                number: release.edition.number == 0 ? nil : release.edition.number,
                release: release.edition.release.description, isDraft: release.isDraft ? true : nil,
                isCurrent: release.edition == current || isLocal,
                time: release.isTimeKnown ? release.time : nil, origin: release.origin, files: release.files,
                bytes: release.bytes,
                nodes: list(replicas), nodesWithoutSpace: nodesWithoutSpace.isEmpty ? nil : list(nodesWithoutSpace))
            if let origin = SourceOrigin(release.origin), origin.kind != .bucket {
                (status.commit, status.subject) = (origin.id, origin.subject)
            }
            status.closedPaths = closed[release.edition.release.prefix]
            return status
        }
    }
}
