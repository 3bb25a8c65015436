import NodeCore
import Publishing
import Releases
import Wire

/// What people do with the site, and what becomes of it.
extension NodeHost {
    var site: SiteSight {
        SiteSight(
            edition: node.site.served, isAnswering: health.isServing && !store.isWithheld,
            content: store.active == NodeSite.packaged ? "" : NodeSite.name(of: store.active))
    }

    /// How long the disk takes for something.
    var diskTime: Duration { mutating get { .milliseconds(Int.random(in: 1...30, using: &random)) } }

    /// The node tells what it serves by itself, as long as nobody has published.
    mutating func offerSite(at now: Instant) -> [HostAction] {
        let own = LocalSite(
            PublishedRelease(Edition(number: 0, publisher: NodeID(high: 0, low: 0), release: store.active)),
            isPackaged: store.active == NodeSite.packaged)
        // It may have come again since.
        let lost = store.lost.flatMap { store.releases.contains($0) ? nil : $0 }
        let held = Array(store.releases)
        return carryOut(
            node.updateSite(at: now) { site in
                (lost.map { site.releaseLost($0, at: now) } ?? []) + site.setLocalSite(own, at: now)
                    + site.setStoredReleases(held, at: now)
            }, at: now)
    }

    /// `bramble publish`, of new files.
    mutating func publish(_ release: ReleaseID, at now: Instant) -> [HostAction] {
        // The command says that there is no room.
        guard !store.isFull else { return [] }
        let added = store.add(release)
        let new = PublishedRelease(Edition(number: 0, publisher: node.session.node, release: release))
        return added + carryOut(node.updateSite(at: now) { $0.publish(new, at: now).actions }, at: now)
    }

    /// `bramble rollback`, to the release before the current one, if there is one and this node has it.
    mutating func rollBack(at now: Instant) -> [HostAction] {
        let current = node.site.served?.release
        let earlier = node.site.releaseList.releases.first { release in
            release.edition.release != current && store.releases.contains(release.edition.release)
        }
        guard let earlier else { return [] }
        return carryOut(node.updateSite(at: now) { $0.publish(earlier, at: now).actions }, at: now)
    }

    mutating func fetch(_ release: ReleaseID, from sources: [SitePeer], at now: Instant) -> [HostAction] {
        if spoiler.flaw == .boastsOfReleases {
            return carryOut(node.updateSite(at: now) { $0.fetchCompleted(release, at: now) }, at: now)
        }
        if store.isFull, !store.releases.contains(release) {
            return carryOut(node.updateSite(at: now) { $0.releaseFailed(release, .noSpace, at: now) }, at: now)
        }
        if let action = store.fetch(release, from: sources) { return [action] }
        return carryOut(node.updateSite(at: now) { $0.fetchCompleted(release, at: now) }, at: now)
    }

    /// Another release than that which is to be served next.
    mutating func collect(_ release: ReleaseID, from sources: [SitePeer], at now: Instant) -> [HostAction] {
        if store.isFull {
            return carryOut(node.updateSite(at: now) { $0.prefetchFailed(release, .noSpace, at: now) }, at: now)
        }
        if store.releases.contains(release) {
            return carryOut(node.updateSite(at: now) { $0.prefetchCompleted(release, at: now) }, at: now)
        }
        store.collecting = release
        return [.fetch(NodeSite.name(of: release), from: sources.map(\.address))]
    }

    mutating func fetched(_ name: String, _ isThere: Bool, at now: Instant) -> [HostAction] {
        if let release = store.collecting, name == NodeSite.name(of: release) {
            store.collecting = nil
            let written = isThere ? store.add(release) : []
            let told = node.updateSite(at: now) {
                isThere ? $0.prefetchCompleted(release, at: now) : $0.prefetchFailed(release, .unreachable, at: now)
            }
            return written + carryOut(told, at: now)
        }
        guard let release = store.fetched(name, isThere) else { return [] }
        return carryOut(
            node.updateSite(at: now) {
                isThere ? $0.fetchCompleted(release, at: now) : $0.releaseFailed(release, .unreachable, at: now)
            }, at: now)
    }

    /// What is on the disk stays readable.
    mutating func setDisk(isFull: Bool) -> [HostAction] {
        store.isFull = isFull
        return []
    }
}
