internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import Wire

/// Tracking releases that have damaged or missing objects on this node.
extension ReleaseManager {
    /// The stored releases that have no known missing objects.
    var intactReleases: [ReleaseID] {
        let incomplete = daemonState.snapshot.incompleteReleases
        return ((try? store.releases) ?? []).filter { incomplete[$0] == nil }
    }

    /// Whether another reachable node serves the same release.
    var isServedByAnotherNode: Bool {
        guard let node = daemonState.snapshot.node, let served = node.site.served else { return false }
        return node.site.nodes.contains { $0.node != node.session.node && $0.served == served }
    }

    /// Scans all stored releases for missing objects. Returns whether the set of affected releases has changed.
    func scanForMissingObjects() -> Bool {
        var incomplete: [ReleaseID: String] = [:]
        for release in (try? store.releases) ?? [] {
            do throws(StoreError) { incomplete[release] = try store.firstMissingPath(in: release) } catch {
                if case .releaseCorrupt = error { incomplete[release] = "its list of files" }
            }
        }
        if let release = unloadedRelease { incomplete[release] = "its list of files" }
        let previous = daemonState.snapshot.incompleteReleases
        guard Set(incomplete.keys) != Set(previous.keys) else { return false }
        let found = incomplete
        daemonState.update { $0.incompleteReleases = found }
        for (release, path) in incomplete.sorted(by: { $0.key < $1.key }) where previous[release] == nil {
            logger.warning(
                "a file of release \(release.short) is damaged on this node's disk: \(path). The node gets it from another one. If this happens again, replace the card"
            )
        }
        return true
    }

    /// Marks `release` as complete, along with any other release that its objects have repaired.
    func markRepaired(by release: ReleaseID) {
        let damaged = daemonState.snapshot.incompleteReleases
        guard !damaged.isEmpty else { return }
        let repaired = damaged.keys.filter { $0 == release || (try? store.firstMissingPath(in: $0) == nil) == true }
        daemonState.update { snapshot in for release in repaired { snapshot.incompleteReleases[release] = nil } }
        if release == unloadedRelease { restoreActiveRelease() }
        if !repaired.isEmpty { retryHosts() }
        for release in repaired.sorted() {
            logger.notice("release \(release.short) is whole again on this node's disk")
        }
    }
}
