internal import Glibc

/// What a site does without: all of it is reported, and nothing of it is a page that people can read now.
struct SkipTracker {
    private(set) var skippedFiles = SkipSummary()
    private var served: ServedPaths

    /// What `served` has is not left out silently.
    init(served: ServedPaths) { self.served = served }

    mutating func add(_ file: SkippedFile) { skippedFiles.add(file) }

    mutating func add(_ others: SkipSummary) { skippedFiles.add(others) }

    /// Leaves out what can't be taken, unless people can read it now: then the release that has it stays.
    mutating func skipOrRethrow(_ error: ImportError, at path: String) throws(ImportError) -> SkippedFile {
        let reason: SkippedFile.Reason
        switch error {
        // Not the file's fault: the next one would not be read either.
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

    /// Forgets all: the walk begins anew.
    mutating func reset() { skippedFiles = SkipSummary() }
}
