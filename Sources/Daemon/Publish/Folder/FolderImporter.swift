internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Performs one import of the site folder: serves or publishes the result, and reports problems. `FolderPublisher`
/// decides when.
struct FolderImporter {
    /// The releases that were on the release list when the node last ran.
    let previouslyListed: [ReleaseID]
    let releaseManager: ReleaseManager
    let clusterPublisher: ClusterPublisher
    let daemonState: DaemonState
    let logger: Logger
    /// Returns false to cancel an import in progress.
    let shouldContinue: @Sendable () -> Bool

    /// The number of earlier, unpublished releases of the folder to keep.
    private static let maxUnpublishedReleases = 9

    /// Whether only the welcome page is served, because neither the cluster nor this node has a site yet.
    var servesWelcomePage: Bool {
        guard !releaseManager.isPublished, let served = daemonState.snapshot.site.flatMap({ ReleaseID($0.release) })
        else { return false }
        return (try? releaseManager.store.manifest(served)).map(PlaceholderSite.isEntireContent) ?? false
    }

    /// Whether the folder's index page differs from the welcome page. Also true if the import fails, so that serving
    /// the folder reports the error.
    func hasCustomIndexPage(_ directory: String) -> Bool {
        guard let manifest = try? releaseManager.store.importAndSave(directory, while: shouldContinue).manifest else {
            return true
        }
        return !PlaceholderSite.matchesIndexPage(manifest)
    }

    /// Scans the folder without importing it.
    func scan(at directory: String) -> FolderImportRetry.Snapshot {
        let startedAt = MonotonicClock.now()
        let result = Result { () throws(ImportError) in
            try SiteScan(of: directory, servedFrom: releaseManager.store.path)
        }
        return FolderImportRetry.Snapshot(
            scan: result, freeBytes: Directory.freeBytes(in: releaseManager.store.path) ?? 0,
            duration: startedAt.duration(to: MonotonicClock.now()))
    }

    /// Imports the folder, then serves or publishes it. Returns the retry state; nil if no retry is needed.
    func importFolder(
        _ directory: String, isUserRequest: Bool, given snapshot: FolderImportRetry.Snapshot?,
        after earlier: FolderImportRetry? = nil
    ) -> FolderImportRetry? {
        var failure: ImportError?
        var isUnfinished = false
        do throws(ImportError) {
            _ = try snapshot?.scan.get()
            let isServing = daemonState.snapshot.site != nil
            let skippedFiles =
                try isUserRequest && isServing ? publishFolder(directory) : serveFolder(directory, isUserRequest)
            isUnfinished = skippedFiles.hasChangingFiles
        } catch .cancelled {
            return nil
        } catch {
            // The cluster's release may have arrived during the import. Then nobody needs the folder.
            guard isUserRequest || !releaseManager.isPublished else { return nil }
            reportFailure(error)
            failure = error
        }
        // After a failed retry, the files that the earlier import lacked are still missing.
        guard isUnfinished || daemonState.snapshot.site == nil || (failure != nil && earlier != nil) else { return nil }
        var latest = snapshot ?? scan(at: directory)
        latest.freeBytes = Directory.freeBytes(in: releaseManager.store.path) ?? 0
        return FolderImportRetry(after: failure, given: latest, earlier: earlier, at: MonotonicClock.now())
    }

    private func translator(_ directory: String) -> DeferredNetlifyImport {
        DeferredNetlifyImport { NetlifyImport(of: nil, in: releaseManager.store, daemonState, folder: directory) }
    }

    // MARK: - Before the first publish

    /// Imports the folder and serves it on this node. Returns the files that were skipped.
    private func serveFolder(_ directory: String, _ isUserRequest: Bool) throws(ImportError) -> SkipSummary {
        var listed: [ReleaseID] {
            daemonState.snapshot.node?.site.allReleases.map(\.edition.release) ?? previouslyListed
        }
        let inheritance = ClosedPageInheritance(publisher: clusterPublisher)
        var loaded: ReleaseManager.LoadedRelease?
        let result = try releaseManager.store.importAndActivate(
            directory, keepingPrevious: Self.maxUnpublishedReleases, and: listed, translating: translator(directory),
            while: shouldContinue
        ) { manifest throws(StoreError) in
            loaded = try releaseManager.load(manifest)
            // This precedes the activation, because a restart serves the store's active release at once.
            guard PlaceholderSite.isEntireContent(of: manifest) || inheritance.apply(to: manifest, of: nil) else {
                throw .system(operation: "store which pages stay closed in", path: directory, code: ETIMEDOUT)
            }
        }
        let warnings = result.warnings + startPageWarnings(of: result.manifest, in: directory)
        logImportProblems(of: result.skippedFiles, warnings, in: directory)
        showWarnings(warnings, of: result.manifest)
        var isServed = false
        do throws(StoreError) {
            if let loaded { isServed = try releaseManager.serveLocalSite(loaded, skippedFiles: result.skippedFiles) }
        } catch {
            throw .store(error)
        }
        clusterPublisher.offerLocalSite(result.manifest)
        if isServed {
            let files = HumanFormat.count(result.manifest.files.count, "file")
            logger.notice("serving release \(result.release.short): \(files) (\(result.changes))")
        }
        if isUserRequest, !PlaceholderSite.isEntireContent(of: result.manifest) {
            clusterPublisher.publish(result.manifest, origin: PublishOrigin.describe(directory))
        }
        return result.skippedFiles
    }

