internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings

/// Disk space management: older releases are evicted to make space for new ones.
extension ReleaseManager {
    /// The stored, listed releases that are not required, without duplicates. Ordered by priority: drafts, which
    /// someone is waiting for, then newest first.
    private func evictableReleases(in site: SiteReport) -> [PublishedRelease] {
        let stored = Set((try? store.releases) ?? [])
        var seen = Set(requiredReleases(in: site))
        let all = site.allReleases
        let listed = all.filter { $0.draftKey != nil } + all.filter { $0.draftKey == nil }
        return listed.filter { release in
            stored.contains(release.edition.release) && seen.insert(release.edition.release).inserted
        }
    }

    /// The releases that this node keeps even when the disk is full.
    func requiredReleases(in site: SiteReport) -> [ReleaseID] {
        let hosts = site.hosts.flatMap { list -> [PublishedRelease] in
            [list.current].compactMap { $0 } + list.releases.filter { $0.edition.number == 0 && !$0.isDraft }
        }
        return [site.served?.release, site.target?.edition.release, site.folderRelease].compactMap { $0 }
            + hosts.map(\.edition.release)
    }

    /// The older releases that exceed the disk budget, and in any case the `count` oldest.
    func releasesToEvict(in site: SiteReport, atLeast count: Int) -> [PublishedRelease] {
        let evictable = evictableReleases(in: site)
        guard let free = Directory.freeBytes(in: store.path), !evictable.isEmpty else { return [] }
        var keptCount = evictable.count
        // Skip measuring every file if even the upper bound fits, as it does on most disks.
        if ReleaseRetention.saturatingSum(evictable.map(\.maxDiskUsage)) > free {
            let sizes = store.diskUsage(of: evictable.map(\.edition.release), excluding: requiredReleases(in: site))
            keptCount = ReleaseRetention.retainedCount(sizes: sizes, free: free)
        }
        return Array(evictable.dropFirst(min(keptCount, max(0, evictable.count - count))))
    }

    /// The number of bytes that a background fetch of `release` may write.
    func fetchBudget(for release: PublishedRelease) -> UInt64 {
        guard let site = daemonState.snapshot.node?.site, let free = Directory.freeBytes(in: store.path) else {
            return 0
        }
        // Repairing a required release has no limit.
        if requiredReleases(in: site).contains(release.edition.release) { return .max }
        let evictable = evictableReleases(in: site)
        let minBudget = ReleaseRetention.fetchLimit(
            used: ReleaseRetention.saturatingSum(evictable.map(\.maxDiskUsage)), free: free)
        if release.maxDiskUsage <= minBudget { return minBudget }
        let sizes = store.diskUsage(of: evictable.map(\.edition.release), excluding: requiredReleases(in: site))
        return ReleaseRetention.fetchLimit(used: ReleaseRetention.saturatingSum(sizes), free: free)
    }

    /// Whether an earlier release may be fetched: it only lacks damaged files, or all of it fits the budget.
    func hasRoom(for release: PublishedRelease) -> Bool {
        daemonState.snapshot.incompleteReleases[release.edition.release] != nil
            || release.maxDiskUsage <= fetchBudget(for: release)
    }

    /// Deletes the oldest evictable release to make space for the next one. Returns false if nothing was evicted.
    func evictOldestRelease() -> Bool {
        guard let site = daemonState.snapshot.node?.site else { return false }
        let before = evictableReleases(in: site).count
        return before > 0 && collectGarbage([], evictingAtLeast: 1) && evictableReleases(in: site).count < before
    }

    /// A message that suggests which releases to remove from a full disk; nil if that would free too little.
    func freeSpaceAdvice() -> String? {
        guard let site = daemonState.snapshot.node?.site else { return nil }
        let (evictable, requiredIDs) = (evictableReleases(in: site), requiredReleases(in: site))
        let sizes = store.diskUsage(of: evictable.map(\.edition.release), excluding: requiredIDs)
        let target = max(ReleaseRetention.saturatingSum(sizes) / 4, 1 << 20)
        // Pick the oldest releases that add up to the target. Suggest only the large ones, unless the small ones share
        // their files.
        var first = evictable.count
        while first > 0, ReleaseRetention.saturatingSum(sizes[first...]) < target { first -= 1 }
        let oldest = Array(evictable[first...])
        let large = zip(oldest, sizes[first...]).filter { $0.1 >= target / 10 }.map(\.0)
        for chosen in [large, oldest] {
            let others = evictable.filter { !chosen.contains($0) }.map(\.edition.release)
            let freed = ReleaseRetention.saturatingSum(
                store.diskUsage(of: chosen.map(\.edition.release), excluding: requiredIDs + others))
            guard freed >= target else { continue }
            let commands = chosen.reversed().map { "`bramble releases remove\($0.commandArguments)`" }
            return "To free \(HumanFormat.size(freed)) that old releases take up, run \(HumanFormat.list(commands))."
        }
        return nil
    }
}

extension PublishedRelease {
    /// An upper bound on the disk space that the release needs.
    fileprivate var maxDiskUsage: UInt64 { ReleaseRetention.saturatingSum([bytes, UInt64(files) * 4096]) }
}
