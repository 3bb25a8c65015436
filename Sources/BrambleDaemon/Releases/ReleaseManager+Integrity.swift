internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import Wire

/// Releases of which files are damaged or gone on this node's disk.
extension SiteHolder {
    /// The releases that are whole on this node's disk.
    var held: [ReleaseID] {
        let gaps = facts.now.gaps
        return ((try? store.releases) ?? []).filter { gaps[$0] == nil }
    }

    /// Whether another node that can be reached serves the same release.
    var hasCompany: Bool {
        guard let node = facts.now.node, let served = node.site.served else { return false }
        return node.site.nodes.contains { $0.node != node.session.node && $0.served == served }
    }

    /// Looks which releases lack files. True if there are others than before.
    func findGaps() -> Bool {
        var gaps: [ReleaseID: String] = [:]
        for release in (try? store.releases) ?? [] {
            // One whose list of files is damaged is removed by `clear`.
            if let path = try? store.firstGap(in: release) { gaps[release] = path }
        }
        let before = facts.now.gaps
        guard Set(gaps.keys) != Set(before.keys) else { return false }
        let found = gaps
        facts.update { $0.gaps = found }
        for (release, path) in gaps.sorted(by: { $0.key < $1.key }) where before[release] == nil {
            logger.warning(
                "a file of release \(release.short) is damaged on this node's disk: \(path). The node gets it from another one. If this happens again, replace the card"
            )
        }
        return true
    }

    /// All files of a release are there, and with them perhaps what others lacked.
    func closeGaps(with release: ReleaseID) {
        let before = facts.now.gaps
        guard !before.isEmpty else { return }
        let closed = before.keys.filter { $0 == release || (try? store.firstGap(in: $0)) == nil }
        facts.update { contents in for release in closed { contents.gaps[release] = nil } }
        for release in closed.sorted() { logger.notice("release \(release.short) is whole again on this node's disk") }
    }
}
