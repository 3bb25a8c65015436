public import ClusterState
public import HomeRecords
public import Publishing
public import Releases

/// After a home has lost its settings, finds the releases whose private pages the other homes may not know.
public enum UnknownReleases {
    /// Returns the releases that have to be closed.
    /// - Parameters:
    ///   - unlisted: The releases on the disk that may yet be listed.
    ///   - states: The other homes' entries. This home must have taken their private pages.
    public static func find(in site: SiteReplication, unlisted: [ReleaseID] = [], states: [[SyncKey: SyncEntry]])
        -> Set<ClosedPages.Release>
    {
        var unknown = site.inventory.listed.union(unlisted.map(\.prefix))
        for state in states {
            // A home that opens a path closes it only in the releases that it lists, and it may have skipped some.
            let hasOpenedPath = state.contains { $0.key.setting?.isProtectedArea == true && $0.value.value == nil }
            for (key, entry) in state where key.isSite {
                guard let current = entry.value?.release else { continue }
                unknown.remove(current.edition.release.prefix)
                guard !hasOpenedPath, let order = entry.order else { continue }
                // Private paths cross before releases do.
                for release in site.report.releases(of: key.host) {
                    if let stamp = release.stamp, order.includes(stamp) {
                        unknown.remove(release.edition.release.prefix)
                    }
                }
            }
        }
        return unknown
    }
}
