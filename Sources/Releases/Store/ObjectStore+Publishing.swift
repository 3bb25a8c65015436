internal import Synchronization

extension ObjectStore {
    /// Makes a release of a directory, makes it the active one, and removes releases older than the last few, but for `others`.
    ///
    /// A crash at any instant leaves the old or the new release active, whole. An unchanged directory costs a look at
    /// each file and writes nothing. `shouldContinue` is asked again and again, on the thread of the caller: once it says no, the
    /// import ends with ``ImportError/stopped`` and the release before it stays active.
    ///
    /// `prepare` is handed the release when all of it is in the store. What can't be prepared doesn't become active. Without
    /// `compressing`, it has no compressed versions, and is there much sooner.
    public func importAndActivate(
        _ site: String, keepingPrevious previousCount: Int = 3, and others: [ReleaseID] = [],
        compressing: Bool = true, while shouldContinue: @escaping @Sendable () -> Bool = { true },
        prepare: (Manifest) throws(StoreError) -> Void = { _ in }
    ) throws(ImportError) -> PublicationResult {
        try directory.releasesLock.withLock { _ throws(ImportError) in
            do throws(ImportError) {
                let imported = try SiteImporter.importLocked(
                    at: site, into: self, now: SiteImporter.wallClockNanoseconds(), compressing: compressing,
                    while: shouldContinue)
                guard shouldContinue() else { throw .cancelled }
                do throws(StoreError) {
                    let previous = try historyOrEmpty().first
                    try save(imported.manifest)
                    try prepare(imported.manifest)
                    return try activate(imported, after: previous, keepingPrevious: previousCount, and: others)
                } catch {
                    throw .store(error)
                }
            } catch {
                // What was written of a site that did not fit must not stay in the way of the next one.
                if case .store(.noSpace) = error {
                    _ = try? removeOldReleases(keepingPrevious: previousCount, and: others)
                }
                throw error
            }
        }
    }

    /// Makes a release of a directory, and keeps it beside the active one.
    ///
    /// `shouldContinue` is asked as by ``importAndActivate(_:keepingPrevious:and:while:prepare:)``.
    public func importAndSave(
        _ site: String, while shouldContinue: @escaping @Sendable () -> Bool = { true }
    ) throws(ImportError) -> ImportedSite {
        try directory.releasesLock.withLock { _ throws(ImportError) in
            let imported = try SiteImporter.importLocked(
                at: site, into: self, now: SiteImporter.wallClockNanoseconds(), while: shouldContinue)
            guard shouldContinue() else { throw .cancelled }
            do throws(StoreError) { try save(imported.manifest) } catch { throw .store(error) }
            return imported
        }
    }

    private func activate(
        _ imported: ImportedSite, after previous: ReleaseID?, keepingPrevious previousCount: Int,
        and others: [ReleaseID]
    ) throws(StoreError) -> PublicationResult {
        let release = imported.manifest.id
        // An unchanged site need not be compared with itself.
        let changes = previous == release ? SiteChanges() : differences(from: previous, to: imported.manifest)
        try activate(release)
        var result = PublicationResult(
            release: release, previous: previous, manifest: imported.manifest,
            changes: changes, skippedFiles: imported.skippedFiles,
            warnings: imported.warnings, filesRead: imported.filesRead, removed: GarbageCollectionStats())
        do throws(StoreError) {
            result.removed = try removeOldReleases(keepingPrevious: previousCount, and: others)
        } catch {
            result.warnings.append(.oldReleasesNotRemoved(error))
        }
        return result
    }

    private func differences(from previous: ReleaseID?, to new: Manifest) -> SiteChanges {
        SiteChanges(from: previous.flatMap { try? manifest($0) }, to: new)
    }

    /// Removes all releases but these, the active one and what is on its way in, with the files that no other has.
    ///
    /// A release whose list of files is damaged goes, too, and so do the `unwanted` ones, though they came in last. Nil if
    /// somebody puts a release together just now: that may take minutes, for which nobody should wait.
    @discardableResult
    public func removeUnreferencedIfIdle(
        keeping releases: [ReleaseID], evicting unwanted: [ReleaseID] = []
    ) throws(StoreError) -> GarbageCollectionStats? {
        directory.transfers.withLock { transfers in
            if let latest = transfers.lastCompleted, unwanted.contains(latest) { transfers.lastCompleted = nil }
        }
        return try directory.releasesLock.withLockIfAvailable { _ throws(StoreError) in
            try removeUnreferencedLocked(keeping: releases.filter(isIntact))
        }
    }

    /// Keeps a release from being removed, whoever clears the store, until it is let go.
    public func pin(_ release: ReleaseID) { directory.pinnedReleases.withLock { _ = $0.insert(release) } }

    /// Lets go of a release.
    public func unpin(_ release: ReleaseID) { directory.pinnedReleases.withLock { _ = $0.remove(release) } }

    /// Removes all but the active release, `kept` before it, and the others that are named.
    private func removeOldReleases(keepingPrevious previousCount: Int, and others: [ReleaseID]) throws(StoreError)
        -> GarbageCollectionStats
    {
        try removeUnreferencedLocked(keeping: try (history.prefix(max(0, previousCount) + 1) + others).filter(isIntact))
    }

    /// Whether a release can be activated again. One whose manifest is damaged or gone never can.
    private func isIntact(_ id: ReleaseID) -> Bool {
        do throws(StoreError) { try verifyManifest(id) } catch {
            if case .releaseCorrupt = error { return false }
        }
        return true
    }
}
