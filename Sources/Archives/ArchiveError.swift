public import Releases

/// Why an archive did not become a site. Nothing of it is published.
public enum ArchiveError: Error, Equatable, Sendable {
    /// Nothing came at all.
    case empty
    /// It is no archive, or one of a kind that is not read.
    case notAnArchive
    /// It ends before its end: a transfer was cut off, or whoever packed it failed.
    case truncated
    /// Something in it is wrong; the text is that of libarchive.
    case corrupt(String)
    /// It has a password.
    case encrypted
    /// It takes more memory to unpack it than a node can spare.
    case memoryLimitExceeded
    /// It could not be read; `code` is the number of the system's error.
    case unreadable(code: Int32)
    /// It has more entries than any site needs.
    case tooManyEntries
    /// What it holds can't become a site, or the store could not take it.
    case importFailed(ImportError)
}
