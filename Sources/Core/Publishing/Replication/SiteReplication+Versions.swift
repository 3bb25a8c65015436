public import ClusterState
internal import Releases
public import Wire

/// The current release of one site.
public struct SiteVersion: Hashable, Sendable {
    /// The host; nil for the main site.
    public let site: HostName?
    /// The current release; nil if the site was removed, or its first release isn't live yet.
    public let release: PublishedRelease?
    /// The number of that release. For a removed site, the last number that it had.
    public let number: UInt64
    /// Whether this node knows of a release that is about to replace it.
    public let isChanging: Bool
    /// The place of the release or the removal in the order of changes.
    public let stamp: CausalStamp?
    /// Whether an older version has made the change, so that `stamp` only counts in this cluster.
    public let isEstimated: Bool
}

/// What linked homes need to keep their sites the same.
extension SiteReplication {
    /// The main site once anything is published, and all hosted sites including removed ones.
    public var siteVersions: [SiteVersion] {
        let main = (served.map(resolveRelease) ?? target).map { release in
            let listed = releaseList.releases.first { $0.edition == release.edition }
            return SiteVersion(
                site: nil, release: release, number: release.edition.number, isChanging: target?.edition != served,
                stamp: mainOrder[release.edition], isEstimated: release.stamp ?? listed?.stamp == nil)
        }
        let hosted = HostedSites(records).listsIncludingRemoved.compactMap { list -> SiteVersion? in
            let isChanging = list.site.map { rollouts[$0] != nil } ?? false
            guard list.highestNumber > 0 || list.removal?.stamp != nil || isChanging else { return nil }
            let stamps = [list.current.map { list.order[$0.edition] }, list.removal?.stamp].compactMap { $0 }
            return SiteVersion(
                site: list.site, release: list.current, number: list.current?.edition.number ?? list.highestNumber,
                isChanging: isChanging, stamp: stamps.first.map { CausalStamp($0.time, including: stamps) },
                isEstimated: list.current.map { $0.stamp == nil }
                    ?? (list.removal?.stamp == SiteRemoval.stampBeforeUpdate))
        }
        return (main.map { [$0] } ?? []) + hosted
    }

    /// Returns the number that a site's next release gets; nil is the main site.
    public func nextNumber(of host: HostName?) -> UInt64 {
        (host == nil ? highestNumber : releaseList(of: host).highestNumber) + 1
    }

    /// Gives a site's current release or its absence a later place, because another home has made the same change.
    public mutating func restamp(_ host: HostName?, to stamp: CausalStamp, at now: Instant) -> [Action] {
        let (before, list) = (refreshedListedIDs(), releaseList(of: host))
        if var release = host == nil ? target : list.current {
            release.stamp = stamp
            if host == nil { target = release }
            replica.set(ReleaseList.recordName(of: release), to: ReleaseList.recordValue(of: release))
        } else if let host {
            SiteRemoval(host: host, number: list.highestNumber, stamp: stamp).write(to: &replica)
        }
        pruneReleases()
        return deleteUnlisted(since: before) + reconcile(at: now)
    }

    /// Lists a release that has lost against the current one, so that a person can roll back to it. It must be
    /// completely on this node's disk.
    public mutating func addSuperseded(_ release: PublishedRelease, at now: Instant) -> [Action] {
        let list = releaseList(of: release.site)
        // A rollback that has lost needs an entry for its stamp, although its release is listed.
        guard
            !list.releases.contains(where: { $0.edition.release == release.edition.release && !$0.isDraft })
                || release.stamp.map({ stamp in !list.stamps.contains { $0.includes(stamp) } }) == true
        else { return [] }
        var entry = release.unnumbered
        if let current = list.current?.edition {
            var below = release.listed(below: current)
            if below.stamp.map({ $0.time >= list.order[current].time }) == true { below.stamp = nil }
            // An entry without a number has no stamp. For a hosted site it is a pending one, which the next publish removes.
            if below.site != nil || below.stamp != nil { entry = below }
        }
        storedReleases.insert(release.edition.release)
        addToList(entry)
        return reconcile(at: now)
    }
}
