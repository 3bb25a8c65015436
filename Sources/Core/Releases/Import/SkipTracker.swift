internal import Glibc

/// Records the files that an import skips, and fails the import rather than skip a page that is being served.
struct SkipTracker {
    private(set) var skippedFiles = SkipSummary()
    private var served: ServedPaths

    /// Paths in `served` are never skipped because of an error.
    init(served: ServedPaths) { self.served = served }

    mutating func add(_ file: SkippedFile) { skippedFiles.add(file) }

    mutating func add(_ others: SkipSummary) { skippedFiles.add(others) }

    /// Records the file that caused `error` as skipped, and returns the record.
    ///
    /// Rethrows if the error is not specific to the file. Also rethrows if the active release serves the path: the
    /// import then fails, and the page stays online.
    mutating func skipOrRethrow(_ error: ImportError, at path: String) throws(ImportError) -> SkippedFile {
        let reason: SkippedFile.Reason
        switch error {
        // Resource exhaustion is not specific to this file: the next one would fail too.
        case .unreadable(_, EMFILE), .unreadable(_, ENFILE), .unreadable(_, ENOMEM): throw error
        case .unreadable(_, let code): reason = .unreadable(code)
        case .fileKeptChanging: reason = .changing
        case .pathTooLong: reason = .pathTooLong
        default: throw error
        }
        if served.contains(path) { throw error }
        let file = SkippedFile(path: path, reason: reason)
        add(file)
        return file
    }

    /// Clears the recorded files when the walk restarts.
    mutating func reset() { skippedFiles = SkipSummary() }
}
