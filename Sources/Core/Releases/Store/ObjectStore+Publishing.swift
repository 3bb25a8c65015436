internal import Synchronization

extension ObjectStore {
    /// Imports a directory as a release, activates it, and removes all releases except the last few and `others`.
    ///
    /// A crash at any point leaves either the old or the new release active and complete. An unchanged directory costs
    /// only a check of each file's metadata and no writes. `shouldContinue` is polled on the caller's thread; if it
    /// returns false, the import throws ``ImportError/cancelled`` and the previous release stays active.
    ///
    /// `prepare` is called once the whole release is stored; if it throws, the release is not activated. Without
    /// `compressing`, the release has no compressed variants and is ready much sooner. `others` is evaluated after the
    /// import, because releases may arrive during it.
    public func importAndActivate(
        _ site: String, keepingPrevious previousCount: Int = 3, and others: @autoclosure () -> [ReleaseID] = [],
        compressing: Bool = true, translating translator: (any SiteTranslator)? = nil,
        while shouldContinue: @escaping @Sendable () -> Bool = { true },
        prepare: (Manifest) throws(StoreError) -> Void = { _ in }
    ) throws(ImportError) -> PublicationResult {
        try directory.releasesLock.withLock { _ throws(ImportError) in
            do throws(ImportError) {
                let imported = try SiteImporter.importLocked(
                    at: site, into: self, now: SiteImporter.wallClockNanoseconds(), compressing: compressing,
                    translating: translator,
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
                // Free the space used by a site that didn't fit, so that it doesn't block the next import.
                if case .store(.noSpace) = error {
                    _ = try? removeOldReleases(keepingPrevious: previousCount, and: others())
                }
                throw error
            }
        }
    }

    /// Imports a directory as a release and saves it without activating it.
    ///
    /// `shouldContinue` works as in ``importAndActivate(_:keepingPrevious:and:compressing:translating:while:prepare:)``.
    public func importAndSave(
        _ site: String, translating translator: (any SiteTranslator)? = nil,
        while shouldContinue: @escaping @Sendable () -> Bool = { true }
    ) throws(ImportError) -> ImportedSite {
        try directory.releasesLock.withLock { _ throws(ImportError) in
            let imported = try SiteImporter.importLocked(
                at: site, into: self, now: SiteImporter.wallClockNanoseconds(), translating: translator,
                while: shouldContinue)
            guard shouldContinue() else { throw .cancelled }
            do throws(StoreError) { try save(imported.manifest) } catch { throw .store(error) }
            return imported
        }
    }

    private func activate(
        _ imported: ImportedSite, after previous: ReleaseID?, keepingPrevious previousCount: Int,
        and others: () -> [ReleaseID]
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
            result.removed = try removeOldReleases(keepingPrevious: previousCount, and: others())
        } catch {
            result.warnings.append(.oldReleasesNotRemoved(error))
        }
        return result
    }

    private func differences(from previous: ReleaseID?, to new: Manifest) -> SiteChanges {
        SiteChanges(from: previous.flatMap { try? manifest($0) }, to: new)
    }

    /// Collects garbage, keeping `releases`, the active release, pinned releases and inbound transfers.
    ///
    /// Releases with a corrupt manifest are removed too. The `evicted` releases lose their protection as the last
    /// completed transfer. Returns nil if an import is running, instead of waiting what could be minutes.
    @discardableResult
    public func removeUnreferencedIfIdle(
        keeping releases: [ReleaseID], evicting evicted: [ReleaseID] = []
    ) throws(StoreError) -> GarbageCollectionStats? {
        directory.transfers.withLock { transfers in
            if let latest = transfers.lastCompleted, evicted.contains(latest) { transfers.lastCompleted = nil }
        }
        return try directory.releasesLock.withLockIfAvailable { _ throws(StoreError) in
            try removeUnreferencedLocked(keeping: releases.filter(isIntact))
        }
    }

    /// Protects a release from garbage collection until ``unpin(_:)`` is called.
    public func pin(_ release: ReleaseID) { directory.pinnedReleases.withLock { _ = $0.insert(release) } }

    /// Makes a pinned release eligible for garbage collection again.
    public func unpin(_ release: ReleaseID) { directory.pinnedReleases.withLock { _ = $0.remove(release) } }

    /// Removes all releases except the active one, its `previousCount` predecessors, and `others`.
    private func removeOldReleases(keepingPrevious previousCount: Int, and others: [ReleaseID]) throws(StoreError)
        -> GarbageCollectionStats
    {
        try removeUnreferencedLocked(keeping: try (history.prefix(max(0, previousCount) + 1) + others).filter(isIntact))
    }

    /// Returns false if the release's manifest is corrupt, so that it can never be activated again.
    private func isIntact(_ id: ReleaseID) -> Bool {
        do throws(StoreError) { try verifyManifest(id) } catch {
            if case .releaseCorrupt = error { return false }
        }
        return true
    }
}
