internal import Releases
public import Wire

/// Drafts: releases that are on the list, and so on all nodes, and that only those see who have their address.
extension SiteAgreement {
    /// Makes a draft of a release that is whole on this node's disk.
    /// - Returns: what is on the list now: what was there before if it had this release already, as a draft or with a number.
    public mutating func draft(
        _ release: PublishedRelease, key: DraftKey, at now: Instant
    ) -> (draft: PublishedRelease, actions: [Action]) {
        let id = release.edition.release
        held.insert(id)
        let listed = list(of: release.site).releases
        if let known = listed.first(where: { $0.edition.release == id && ($0.isDraft || $0.edition.number > 0) }) {
            return (known, settle(at: now))
        }
        lineage.begin(under: keyMark)
        var new = release.renumbered(0, by: node)
        new.draft = key
        // The newest are kept, also where the clock isn't set.
        if let newest = listed.filter(\.isDraft).map(\.time).max() { new.time = max(new.time, newest + 1) }
        // One that was removed before may come again: so this is a change, and no record of its own.
        return (new, list(new) + settle(at: now))
    }

    /// Puts a release without a number on the list of its site, here and everywhere. Those may go that are too many then.
    mutating func list(_ new: PublishedRelease) -> [Action] {
        let before = listed
        let record = records.set(ReleaseList.name(of: new), to: ReleaseList.value(of: new), by: node)
        records.shortenReleases()
        return hand([record].compactMap { $0 }) + clear(before)
    }

    /// Has the shell show the drafts that there are, if they are others than before.
    mutating func showDrafts(into actions: inout [Action]) {
        let drafts = releases.filter(\.isDraft).map {
            SiteDraft(release: $0, isHere: held.contains($0.edition.release))
        }
        guard drafts != shownDrafts else { return }
        shownDrafts = drafts
        actions.append(.showDrafts(drafts))
    }
}
