internal import Releases
public import Wire

/// Drafts: releases that are on the list, and so on all nodes, and that only those see who have their address.
extension SiteReplication {
    /// Makes a draft of a release that is whole on this node's disk.
    /// - Returns: what is on the list now: what was there before if it had this release already, as a draft or with a number.
    public mutating func addDraft(
        _ release: PublishedRelease, key: DraftKey, at now: Instant
    ) -> (draft: PublishedRelease, actions: [Action]) {
        let id = release.edition.release
        storedReleases.insert(id)
        let listed = releaseList(of: release.site).releases
        if let known = listed.first(where: { $0.edition.release == id && ($0.isDraft || $0.edition.number > 0) }) {
            return (known, reconcile(at: now))
        }
        lineage.establishOrigin(from: keyFingerprint)
        var new = release.renumbered(0, by: node)
        new.draftKey = key
        // The newest are kept, also where the clock isn't set.
        if let newest = listed.filter(\.isDraft).map(\.time).max() { new.time = max(new.time, newest + 1) }
        // One that was removed before may come again: so this is a change, and no record of its own.
        return (new, listUnnumbered(new) + reconcile(at: now))
    }

    /// Puts a release without a number on the list of its site, here and everywhere. Those may go that are too many then.
    mutating func listUnnumbered(_ new: PublishedRelease) -> [Action] {
        let before = listedIDs
        let record = records.set(ReleaseList.recordName(of: new), to: ReleaseList.value(of: new), by: node)
        records.pruneReleases()
        return broadcast([record].compactMap { $0 }) + deleteUnlisted(before)
    }

    /// Has the shell show the drafts that there are, if they are others than before.
    mutating func updateDrafts(into actions: inout [Action]) {
        let drafts = allReleases.filter(\.isDraft).map {
            SiteDraft(release: $0, isOnDisk: storedReleases.contains($0.edition.release))
        }
        guard drafts != servedDrafts else { return }
        servedDrafts = drafts
        actions.append(.serveDrafts(drafts))
    }
}
