import ClusterState
import NodeCore
import Publishing
import Releases
import Wire

/// Publishing, rolling back and fetching releases.
extension NodeHost {
    var site: SiteObservation {
        SiteObservation(
            edition: node.site.served, isServing: health.isServing && !store.isWithheld,
            fileName: store.active == SiteStore.packaged ? "" : SiteStore.fileName(of: store.active),
            hasLostRecords: node.site.loss != nil)
    }

    /// Draws the duration of a disk operation.
    mutating func randomDiskLatency() -> Duration { .milliseconds(Int.random(in: 1...30, using: &random)) }

    /// Tells the node which release is active, and which ones are on the disk.
    mutating func reportLocalSite(at now: Instant) -> [HostAction] {
        let localSite = LocalSite(
            PublishedRelease(Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: store.active)),
            isPackaged: store.active == SiteStore.packaged)
        let stored = Array(store.releases)
        return execute(
            node.updateSite(at: now) { site in
                site.setLocalSite(store.isDamaged ? nil : localSite, at: now)
                    + site.setStoredReleases(stored, at: now)
            }, at: now)
    }

    /// Returns the list entry of new files.
    func makeEntry(of release: ReleaseID) -> PublishedRelease {
        let edition = Edition(number: 0, publisher: node.session.node, release: release)
        let entry = PublishedRelease(edition, time: node.site.clock.milliseconds / 1000)
        return entry.isTimeKnown ? entry : PublishedRelease(edition)
    }

    /// Simulates `bramble publish` with new files.
    mutating func publish(_ release: ReleaseID, at now: Instant) -> [HostAction] {
        // The real command fails on a full disk, and while the records are lost.
        guard !store.isFull, node.site.loss == nil else { return [] }
        commands.begin(Work(subject: .site(nil), value: release.description))
        let areas = settingsDaemon.observation.protectedAreas
        settingsDaemon.record(.published(SiteStore.fileName(of: release), protectedAreas: areas))
        let added = store.add(release)
        let new = makeEntry(of: release)
        return added + execute(node.updateSite(at: now) { $0.publish(new, at: now).actions }, at: now)
    }

    /// Simulates `bramble rollback`. Does nothing if this host has no other listed release.
    mutating func rollBack(at now: Instant) -> [HostAction] {
        let current = node.site.served?.release
        let earlier = node.site.releaseList.releases.first { release in
            release.edition.release != current && store.releases.contains(release.edition.release)
        }
        guard let earlier, node.site.loss == nil else { return [] }
        commands.begin(Work(subject: .site(nil), value: earlier.edition.release.description))
        return execute(node.updateSite(at: now) { $0.publish(earlier, at: now).actions }, at: now)
    }

    /// Fetches the release that is to be served next.
    mutating func fetch(_ release: ReleaseID, from sources: [SitePeer], at now: Instant) -> [HostAction] {
        if flawInjector.flaw == .fakesFetches {
            return execute(node.updateSite(at: now) { $0.fetchCompleted(release, at: now) }, at: now)
        }
        if store.isFull, !store.releases.contains(release) {
            return execute(node.updateSite(at: now) { $0.releaseFailed(release, .noSpace, at: now) }, at: now)
        }
        if let action = store.fetch(release, from: sources) { return [action] }
        return execute(node.updateSite(at: now) { $0.fetchCompleted(release, at: now) }, at: now)
    }

    /// Fetches a release in the background that isn't to be served next.
    mutating func prefetch(_ release: ReleaseID, from sources: [SitePeer], at now: Instant) -> [HostAction] {
        if store.isFull {
            return execute(node.updateSite(at: now) { $0.prefetchFailed(release, .noSpace, at: now) }, at: now)
        }
        if store.releases.contains(release) {
            return execute(node.updateSite(at: now) { $0.prefetchCompleted(release, at: now) }, at: now)
        }
        store.prefetching = release
        return [.fetch(SiteStore.fileName(of: release), from: sources.map(\.address))]
    }

    mutating func fetchCompleted(_ name: String, _ succeeded: Bool, at now: Instant) -> [HostAction] {
        if let release = store.prefetching, name == SiteStore.fileName(of: release) {
            store.prefetching = nil
            let writes = succeeded ? store.add(release) : []
            let actions = node.updateSite(at: now) {
                succeeded ? $0.prefetchCompleted(release, at: now) : $0.prefetchFailed(release, .unreachable, at: now)
            }
            return writes + execute(actions, at: now)
        }
        guard let release = store.fetchCompleted(name, succeeded) else { return [] }
        return execute(
            node.updateSite(at: now) {
                succeeded ? $0.fetchCompleted(release, at: now) : $0.releaseFailed(release, .unreachable, at: now)
            }, at: now)
    }

    /// A full disk fails writes, but stays readable.
    mutating func setDisk(isFull: Bool) -> [HostAction] {
        store.isFull = isFull
        return []
    }
}