    // MARK: - Publishing on request

    /// Publishes the folder if it has changed since it was last published or imported. Returns the files that were
    /// skipped.
    private func publishFolder(_ directory: String) throws(ImportError) -> SkipSummary {
        let imported = try releaseManager.store.importAndSave(
            directory, translating: translator(directory), while: shouldContinue)
        let id = imported.manifest.id
        releaseManager.pin(id)
        let warnings = imported.warnings + startPageWarnings(of: imported.manifest, in: directory)
        logImportProblems(of: imported.skippedFiles, warnings, in: directory)
        showWarnings(warnings, of: imported.manifest)
        releaseManager.recordSkippedFiles(imported.skippedFiles, of: id)
        let report = daemonState.snapshot.node?.site
        let current = daemonState.snapshot.site.flatMap { ReleaseID($0.release) }
        if id == current || id == report?.folderRelease || PlaceholderSite.isEntireContent(of: imported.manifest) {
            daemonState.update { $0.siteWarning = nil }
            if id == current { clusterPublisher.setFolderBaseline(id) }
            let hint = "To publish it all the same, run `bramble publish`"
            logger.notice("nothing has changed in \(directory) since it was last published. \(hint)")
            return imported.skippedFiles
        }
        if let reason = clusterPublisher.folderRejectionReason(for: imported.manifest) {
            let advice = reason.replacing("use --force", with: "run `bramble publish --force`")
            let problem =
                (startPageOffer(in: directory).map { $0 + " " } ?? "") + "\(directory) isn't published: \(advice)"
            logger.error("\(problem)")
            daemonState.update { $0.siteWarning = problem }
            return imported.skippedFiles
        }
        daemonState.update { $0.siteWarning = nil }
        clusterPublisher.setFolderBaseline(id)
        clusterPublisher.publish(imported.manifest, origin: PublishOrigin.describe(directory))
        return imported.skippedFiles
    }

    // MARK: - Reporting

    private func startPageOffer(in directory: String) -> String? {
        StartPage.offer(
            StartPageSearch.candidates(inDirectory: directory, headers: NetlifyProject.passwords(in: directory))
        ) {
            "run `bramble publish --start-page=\(ShellWord.quoted($0.path))`"
        }.map(TerminalText.escape)
    }

    private func startPageWarnings(of site: Manifest, in directory: String) -> [ImportWarning] {
        let messages =
            startPageOffer(in: directory).map { [$0] } ?? LinkWarnings.list(for: site, of: nil, clusterPublisher)
        return messages.map { .startPage($0) }
    }

    private func logImportProblems(of skippedFiles: SkipSummary, _ warnings: [ImportWarning], in directory: String) {
        for (list, level) in [(skippedFiles.problems, Logger.Level.warning), (skippedFiles.ignored, .notice)] {
            for file in list.files { logger.log(level: level, "left out of the site: \(directory)/\(file)") }
            let omittedCount = list.count - list.files.count
            if omittedCount > 0 {
                logger.log(level: level, "left out of the site: \(omittedCount) more, for similar reasons")
            }
        }
        for warning in warnings { logger.warning("\(warning)") }
    }

    /// Keeps an import's warnings for the status, because no command waits to print them.
    private func showWarnings(_ warnings: [ImportWarning], of site: Manifest) {
        guard !PlaceholderSite.isEntireContent(of: site) else { return }
        let texts = warnings.compactMap { warning -> String? in
            switch warning {
            case .offer, .noIndexPage, .cacheNotSaved, .oldReleasesNotRemoved: nil
            default: TerminalText.escape(warning.description)
            }
        }
        daemonState.update { $0.folderWarnings = [site.id.description: Array(texts.prefix(5))] }
    }

    /// Reports a failed import. The previous release, if any, stays in service.
    private func reportFailure(_ error: ImportError) {
        let isServing = daemonState.snapshot.site != nil
        var problem = error.message(isServing: isServing)
        if case .store(.noSpace) = error, let advice = releaseManager.freeSpaceAdvice() { problem += " " + advice }
        guard isServing || daemonState.snapshot.siteProblem != problem else { return }
        logger.error("\(problem)")
        if isServing {
            daemonState.update { $0.siteWarning = problem }
        } else {
            releaseManager.markUnavailable(problem)
        }
    }
}
