internal import Glibc

/// What is done with each file of a site.
protocol SiteWalkerDelegate {
    /// Takes the file at `path`.
    ///
    /// Errors that are the file's own (``ImportError/unreadable(file:code:)``, ``ImportError/fileKeptChanging(file:)``) leave it
    /// out; any other ends the walk.
    mutating func processFile(_ file: borrowing OwnedFile, at path: String) throws(ImportError)

    /// Learns what the site does without.
    mutating func recordSkipped(_ file: SkippedFile)

    /// Forgets which files it has taken: the walk begins anew.
    mutating func reset()
}

extension SiteWalkerDelegate {
    mutating func recordSkipped(_ file: SkippedFile) {}
}

/// One way through a site's directory: which files are part of the site, and which are left out.
///
/// Directories and files are opened one below the other without following a link, so nothing that happens meanwhile leads
/// out of the site. A link only says which place of the site is shown at another path, too; that place is then opened in
/// the same way.
struct SiteWalker<Delegate: SiteWalkerDelegate> {
    private let siteName: String
    var delegate: Delegate
    private var skipTracker: SkipTracker
    private var symlinks: SymlinkResolver
    private var followsLinks = true
    /// The directories that lead to the place of the walk.
    private var ancestors: [FileIdentity] = []

    /// `site` is the directory's name for people. What `served` has is not left out silently.
    init(_ siteName: String, served: ServedPaths, root: borrowing OwnedFile, delegate: Delegate) {
        self.siteName = siteName
        skipTracker = SkipTracker(served: served)
        self.delegate = delegate
        symlinks = SymlinkResolver(root)
    }

    /// What the site does without.
    var skippedFiles: SkipSummary { skipTracker.skippedFiles }

    /// Visits all of it. `root` is the directory that the tree was made with.
    mutating func walk(_ root: borrowing OwnedFile) throws(ImportError) {
        do throws(ImportError) {
            try visit(root, at: "")
        } catch {
            // What a link adds must not cost what the site has without it.
            guard error.exceedsLimits, symlinks.hasFollowedLinks else { throw error }
            delegate.reset()
            skipTracker.reset()
            (ancestors, followsLinks) = ([], false)
            try visit(root, at: "")
        }
    }

    /// Visits what is in a directory. `prefix` is its path with a slash at the end, or empty.
    private mutating func visit(_ directory: borrowing OwnedFile, at prefix: String) throws(ImportError) {
        let status = try status(of: directory, at: prefix)
        ancestors.append(FileIdentity(status))
        defer { ancestors.removeLast() }
        let names: DirectoryListing
        switch DirectoryListing.read(directory) {
        case .success(let found): names = found
        case .failure(let code): throw unreadableError(prefix, code)
        }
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

    private mutating func visit(
        _ name: String, in directory: borrowing OwnedFile, at prefix: String
    ) throws(ImportError) {
        let path = prefix + name
        if SkippedFile.Reason.isHiddenName(name) { return skip(path, .hidden) }
        if path == "lost+found" { return skip(path, .fileSystem) }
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

    /// Shows what a link leads to at the link's own path.
    private mutating func follow(
        _ name: String, in directory: borrowing OwnedFile, at path: String
    ) throws(ImportError) {
        guard followsLinks else { return skip(path, .leadsToTooMany) }
        switch symlinks.follow(name, in: directory) {
        case .missing: return
        // Put there in this moment.
        case .symlink: skip(path, .leadsNowhere(ELOOP))
        case .skipped(let reason): skip(path, reason)
        case .failed(let code): throw unreadableError(path, code)
        case .file(let file): try delegate.processFile(file, at: path)
        case .directory(let opened):
            if ancestors.contains(FileIdentity(try status(of: opened, at: path))) { return skip(path, .leadsInCircles) }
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

    private func status(of file: borrowing OwnedFile, at path: String) throws(ImportError) -> stat {
        switch file.status() {
        case .success(let status): return status
        case .failure(let code): throw unreadableError(path, code)
        }
    }

    private func unreadableError(_ path: String, _ code: ErrnoError) -> ImportError {
        let name = path.utf8.last == UInt8(ascii: "/") ? String(path.dropLast()) : path
        return .unreadable(file: name.isEmpty ? siteName : siteName + "/" + name, code: code.rawValue)
    }
}
