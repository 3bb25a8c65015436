internal import ClusterState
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
}

/// What linked homes need to keep their sites the same.
extension SiteReplication {
    /// The main site once anything is published, and all hosted sites including removed ones.
    public var siteVersions: [SiteVersion] {
        let main = (served.map(resolveRelease) ?? target).map {
            SiteVersion(site: nil, release: $0, number: $0.edition.number, isChanging: target?.edition != served)
        }
        let hosted = HostedSites(records).listsIncludingRemoved.compactMap { list -> SiteVersion? in
            let isChanging = list.site.map { rollouts[$0] != nil } ?? false
            guard list.highestNumber > 0 || isChanging else { return nil }
            return SiteVersion(
                site: list.site, release: list.current, number: list.current?.edition.number ?? list.highestNumber,
                isChanging: isChanging)
        }
        return (main.map { [$0] } ?? []) + hosted
    }

    /// Returns the number that a site's next release gets; nil is the main site.
    public func nextNumber(of host: HostName?) -> UInt64 {
        (host == nil ? highestNumber : releaseList(of: host).highestNumber) + 1
    }

    /// Lists a release that has lost against the current one, so that a person can roll back to it. It must be
    /// completely on this node's disk.
    public mutating func addSuperseded(_ release: PublishedRelease, at now: Instant) -> [Action] {
        let list = releaseList(of: release.site)
        guard !list.releases.contains(where: { $0.edition.release == release.edition.release && !$0.isDraft }) else {
            return []
        }
        var entry = release.unnumbered
        // For a hosted site, a release without a number is a pending one, which the next publish removes.
        if release.site != nil, let current = list.current?.edition {
            let below = release.renumbered(current.number, by: entry.edition.publisher)
            if below.edition < current { entry = below }
        }
        storedReleases.insert(release.edition.release)
        addToList(entry)
        return reconcile(at: now)
    }
}
