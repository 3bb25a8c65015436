internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings

/// Room on the disk: older releases give way to new ones.
extension SiteHolder {
    /// The releases on the list, once each, that this disk has although nobody sees them: drafts first, for somebody waits for those,
    /// then the newest.
    private func older(in site: SiteReport) -> [PublishedRelease] {
        let present = Set((try? store.releases) ?? [])
        var seen = Set(current(in: site))
        let all = site.allReleases
        let listed = all.filter { $0.draft != nil } + all.filter { $0.draft == nil }
        return listed.filter { release in
            present.contains(release.edition.release) && seen.insert(release.edition.release).inserted
        }
    }

    /// What this node needs, however little room there is.
    func current(in site: SiteReport) -> [ReleaseID] {
        let hosts = site.hosts.flatMap { list -> [PublishedRelease] in
            [list.current].compactMap { $0 } + list.releases.filter { $0.edition.number == 0 && !$0.isDraft }
        }
        return [site.served?.release, site.goal?.edition.release, site.folder].compactMap { $0 }
            + hosts.map(\.edition.release)
    }

    /// The older releases for which there is no room, and at least so many of the oldest.
    func surplus(in site: SiteReport, atLeast count: Int) -> [PublishedRelease] {
        let older = older(in: site)
        guard let free = Directory.freeBytes(in: store.path), !older.isEmpty else { return [] }
        var kept = older.count
        // Most disks have so much room that nobody need look at each file.
        if ReleaseRoom.sum(older.map(\.mostBytes)) > free {
            let sizes = store.sizes(of: older.map(\.edition.release), beside: current(in: site))
            kept = ReleaseRoom.kept(sizes: sizes, free: free)
        }
        return Array(older.dropFirst(min(kept, max(0, older.count - count))))
    }

    /// How many bytes of another older release may come onto the disk.
    func room(for release: PublishedRelease) -> UInt64 {
        guard let site = facts.now.node?.site, let free = Directory.freeBytes(in: store.path) else { return 0 }
        // A damaged file of what is served comes again, whatever that takes.
        if current(in: site).contains(release.edition.release) { return .max }
        let older = older(in: site)
        let least = ReleaseRoom.limit(used: ReleaseRoom.sum(older.map(\.mostBytes)), free: free)
        if release.mostBytes <= least { return least }
        let sizes = store.sizes(of: older.map(\.edition.release), beside: current(in: site))
        return ReleaseRoom.limit(used: ReleaseRoom.sum(sizes), free: free)
    }

    /// Removes the files of the oldest release, for the one that is to be served next needs the room. False if there is none.
    func makeRoom() -> Bool {
        guard let site = facts.now.node?.site else { return false }
        let before = older(in: site).count
        return before > 0 && clear([], lettingGoOf: 1) && older(in: site).count < before
    }

    /// What to remove so that a new version has room, for people; nil if older releases take none that is worth it.
    func adviceOnRoom() -> String? {
        guard let site = facts.now.node?.site else { return nil }
        let (older, current) = (older(in: site), current(in: site))
        let sizes = store.sizes(of: older.map(\.edition.release), beside: current)
        let enough = max(ReleaseRoom.sum(sizes) / 4, 1 << 20)
        // The oldest that come to so much, and of them those alone that matter, if the others don't have the same files.
        var first = older.count
        while first > 0, ReleaseRoom.sum(sizes[first...]) < enough { first -= 1 }
        let oldest = Array(older[first...])
        let large = zip(oldest, sizes[first...]).filter { $0.1 >= enough / 10 }.map(\.0)
        for chosen in [large, oldest] {
            let others = older.filter { !chosen.contains($0) }.map(\.edition.release)
            let freed = ReleaseRoom.sum(store.sizes(of: chosen.map(\.edition.release), beside: current + others))
            guard freed >= enough else { continue }
            let commands = chosen.reversed().map { "`bramble releases remove\($0.argument)`" }
            return "To free \(PlainNumbers.size(freed)) that old releases take up, run \(PlainNumbers.list(commands))."
        }
        return nil
    }
}

extension PublishedRelease {
    /// No disk needs more for it.
    fileprivate var mostBytes: UInt64 { ReleaseRoom.sum([bytes, UInt64(files) * 4096]) }
}
