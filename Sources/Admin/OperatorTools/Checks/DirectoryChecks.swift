internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Releases
internal import Settings
internal import SystemPackage

/// Checks the site directory and the data directory.
enum DirectoryChecks {
    /// Checks that the site directory exists, is readable and has an index page, and reports files that a release would
    /// skip.
    ///
    /// An unreadable file is an error, not skipped, if the active release in `dataDirectory` contains it.
    static func checkSite(_ path: String, dataDirectory: String? = nil) -> Finding {
        let hasRelease = dataDirectory.map { hasActiveRelease(in: $0) } ?? false
        let scan: SiteScan
        do throws(ImportError) {
            scan = try SiteScan(of: path, servedFrom: dataDirectory.map { $0 + "/store" })
        } catch {
            return importErrorFinding(error, path, hasRelease: hasRelease)
        }
        let skipped = SkippedFilesStatus(scan.skippedFiles)
        if scan.fileCount == 0 {
            guard skipped.problems.count == 0 else {
                return .problem(
                    "site", "nothing in \(path) can be served: \(skipped.problems.text)",
                    unaffected: unaffectedWithoutSite(hasRelease: hasRelease),
                    advice: permissionAdvice(path))
            }
            let message = skipped.text.map { "nothing in \(path) is served: \($0)" } ?? "\(path) is empty"
            return noFilesFinding(message, advice: "Put the site's files there.", hasRelease: hasRelease)
        }
        if skipped.problems.count > 0 {
            return .problem(
                "site", "left out of \(path): \(skipped.problems.text)", unaffected: "every other page",
                advice: permissionAdvice(path))
        }
        guard scan.hasIndexPage else {
            return .warning(
                "site", "\(path) has no index.html" + (skipped.text.map { "; not part of the site: \($0)" } ?? ""),
                unaffected: "every other page",
                advice: "Add one. Without it, people who open the site's address see \"not found\".")
        }
        return .good("site", path + (skipped.text.map { "; not part of it: \($0)" } ?? ""))
    }

    /// Whether the store has an active release, which the node serves regardless of the site directory. Reads the file
    /// directly, because a running daemon holds the store's lock.
    private static func hasActiveRelease(in dataDirectory: String) -> Bool {
        let bytes = (try? WholeFile.read(dataDirectory + "/store/active", limit: 64)) ?? []
        return !bytes.isEmpty
    }

    /// The finding for a site directory that is missing or empty.
    private static func noFilesFinding(_ message: String, advice: String, hasRelease: Bool) -> Finding {
        let unaffected = unaffectedWithoutSite(hasRelease: hasRelease)
        guard hasRelease else { return .problem("site", message, unaffected: unaffected, advice: advice) }
        return .warning(
            "site", message, unaffected: unaffected,
            advice: "Nothing, unless you want to edit the site on this node. Then run `sudo bramble checkout` first.")
    }

    /// The finding for a site directory that can't be scanned.
    private static func importErrorFinding(_ error: ImportError, _ site: String, hasRelease: Bool) -> Finding {
        switch error {
        case .missing, .notADirectory:
            noFilesFinding(
                "\(site): \(errorText(error == .missing(directory: site) ? ENOENT : ENOTDIR))",
                advice: "Put the site's files there, or set [site] directory.", hasRelease: hasRelease)
        case .unreadable(site, let code):
            .problem(
                "site", "\(site): \(errorText(code))", unaffected: unaffectedWithoutSite(hasRelease: hasRelease),
                advice: permissionAdvice(site))
        case .unreadable(let file, let code):
            .problem(
                "site",
                "\(file): \(errorText(code)). It's on the site now, so new releases wait until it's readable",
                unaffected: "the site as it is now",
                advice: permissionAdvice(site) + " Or remove the file.")
        default:
            .problem("site", "\(error)", unaffected: "the site as it is now", advice: "See above.")
        }
    }

    private static func permissionAdvice(_ site: String) -> String {
        "Make it readable for the service: chmod -R a+rX \(site). Then run: sudo systemctl reload bramble."
    }

    /// The first unreadable file or directory below `directory`. Symbolic links are not followed.
    private static func firstUnreadable(in directory: String) -> (file: String, code: Int32)? {
        for name in Directory.names(in: directory).sorted() {
            let path = "\(directory)/\(name)"
            let kind = try? Stat(path, followTargetSymlink: false).type
            guard kind == .regular || kind == .directory else { continue }
            let code = tryOpen(path)
            // A running daemon has just replaced the file.
            if code == ENOENT { continue }
            if code != 0 { return (path, code) }
            if kind == .directory, let unreadable = firstUnreadable(in: path) { return unreadable }
        }
        return nil
    }

    /// What still works if the site directory can't be used.
    private static func unaffectedWithoutSite(hasRelease: Bool) -> String {
        hasRelease
            ? "the site: this node has a release, and serves that"
            : "the node joins the cluster, but can't serve the site or become leader"
    }

    /// Tries to open a file or directory for reading. Returns 0 or the error number.
    static func tryOpen(_ path: String) -> Int32 {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { return errno }
        close(descriptor)
        return 0
    }

    /// Checks that the data directory exists or can be created, is writable, and has space for a few releases.
    ///
    /// `owner` is the user who should own its contents.
    static func checkData(_ path: String, owner: String = "root", freeBytes: (String) -> UInt64? = Directory.freeBytes)
        -> Finding
    {
        // If the directory doesn't exist yet, check its nearest ancestor that does.
        var existingPath = path
        while access(existingPath, F_OK) != 0, errno == ENOENT, existingPath != "/" {
            existingPath = existingPath.parentDirectory
        }
        guard (try? Stat(existingPath))?.type == .directory else {
            return .problem(
                "data", "\(existingPath) isn't a directory", unaffected: "nothing: the daemon can't start",
                advice: "Move it away, or set another directory in [node] data.")
        }
        guard faccessat(AT_FDCWD, existingPath, W_OK | X_OK, AT_EACCESS) == 0 else {
            let reason = SystemError.fromErrno("").reason
            return .problem(
                "data", "can't write to \(existingPath): \(reason)",
                unaffected: "nothing: the daemon must save its identity there",
                advice:
                    "Run this check with sudo or as the service's user. If that doesn't help, check who owns "
                    + "\(existingPath) and how it's mounted.")
        }
        if existingPath == path, let (file, code) = firstUnreadable(in: path) {
            return .problem(
                "data", "\(file): \(errorText(code))", unaffected: "maybe nothing: the daemon might not start",
                advice: "sudo chown -R \(owner) \(path)")
        }
        return checkFreeSpace(in: existingPath, for: path, freeBytes: freeBytes)
    }

    private static func checkFreeSpace(in existingPath: String, for path: String, freeBytes: (String) -> UInt64?)
        -> Finding
    {
        guard let bytes = freeBytes(existingPath) else { return .good("data", path) }
        let size = HumanFormat.size(bytes)
        if bytes < 10_000_000 {
            return .problem(
                "data", "\(path) has only \(size) free", unaffected: "the site as it is now",
                advice: "Free some space. Until then, this node can't take a new release, and a restart may fail.")
        }
        if bytes < 200_000_000 {
            return .warning(
                "data", "\(path) has only \(size) free", unaffected: "everything, for now",
                advice: "Free some space before the next large release.")
        }
        return .good("data", "\(path), \(size) free" + (existingPath == path ? "" : " (created at the first start)"))
    }

    private static func errorText(_ code: Int32) -> String { Errno(rawValue: code).description }
}
