internal import Glibc

/// What is done with each file of a site.
protocol SiteReader {
    /// Takes the file at `path`.
    ///
    /// Errors that are the file's own (``ImportError/unreadable(file:code:)``, ``ImportError/changing(file:)``) leave it
    /// out; any other ends the walk.
    mutating func take(_ file: borrowing OwnedFile, at path: String) throws(ImportError)

    /// Learns what the site does without.
    mutating func leaveOut(_ file: SkippedFile)

    /// Forgets which files it has taken: the walk begins anew.
    mutating func startAgain()
}

extension SiteReader {
    mutating func leaveOut(_ file: SkippedFile) {}
}

/// One way through a site's directory: which files are part of the site, and which are left out.
///
/// Directories and files are opened one below the other without following a link, so nothing that happens meanwhile leads
/// out of the site. A link only says which place of the site is shown at another path, too; that place is then opened in
/// the same way.
struct SiteTree<Reader: SiteReader> {
    private let site: String
    var reader: Reader
    private var omissions: Omissions
    private var links: SiteLinks
    private var followsLinks = true
    /// The directories that lead to the place of the walk.
    private var trail: [FileIdentity] = []

    /// `site` is the directory's name for people. What `served` has is not left out silently.
    init(_ site: String, served: ServedPaths, root: borrowing OwnedFile, reader: Reader) {
        self.site = site
        omissions = Omissions(served: served)
        self.reader = reader
        links = SiteLinks(root)
    }

    /// What the site does without.
    var leftOut: LeftOut { omissions.leftOut }

    /// Visits all of it. `root` is the directory that the tree was made with.
    mutating func walk(_ root: borrowing OwnedFile) throws(ImportError) {
        do throws(ImportError) {
            try visit(root, at: "")
        } catch {
            // What a link adds must not cost what the site has without it.
            guard error.isTooMuch, links.haveFollowed else { throw error }
            reader.startAgain()
            omissions.startAgain()
            (trail, followsLinks) = ([], false)
            try visit(root, at: "")
        }
    }

    /// Visits what is in a directory. `prefix` is its path with a slash at the end, or empty.
    private mutating func visit(_ directory: borrowing OwnedFile, at prefix: String) throws(ImportError) {
        let status = try status(of: directory, at: prefix)
        trail.append(FileIdentity(status))
        defer { trail.removeLast() }
        let names: NameList
        switch NameList.read(directory) {
        case .success(let found): names = found
        case .failure(let code): throw unreadable(prefix, code)
        }
        for index in 0..<names.count {
            guard let name = names[index] else {
                leaveOut(prefix + names.shown(at: index), .nameNotUTF8)
                continue
            }
            do throws(ImportError) {
                try visit(name, in: directory, at: prefix)
            } catch {
                reader.leaveOut(try omissions.tolerate(error, at: prefix + name))
            }
        }
    }

    private mutating func visit(
        _ name: String, in directory: borrowing OwnedFile, at prefix: String
    ) throws(ImportError) {
        let path = prefix + name
        if SkippedFile.Reason.hides(name) { return leaveOut(path, .hidden) }
        if path == "lost+found" { return leaveOut(path, .fileSystem) }
        guard path.utf8.count <= Manifest.maximumPathBytes else { throw .pathTooLong(file: path) }
        switch Opening(name, in: directory) {
        case .gone: return
        case .leftOut(let reason): leaveOut(path, reason)
        case .failed(let code): throw unreadable(path, code)
        case .file(let file): try reader.take(file, at: path)
        case .directory(let opened): try visit(opened, at: path + "/")
        case .link: try follow(name, in: directory, at: path)
        }
    }

    /// Shows what a link leads to at the link's own path.
    private mutating func follow(
        _ name: String, in directory: borrowing OwnedFile, at path: String
    ) throws(ImportError) {
        guard followsLinks else { return leaveOut(path, .leadsToTooMany) }
        switch links.follow(name, in: directory) {
        case .gone: return
        // Put there in this moment.
        case .link: leaveOut(path, .leadsNowhere(ELOOP))
        case .leftOut(let reason): leaveOut(path, reason)
        case .failed(let code): throw unreadable(path, code)
        case .file(let file): try reader.take(file, at: path)
        case .directory(let opened):
            if trail.contains(FileIdentity(try status(of: opened, at: path))) { return leaveOut(path, .leadsInCircles) }
            guard links.followed <= SiteLinks.most else { throw .tooManyFiles(directory: site) }
            try visit(opened, at: path + "/")
        }
    }

    private mutating func leaveOut(_ path: String, _ reason: SkippedFile.Reason) {
        let file = SkippedFile(path: path, reason: reason)
        omissions.add(file)
        reader.leaveOut(file)
    }

    private func status(of file: borrowing OwnedFile, at path: String) throws(ImportError) -> stat {
        switch file.status() {
        case .success(let status): return status
        case .failure(let code): throw unreadable(path, code)
        }
    }

    private func unreadable(_ path: String, _ code: SystemCode) -> ImportError {
        let name = path.utf8.last == UInt8(ascii: "/") ? String(path.dropLast()) : path
        return .unreadable(file: name.isEmpty ? site : site + "/" + name, code: code.number)
    }
}
