internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings

/// Room on the disk: older releases give way to new ones.
extension ReleaseManager {
    /// The releases on the list, once each, that this disk has although nobody sees them: drafts first, for somebody waits for those,
    /// then the newest.
    private func evictableReleases(in site: SiteReport) -> [PublishedRelease] {
        let present = Set((try? store.releases) ?? [])
        var seen = Set(requiredReleases(in: site))
        let all = site.allReleases
        let listed = all.filter { $0.draftKey != nil } + all.filter { $0.draftKey == nil }
        return listed.filter { release in
            present.contains(release.edition.release) && seen.insert(release.edition.release).inserted
        }
    }

    /// What this node needs, however little room there is.
    func requiredReleases(in site: SiteReport) -> [ReleaseID] {
        let hosts = site.hosts.flatMap { list -> [PublishedRelease] in
            [list.current].compactMap { $0 } + list.releases.filter { $0.edition.number == 0 && !$0.isDraft }
        }
        return [site.served?.release, site.target?.edition.release, site.folderRelease].compactMap { $0 }
            + hosts.map(\.edition.release)
    }

    /// The older releases for which there is no room, and at least so many of the oldest.
    func releasesToEvict(in site: SiteReport, atLeast count: Int) -> [PublishedRelease] {
        let older = evictableReleases(in: site)
        guard let free = Directory.freeBytes(in: store.path), !older.isEmpty else { return [] }
        var kept = older.count
        // Most disks have so much room that nobody need look at each file.
        if ReleaseRetention.saturatingSum(older.map(\.maxDiskUsage)) > free {
            let sizes = store.diskUsage(of: older.map(\.edition.release), excluding: requiredReleases(in: site))
            kept = ReleaseRetention.retainedCount(sizes: sizes, free: free)
        }
        return Array(older.dropFirst(min(kept, max(0, older.count - count))))
    }

    /// How many bytes of another older release may come onto the disk.
    func fetchBudget(for release: PublishedRelease) -> UInt64 {
        guard let site = daemonState.snapshot.node?.site, let free = Directory.freeBytes(in: store.path) else {
            return 0
        }
        // A damaged file of what is served comes again, whatever that takes.
        if requiredReleases(in: site).contains(release.edition.release) { return .max }
        let older = evictableReleases(in: site)
        let minBudget = ReleaseRetention.fetchLimit(
            used: ReleaseRetention.saturatingSum(older.map(\.maxDiskUsage)), free: free)
        if release.maxDiskUsage <= minBudget { return minBudget }
        let sizes = store.diskUsage(of: older.map(\.edition.release), excluding: requiredReleases(in: site))
        return ReleaseRetention.fetchLimit(used: ReleaseRetention.saturatingSum(sizes), free: free)
    }

    /// Removes the files of the oldest release, for the one that is to be served next needs the room. False if there is none.
    func evictOldestRelease() -> Bool {
        guard let site = daemonState.snapshot.node?.site else { return false }
        let before = evictableReleases(in: site).count
        return before > 0 && collectGarbage([], evictingAtLeast: 1) && evictableReleases(in: site).count < before
    }

    /// What to remove so that a new version has room, for people; nil if older releases take none that is worth it.
    func freeSpaceAdvice() -> String? {
        guard let site = daemonState.snapshot.node?.site else { return nil }
        let (older, needed) = (evictableReleases(in: site), requiredReleases(in: site))
        let sizes = store.diskUsage(of: older.map(\.edition.release), excluding: needed)
        let target = max(ReleaseRetention.saturatingSum(sizes) / 4, 1 << 20)
        // The oldest that come to so much, and of them those alone that matter, if the others don't have the same files.
        var first = older.count
        while first > 0, ReleaseRetention.saturatingSum(sizes[first...]) < target { first -= 1 }
        let oldest = Array(older[first...])
        let large = zip(oldest, sizes[first...]).filter { $0.1 >= target / 10 }.map(\.0)
        for chosen in [large, oldest] {
            let others = older.filter { !chosen.contains($0) }.map(\.edition.release)
            let freed = ReleaseRetention.saturatingSum(
                store.diskUsage(of: chosen.map(\.edition.release), excluding: needed + others))
            guard freed >= target else { continue }
            let commands = chosen.reversed().map { "`bramble releases remove\($0.commandArguments)`" }
            return "To free \(HumanFormat.size(freed)) that old releases take up, run \(HumanFormat.list(commands))."
        }
        return nil
    }
}

extension PublishedRelease {
    /// No disk needs more for it.
    fileprivate var maxDiskUsage: UInt64 { ReleaseRetention.saturatingSum([bytes, UInt64(files) * 4096]) }
}
