internal import Glibc
internal import SystemPackage

/// Receives the files that a ``SiteWalker`` finds.
protocol SiteWalkerDelegate {
    /// Processes the file at `path`.
    ///
    /// File-specific errors (``ImportError/unreadable(file:code:)``, ``ImportError/fileKeptChanging(file:)``) skip the
    /// file; any other error ends the walk.
    mutating func processFile(_ file: borrowing OwnedFile, at path: String) throws(ImportError)

    /// Called for each file that the walker skips.
    mutating func recordSkipped(_ file: SkippedFile)

    /// Discards the files processed so far, because the walk restarts.
    mutating func reset()
}

extension SiteWalkerDelegate {
    mutating func recordSkipped(_ file: SkippedFile) {}
}

/// Walks a site's directory and decides which files belong to the site and which are skipped.
///
/// Every entry is opened relative to its parent without following links, so concurrent changes can't lead outside the
/// site. A symbolic link only exposes another part of the site under a second path, and its target is opened the same
/// way.
struct SiteWalker<Delegate: SiteWalkerDelegate> {
    private let siteName: String
    var delegate: Delegate
    private var skipTracker: SkipTracker
    private var symlinks: SymlinkResolver
    private var followsLinks = true
    /// The directories from the root to the current one, for detecting link cycles.
    private var ancestors: [FileIdentity] = []

    /// `siteName` names the directory in messages. Paths in `served` are never skipped because of an error.
    init(_ siteName: String, served: ServedPaths, root: borrowing OwnedFile, delegate: Delegate) {
        self.siteName = siteName
        skipTracker = SkipTracker(served: served)
        self.delegate = delegate
        symlinks = SymlinkResolver(root)
    }

    var skippedFiles: SkipSummary { skipTracker.skippedFiles }

    /// Walks the whole tree. `root` must be the directory passed to the initializer.
    mutating func walk(_ root: borrowing OwnedFile) throws(ImportError) {
        do throws(ImportError) {
            try visit(root, at: "")
        } catch {
            // If symbolic links made the site too large, retry without them instead of failing.
            guard error.exceedsLimits, symlinks.hasFollowedLinks else { throw error }
            delegate.reset()
            skipTracker.reset()
            (ancestors, followsLinks) = ([], false)
            try visit(root, at: "")
        }
    }

    /// Visits a directory's entries. `prefix` is its path with a trailing slash, or empty for the root.
    private mutating func visit(_ directory: borrowing OwnedFile, at prefix: String) throws(ImportError) {
        let status = try status(of: directory, at: prefix)
        ancestors.append(FileIdentity(status))
        defer { ancestors.removeLast() }
        let names: DirectoryListing
        do { names = try DirectoryListing.read(directory) } catch { throw unreadableError(prefix, error) }
        for index in 0..<names.count {
            guard let name = names[index] else {
                skip(prefix + names.displayName(at: index), .nameNotUTF8)
                continue
            }
            do throws(ImportError) {
                try visit(name, in: directory, at: prefix)
            } catch {
                delegate.recordSkipped(try skipTracker.skipOrRethrow(error, at: prefix + name))
            }
        }
    }

    /// Visits one entry of `directory`: skips it, passes it to the delegate, or descends into it.
    private mutating func visit(
        _ name: String, in directory: borrowing OwnedFile, at prefix: String
    ) throws(ImportError) {
        let path = prefix + name
        if SkippedFile.Reason.isHiddenName(name) { return skip(path, .hidden) }
        if path == "lost+found" { return skip(path, .lostAndFound) }
        guard path.utf8.count <= Manifest.maximumPathBytes else { throw .pathTooLong(file: path) }
        switch OpenedEntry(name, in: directory) {
        case .missing: return
        case .skipped(let reason): skip(path, reason)
        case .failed(let code): throw unreadableError(path, code)
        case .file(let file): try delegate.processFile(file, at: path)
        case .directory(let opened): try visit(opened, at: path + "/")
        case .symlink: try follow(name, in: directory, at: path)
        }
    }

    /// Adds a link's target to the site under the link's own path.
    private mutating func follow(
        _ name: String, in directory: borrowing OwnedFile, at path: String
    ) throws(ImportError) {
        guard followsLinks else { return skip(path, .symlinkExceedsLimits) }
        switch symlinks.follow(name, in: directory) {
        case .missing: return
        // The target was just replaced by another link.
        case .symlink: skip(path, .brokenSymlink(ELOOP))
        case .skipped(let reason): skip(path, reason)
        case .failed(let code): throw unreadableError(path, code)
        case .file(let file): try delegate.processFile(file, at: path)
        case .directory(let opened):
            if ancestors.contains(FileIdentity(try status(of: opened, at: path))) { return skip(path, .symlinkCycle) }
            guard symlinks.directoryLinkCount <= SymlinkResolver.maxDirectoryLinks else {
                throw .tooManyFiles(directory: siteName)
            }
            try visit(opened, at: path + "/")
        }
    }

    private mutating func skip(_ path: String, _ reason: SkippedFile.Reason) {
        let file = SkippedFile(path: path, reason: reason)
        skipTracker.add(file)
        delegate.recordSkipped(file)
    }

    private func status(of file: borrowing OwnedFile, at path: String) throws(ImportError) -> Stat {
        do { return try file.status() } catch { throw unreadableError(path, error) }
    }

    private func unreadableError(_ path: String, _ code: Errno) -> ImportError {
        let name = path.utf8.last == UInt8(ascii: "/") ? String(path.dropLast()) : path
        return .unreadable(file: name.isEmpty ? siteName : siteName + "/" + name, code: code.rawValue)
    }
}
