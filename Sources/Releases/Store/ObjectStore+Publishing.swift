internal import Synchronization

extension ObjectStore {
    /// Makes a release of a directory, makes it the active one, and removes releases older than the last few, but for `others`.
    ///
    /// A crash at any instant leaves the old or the new release active, whole. An unchanged directory costs a look at
    /// each file and writes nothing. `isWanted` is asked again and again, on the thread of the caller: once it says no, the
    /// import ends with ``ImportError/stopped`` and the release before it stays active.
    ///
    /// `prepare` is handed the release when all of it is in the store. What can't be prepared doesn't become active. Without
    /// `compressing`, it has no compressed versions, and is there much sooner.
    public func importAndActivate(
        _ site: String, keepingPrevious kept: Int = 3, and others: [ReleaseID] = [],
        compressing: Bool = true, while isWanted: @escaping @Sendable () -> Bool = { true },
        prepare: (Manifest) throws(StoreError) -> Void = { _ in }
    ) throws(ImportError) -> Publication {
        try directory.releasesLock.withLock { _ throws(ImportError) in
            do throws(ImportError) {
                let imported = try SiteImporter.importLocked(
                    at: site, into: self, now: SiteImporter.wallClock(), compressing: compressing, while: isWanted)
                guard isWanted() else { throw .stopped }
                do throws(StoreError) {
                    let previous = try intactHistory().first
                    try keep(imported.manifest)
                    try prepare(imported.manifest)
                    return try activate(imported, after: previous, keepingPrevious: kept, and: others)
                } catch {
                    throw .store(error)
                }
            } catch {
                // What was written of a site that did not fit must not stay in the way of the next one.
                if case .store(.noSpace) = error { _ = try? removeOld(keepingPrevious: kept, and: others) }
                throw error
            }
        }
    }

    /// Makes a release of a directory, and keeps it beside the active one.
    ///
    /// `isWanted` is asked as by ``importAndActivate(_:keepingPrevious:and:while:prepare:)``.
    public func importAndKeep(
        _ site: String, while isWanted: @escaping @Sendable () -> Bool = { true }
    ) throws(ImportError) -> ImportedSite {
        try directory.releasesLock.withLock { _ throws(ImportError) in
            let imported = try SiteImporter.importLocked(
                at: site, into: self, now: SiteImporter.wallClock(), while: isWanted)
            guard isWanted() else { throw .stopped }
            do throws(StoreError) { try keep(imported.manifest) } catch { throw .store(error) }
            return imported
        }
    }

    private func activate(
        _ imported: ImportedSite, after previous: ReleaseID?, keepingPrevious kept: Int, and others: [ReleaseID]
    ) throws(StoreError) -> Publication {
        let release = imported.manifest.id
        // An unchanged site need not be compared with itself.
        let changes = previous == release ? SiteChanges() : differences(from: previous, to: imported.manifest)
        try activate(release)
        var publication = Publication(
            release: release, previous: previous, manifest: imported.manifest,
            changes: changes, leftOut: imported.leftOut,
            warnings: imported.warnings, filesRead: imported.filesRead, removed: RemovedContent())
        do throws(StoreError) {
            publication.removed = try removeOld(keepingPrevious: kept, and: others)
        } catch {
            publication.warnings.append(.oldReleasesNotRemoved(error))
        }
        return publication
    }

    private func differences(from previous: ReleaseID?, to new: Manifest) -> SiteChanges {
        SiteChanges(from: previous.flatMap { try? manifest($0) }, to: new)
    }

    /// Removes all releases but these, the active one and what is on its way in, with the files that no other has.
    ///
    /// A release whose list of files is damaged goes, too, and so do the `unwanted` ones, though they came in last. Nil if
    /// somebody puts a release together just now: that may take minutes, for which nobody should wait.
    @discardableResult
    public func clear(
        keeping releases: [ReleaseID], without unwanted: [ReleaseID] = []
    ) throws(StoreError) -> RemovedContent? {
        directory.arrivals.withLock { arrivals in
            if let latest = arrivals.latest, unwanted.contains(latest) { arrivals.latest = nil }
        }
        return try directory.releasesLock.withLockIfAvailable { _ throws(StoreError) in
            try removeUnreferencedLocked(keeping: releases.filter(isIntact))
        }
    }

    /// Keeps a release from being removed, whoever clears the store, until it is let go.
    public func hold(_ release: ReleaseID) { directory.heldReleases.withLock { _ = $0.insert(release) } }

    /// Lets go of a release.
    public func letGo(_ release: ReleaseID) { directory.heldReleases.withLock { _ = $0.remove(release) } }

    /// Removes all but the active release, `kept` before it, and the others that are named.
    private func removeOld(keepingPrevious kept: Int, and others: [ReleaseID]) throws(StoreError) -> RemovedContent {
        try removeUnreferencedLocked(keeping: try (history.prefix(max(0, kept) + 1) + others).filter(isIntact))
    }

    /// Whether a release can be activated again. One whose manifest is damaged or gone never can.
    private func isIntact(_ id: ReleaseID) -> Bool {
        do throws(StoreError) { try check(id) } catch {
            if case .releaseDamaged = error { return false }
        }
        return true
    }
}
