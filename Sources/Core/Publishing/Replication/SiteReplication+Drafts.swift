internal import ClusterState
internal import Releases
public import Wire

/// Drafts: releases that are listed, and so replicated to all nodes, but visible only at a secret URL.
extension SiteReplication {
    /// Adds a release that is completely on this node's disk to the release list, as a draft.
    /// - Returns: The new list entry, or the existing one if the release is already a draft or has a number.
    public mutating func addDraft(
        _ release: PublishedRelease, key: DraftKey, at now: Instant
    ) -> (draft: PublishedRelease, actions: [Action]) {
        let id = release.edition.release
        storedReleases.insert(id)
        let listed = releaseList(of: release.site).releases
        if let known = listed.first(where: { $0.edition.release == id && ($0.isDraft || $0.edition.number > 0) }) {
            return (known, reconcile(at: now))
        }
        replica.establishOrigin()
        var new = release.renumbered(0, by: node)
        new.draftKey = key
        // Keep timestamps increasing, so that the newest drafts are retained even if the clock isn't set.
        if let newest = listed.filter(\.isDraft).map(\.time).max() { new.time = max(new.time, newest + 1) }
        // A removed draft may be added again, so the write must supersede its tombstone instead of using a fixed
        // version.
        return (new, listUnnumbered(new) + reconcile(at: now))
    }

    /// Adds an unnumbered release to its site's list on every node, and prunes the entries beyond the limit.
    mutating func listUnnumbered(_ new: PublishedRelease) -> [Action] {
        let before = refreshedListedIDs()
        replica.set(ReleaseList.recordName(of: new), to: ReleaseList.recordValue(of: new))
        pruneReleases()
        return deleteUnlisted(since: before)
    }

    /// Sends the daemon the set of drafts if it has changed.
    mutating func updateDrafts(into actions: inout [Action]) {
        let drafts = allReleases.filter(\.isDraft).map {
            SiteDraft(release: $0, isOnDisk: storedReleases.contains($0.edition.release))
        }
        guard drafts != servedDrafts else { return }
        servedDrafts = drafts
        actions.append(.serveDrafts(drafts))
    }
}
