public import Releases

/// An error that prevented an archive from being imported. Nothing from the archive is published.
public enum ArchiveError: Error, Equatable, Sendable {
    /// The input was empty.
    case empty
    /// The input is not an archive in a supported format.
    case notAnArchive
    /// The archive ends prematurely, because the upload or the archiver failed.
    case truncated
    /// The archive is corrupt. The message usually comes from libarchive.
    case corrupt(String)
    /// The archive is password-protected.
    case encrypted
    /// Decompression needs more memory than a node can spare.
    case memoryLimitExceeded
    /// Reading the input failed; `code` is the `errno` value.
    case unreadable(code: Int32)
    /// The archive has more entries than any site needs.
    case tooManyEntries
    /// The content is not a valid site, or storing it failed.
    case importFailed(ImportError)
}
