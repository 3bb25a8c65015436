internal import ClusterState
internal import Releases
internal import Wire

/// Makes the numbers of a release list agree with its stamps after a merge.
///
/// Activation, removal and retention go by numbers in every version. So this runs before anything is pruned. Nodes with
/// the same records write the same ones.
struct ListRepair {
    private(set) var list: ReleaseList

    /// - Parameter earlier: The site's removal before the merge.
    mutating func run(keeping earlier: SiteRemoval?, in replica: inout RecordReplica) {
        if let removal = list.removal { apply(earlier.map(removal.merging) ?? removal, in: &replica) }
        // The main site's winner is renumbered when it becomes the target.
        if list.site != nil, let latest = list.order.latest {
            if let removal = list.removal?.stamp, let stamp = latest.stamp, stamp.time < removal.time,
                stamp.raised(above: removal).time > removal.time
            {
                append(latest, stamp: stamp.raised(above: removal), in: &replica)
            } else if let stamp = latest.stamp, let later = survivor(laterThan: stamp) {
                append(later, stamp: later.stamp?.raised(above: stamp), in: &replica)
            } else if case let promoted = list.order.promoted(latest), promoted != latest {
                insert(promoted, in: &replica)
            }
        }
        let limit = list.site == nil ? ReleaseList.maxReleases : HostedSites.maxReleases
        for kept in list.order.latest(limit - 1) + [list.order.unseen].compactMap({ $0 }) where kept.stamp != nil {
            guard let current = list.current, list.entriesToPrune.contains(where: { $0.edition == kept.edition }) else {
                continue
            }
            insert(kept.listed(below: current.edition), in: &replica)
        }
    }

    /// Returns the latest release, if an earlier one was raised above a removal, and has passed that release unseen.
    ///
    /// The removal's own record may arrive later, or stay in another home.
    private func survivor(laterThan raised: CausalStamp) -> PublishedRelease? {
        let stamped = list.releases.compactMap { release in release.stamp.map { (release, original: $0.original) } }
        guard let (release, original) = stamped.max(by: { $0.original.time < $1.original.time }) else { return nil }
        return original.time > raised.original.time && !raised.includes(original) ? release : nil
    }

    /// Removes exactly the releases that the removal's author had seen.
    private mutating func apply(_ merged: SiteRemoval, in replica: inout RecordReplica) {
        var removal = merged
        // An older version doesn't say what it has seen, so that counts as what this node has.
        let known = list.removedReleases.compactMap(\.stamp)
        if removal.stamp == nil, !known.isEmpty {
            removal.stamp = HybridClock(legacyNumber: 0, seconds: 0).stamp(removing: known)
        }
        func wasSeen(_ release: PublishedRelease) -> Bool? {
            guard let stamp = release.stamp, let remover = merged.stamp else { return nil }
            // Another node may have raised the release since the remover saw it.
            return remover.includes(stamp) || remover.includes(stamp.original) && !stamp.includes(remover)
        }
        removal.number = max(removal.number, list.releases.first { wasSeen($0) == true }?.edition.number ?? 0)
        if removal != list.removal {
            removal.write(to: &replica)
            list = ReleaseList(replica.records, of: list.site)
        }
        for release in list.removedReleases where wasSeen(release) == false {
            if !list.releases.contains(where: { $0.stamp == release.stamp }) {
                append(release, stamp: release.stamp, in: &replica)
            }
        }
    }

    private mutating func append(_ release: PublishedRelease, stamp: CausalStamp?, in replica: inout RecordReplica) {
        insert(release.renumbered(list.highestNumber + 1, by: release.edition.publisher, stamp: stamp), in: &replica)
    }

    private mutating func insert(_ release: PublishedRelease, in replica: inout RecordReplica) {
        guard let record = ReleaseList.record(of: release), replica.insert(record) else { return }
        list = ReleaseList(replica.records, of: list.site)
    }
}
