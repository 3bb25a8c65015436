internal import ClusterState
package import ControlAPI
package import NodeCore
internal import Publishing
internal import Releases
package import Wire

extension NodeSnapshot {
    /// The release list of a site. A nil `host` means the main site.
    package func releaseStatuses(of host: HostName? = nil) -> [ReleaseStatus] {
        let names = memberNames
        let current = host == nil ? site.served : site.hosts.first { $0.site == host }?.current?.edition
        let closed = ClosedPages(settings.values).pathsByRelease
        return site.releases(of: host).map { release in
            let replicas = site.nodes.filter {
                $0.served?.release == release.edition.release || $0.hasOnDisk(release.edition.release)
            }
            let nodesWithoutSpace = site.nodes.filter { $0.lacksSpace(for: release.edition.release) }
            func list(_ nodes: [SiteReport.Node]) -> [String] {
                nodes.map { names[$0.node] ?? $0.node.short }.sorted(by: NameOrder.isBefore)
            }
            let isLocal = host == nil && !release.isDraft && release.edition.release == site.localRelease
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
