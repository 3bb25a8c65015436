internal import CLinux
internal import Glibc
internal import SiteRules
internal import Synchronization

/// Imports a directory as a release.
///
/// The release contains the directory's files and the targets of symbolic links within it; nothing outside the
/// directory can get in. Hidden, special and unreadable files are skipped and reported. If the active release has an
/// unreadable file, the import fails instead, so that a served page doesn't disappear.
public enum SiteImporter {
    /// The file names that are served for `/`.
    static let indexPageNames: Set<String> = ["index.html", "index.htm"]

    /// Stores the files below `directory` and returns their manifest without saving it.
    ///
    /// `directory` itself may be a symbolic link. Files that are unchanged since the last import are not read again.
    public static func importSite(at directory: String, into store: ObjectStore) throws(ImportError) -> ImportedSite {
        try store.directory.releasesLock.withLock { _ throws(ImportError) in
            try importLocked(at: directory, into: store, now: wallClockNanoseconds())
        }
    }

    /// Runs the import for a caller that holds `releasesLock`. `now` is the wall-clock time in nanoseconds.
    static func importLocked(
        at directory: String, into store: ObjectStore, now: Int64, compressing: Bool = true,
        translating translator: (any SiteTranslator)? = nil,
        while shouldContinue: @escaping @Sendable () -> Bool = { true }
    ) throws(ImportError) -> ImportedSite {
        let root = try openDirectory(directory)
        let importer = FileImporter(directory, into: store, source: root.fd, now: now, shouldContinue: shouldContinue)
        var walker = SiteWalker(directory, served: ServedPaths(of: store), root: root, delegate: importer)
        let manifest: Manifest
        let edits: SiteEdits
        do throws(ImportError) {
            try walker.walk(root)
            var precompressor = Precompressor(for: store, pin: nil, while: shouldContinue)
            var files = try walker.delegate.finish()
            edits = try translator?.edits(to: files, skipping: walker.skippedFiles) ?? SiteEdits()
            files = try edits.apply(to: files, using: &walker.delegate)
            manifest = compressing ? try precompressor.precompress(files) : files
        } catch {
            walker.delegate.abandon()
            throw error
        }
        var site = try makeImportedSite(
            directory, manifest, in: store, skippedFiles: walker.skippedFiles, filesRead: walker.delegate.filesRead,
            outerRules: OuterRules.find(above: directory))
        site.add(edits.warnings)
        if walker.delegate.cache.isDirty {
            do throws(StoreError) {
                try walker.delegate.cache.save(to: store)
            } catch {
                site.warnings.append(.cacheNotSaved(error))
            }
        }
        return site
    }

    /// The maximum number of rule problems to show to the user.
    private static let maxReportedProblems = 20

    /// Validates an imported manifest and collects warnings. Throws if it has no files or a Basic-Auth rule is broken.
    static func makeImportedSite(
        _ name: String, _ manifest: Manifest, in store: ObjectStore, skippedFiles: SkipSummary, filesRead: Int,
        outerRules: [String] = []
    ) throws(ImportError) -> ImportedSite {
        guard !manifest.files.isEmpty else { throw emptySiteError(in: name, skipping: skippedFiles) }
        var warnings: [ImportWarning] = manifest.hasIndexPage ? [] : [.noIndexPage(directory: name)]
        let (problems, brokenPasswordRule) = store.ruleProblems(in: manifest)
        if let brokenPasswordRule { throw .brokenPasswordRule(store.attribute(brokenPasswordRule, in: manifest)) }
        warnings += ForeignFiles.warnings(in: manifest, skipping: skippedFiles, outerRules: outerRules)
        warnings += problems.prefix(maxReportedProblems).map { .ruleProblem(store.attribute($0, in: manifest)) }
        if problems.count > maxReportedProblems {
            warnings.append(.moreRuleProblems(problems.count - maxReportedProblems))
        }
        let startPages = StartPageSearch.candidates(
            in: manifest, headers: HeaderRules((try? store.readRulesFile("_headers", of: manifest)) ?? []))
        return ImportedSite(
            manifest: manifest, skippedFiles: skippedFiles, warnings: warnings, filesRead: filesRead,
            startPages: startPages)
    }

    /// Returns the error for a site without files. A specific problem, such as an unreadable file, is preferred to
    /// "empty".
    private static func emptySiteError(in directory: String, skipping skippedFiles: SkipSummary) -> ImportError {
        guard let problem = skippedFiles.problems.files.first else {
            return .empty(directory: directory, skipped: skippedFiles.count)
        }
        let file = directory + "/" + problem.path
        return switch problem.reason {
        case .unreadable(let code): .unreadable(file: file, code: code)
        case .pathTooLong: .pathTooLong(file: problem.path)
        case .pathOutsideSite: .pathOutsideSite(file: problem.path)
        default: .fileKeptChanging(file: file)
        }
    }

    /// Opens a site's root directory, which may be a symbolic link.
    static func openDirectory(_ directory: String) throws(ImportError) -> OwnedFile {
        let root = Glibc.open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        if root >= 0 { return OwnedFile(root) }
        switch errno {
        case ENOENT: throw .missing(directory: directory)
        case ENOTDIR: throw .notADirectory(path: directory)
        case let code: throw .unreadable(file: directory, code: code)
        }
    }

    static func wallClockNanoseconds() -> Int64 {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return FileStamp.nanoseconds(time)
    }
}
