internal import Glibc
internal import LinuxPlatform
internal import Publishing
internal import Releases

/// Where the program of an app is on this node's disk, and what tells the system to run it (`bramble-apps.service`).
///
///     apps/guestbook/bb57e046…/    a release
///     apps/guestbook/current       leads to the one that is to run
///     apps/guestbook/proven        leads to the last one that was well
///     apps/guestbook.env           what it finds in its environment; it runs as long as this is there
///
/// In `/run/bramble-apps`, the system writes down what it has started.
struct ProgramDirectory: Sendable {
    /// Why a program can't be brought in.
    struct Failure: Error, CustomStringConvertible {
        let description: String
        /// Whether it would be the same on any node.
        var isReleaseAtFault = false
    }

    let app: String
    private let root: String
    private let startedDirectory: String
    private let store: ObjectStore

    private var appDirectory: String { "\(root)/\(app)" }
    private var environmentFile: String { "\(root)/\(app).env" }

    /// `data`: the node's own folder.
    init(_ app: String, in dataDirectory: String, store: ObjectStore) {
        (self.app, root, self.store) = (app, dataDirectory + "/apps", store)
        // Where there is no systemd, another program may do its part.
        startedDirectory = getenv("BRAMBLE_STARTED_APPS").map { String(cString: $0) } ?? "/run/bramble-apps"
    }

    /// The apps for which there is something.
    static func installedApps(in dataDirectory: String) -> [String] {
        listEntries(in: dataDirectory + "/apps").filter { $0.hasSuffix(".env") }.map { String($0.dropLast(4)) }
    }

    /// The last release that was well; nil if there is none.
    var lastKnownGood: ReleaseID? {
        var target = [UInt8](repeating: 0, count: 4096)
        let count = readlink("\(appDirectory)/proven", &target, target.count)
        return count > 0 ? ReleaseID(String(decoding: target.prefix(count), as: UTF8.self)) : nil
    }

    /// Whether the system has started what was wanted last.
    var isStarted: Bool {
        Self.readFile(environmentFile).map { $0 == Self.readFile("\(startedDirectory)/\(app)") } ?? false
    }

    /// Whether the system does what is wanted, even if that is nothing.
    var isInSync: Bool { Self.readFile(environmentFile) == Self.readFile("\(startedDirectory)/\(app)") }

    /// Whether this release is to run, with this environment.
    func isConfigured(_ release: ReleaseID, _ variables: [(String, String)]) -> Bool {
        Self.readFile(environmentFile) == Self.environmentText(release, variables)
    }

    /// Brings a release onto the disk. It takes a while.
    func unpack(_ release: ReleaseID) throws(Failure) {
        let (destination, staging) = ("\(appDirectory)/\(release)", "\(appDirectory)/new")
        guard access(destination, F_OK) != 0 else { return }
        // Programs bring their secrets along. systemd shows each its own folder.
        try makeDirectory(root, mode: 0o700)
        try makeDirectory(appDirectory)
        try remove(staging)
        try makeDirectory(staging)
        let manifest: Manifest
        do throws(StoreError) { manifest = try store.manifest(release) } catch {
            throw Failure(description: "\(error)")
        }
        guard
            let archive = manifest.files.first(where: { $0.path == AppSite.archiveName }).map({
                store.filePath(of: $0.object)
            })
        else {
            throw Failure(description: "release \(release.short) has no program", isReleaseAtFault: true)
        }
        do throws(Failure) {
            // The app gets a user of its own, who may read them. By their dates, browsers learn that they are new.
            try run(
                "/usr/bin/tar", "-x", "--touch", "--no-same-owner", "--preserve-permissions", "-C", staging, "-f",
                archive)
            guard access("\(staging)/run", X_OK) == 0 else {
                throw Failure(description: "it has no executable file called run", isReleaseAtFault: true)
            }
            // It must not be there in part after a power cut.
            try run("/usr/bin/sync", "--file-system", staging)
        } catch {
            try? remove(staging)
            throw error
        }
        guard rename(staging, destination) == 0 else { throw Self.errnoFailure("rename \(staging)") }
    }

    /// Has the system run this release from now on.
    func start(_ release: ReleaseID, environment variables: [(String, String)]) throws(Failure) {
        try updateSymlink("current", to: release)
        try writeEnvironmentFile(Self.environmentText(release, variables))
    }

    /// The release is well: the others may go.
    func markKnownGood(_ release: ReleaseID) throws(Failure) {
        try updateSymlink("proven", to: release)
        for name in Self.listEntries(in: appDirectory) {
            if let other = ReleaseID(name), other != release { try? remove("\(appDirectory)/\(name)") }
        }
    }

    /// Tells the system once more what is wanted: it doesn't hear what changes while it is starting something.
    func retrigger() {
        if let lines = Self.readFile(environmentFile) {
            try? writeEnvironmentFile(lines)
            return
        }
        mkdir("\(root)/.changed", 0o700)
        rmdir("\(root)/.changed")
    }

    /// Has it run no more, and takes all of it off the disk.
    func uninstall() {
        unlink(environmentFile)
        try? remove(appDirectory)
    }

    // MARK: The disk

    private static func environmentText(_ release: ReleaseID, _ variables: [(String, String)]) -> String {
        (variables + [("RELEASE", "\(release)")]).map { "\($0)=\($1)\n" }.joined()
    }

    private func writeEnvironmentFile(_ lines: String) throws(Failure) {
        let new = "\(appDirectory)/env.new"
        let file = open(new, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
        guard file >= 0 else { throw Self.errnoFailure("write \(new)") }
        fchmod(file, 0o644)
        let count = write(file, lines, lines.utf8.count)
        let isSynced = fsync(file) == 0
        close(file)
        guard count == lines.utf8.count, isSynced, rename(new, environmentFile) == 0 else {
            throw Self.errnoFailure("write \(environmentFile)")
        }
    }

    private func updateSymlink(_ name: String, to release: ReleaseID) throws(Failure) {
        let (link, new) = ("\(appDirectory)/\(name)", "\(appDirectory)/\(name).new")
        unlink(new)
        guard symlink("\(release)", new) == 0, rename(new, link) == 0 else { throw Self.errnoFailure("make \(link)") }
    }

    private func makeDirectory(_ path: String, mode: mode_t = 0o755) throws(Failure) {
        guard mkdir(path, mode) == 0 || errno == EEXIST else { throw Self.errnoFailure("make \(path)") }
        chmod(path, mode)
    }

    private func remove(_ path: String) throws(Failure) { try run("/usr/bin/rm", "-rf", "--", path) }

    private func run(_ arguments: String...) throws(Failure) {
        do throws(SystemError) { try ChildProcess.run(arguments) } catch { throw Failure(description: "\(error)") }
    }

    private static func errnoFailure(_ call: String) -> Failure {
        let code = errno
        return Failure(description: "\(SystemError(operation: call, code: code))")
    }

    private static func listEntries(in path: String) -> [String] {
        guard let folder = opendir(path) else { return [] }
        defer { closedir(folder) }
        var names: [String] = []
        while let entry = readdir(folder) {
            names.append(
                withUnsafeBytes(of: entry.pointee.d_name) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) })
        }
        return names
    }

    private static func readFile(_ path: String) -> String? {
        guard let file = fopen(path, "r") else { return nil }
        defer { fclose(file) }
        var bytes = [UInt8](repeating: 0, count: 8192)
        let count = fread(&bytes, 1, bytes.count, file)
        return String(decoding: bytes.prefix(count), as: UTF8.self)
    }
}
