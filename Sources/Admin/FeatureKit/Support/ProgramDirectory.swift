internal import Glibc
internal import LinuxPlatform
internal import Publishing
package import Releases

/// The files of an app's program on this node, which also tell systemd (`bramble-apps.service`) what to run.
///
///     apps/guestbook/bb57e046…/    an unpacked release
///     apps/guestbook/bb57e046…/program/    the same for a container; empty if it only runs its image
///     apps/guestbook/current       symlink to the release to run
///     apps/guestbook/proven        symlink to the last known good release
///     apps/guestbook.env           the environment, owner-only; the app runs as long as this file exists
///
/// That service records what it has started in `/run/bramble-apps`. Tunnels have the same layout below `tunnels`,
/// without the symlinks.
package struct ProgramDirectory: Sendable {
    /// What the program is for, and the folder that such programs are in.
    package enum Kind: String { case apps, tunnels }

    /// The reason why a program could not be installed or started.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
        /// Whether the release itself is broken, so that every node would fail in the same way.
        package var isReleaseAtFault: Bool
        /// Whether another program has the port, which only the owner can resolve.
        package var isPortInUse: Bool

        package init(description: String, isReleaseAtFault: Bool = false, isPortInUse: Bool = false) {
            (self.description, self.isReleaseAtFault, self.isPortInUse) = (description, isReleaseAtFault, isPortInUse)
        }
    }

    package let app: String
    private let root: String
    private let startedDirectory: String
    private let store: ObjectStore

    /// The folder that the program's sandbox can read.
    package var appDirectory: String { "\(root)/\(app)" }
    private var environmentFile: String { "\(root)/\(app).env" }

    /// - Parameter dataDirectory: The node's data directory.
    package init(_ app: String, of kind: Kind = .apps, in dataDirectory: String, store: ObjectStore) {
        (self.app, root, self.store) = (app, "\(dataDirectory)/\(kind.rawValue)", store)
        // On machines without systemd, another supervisor can take its role.
        let started = getenv("BRAMBLE_STARTED_APPS").map { String(cString: $0) } ?? "/run/bramble-apps"
        startedDirectory = kind == .apps ? started : started + "/_tunnels"
    }

    /// The names of the apps that have an environment file.
    package static func installedApps(of kind: Kind = .apps, in dataDirectory: String) -> [String] {
        Directory.names(in: "\(dataDirectory)/\(kind.rawValue)").filter { $0.hasSuffix(".env") }.map {
            String($0.dropLast(4))
        }
    }

    /// The last release that passed its health checks; nil if there is none.
    package var lastKnownGood: ReleaseID? { target(ofSymlink: "proven") }

    /// The release that systemd has last been asked to run.
    package var current: ReleaseID? { target(ofSymlink: "current") }

    private func target(ofSymlink name: String) -> ReleaseID? {
        var target = [UInt8](repeating: 0, count: 4096)
        let count = readlink("\(appDirectory)/\(name)", &target, target.count)
        return count > 0 ? ReleaseID(String(decoding: target.prefix(count), as: UTF8.self)) : nil
    }

    /// Whether systemd has started the program with the current environment file.
    package var isStarted: Bool {
        Self.readFile(environmentFile).map { $0 == Self.readFile("\(startedDirectory)/\(app)") } ?? false
    }

    /// Whether systemd has applied the latest request, be it to start the program or to stop it.
    package var isInSync: Bool { Self.readFile(environmentFile) == Self.readFile("\(startedDirectory)/\(app)") }

    /// The contents of the environment file; nil if there is none.
    package var environment: ProgramEnvironment? {
        Self.readFile(environmentFile).flatMap(ProgramEnvironment.init(fileText:))
    }

    /// Whether the environment file already specifies this release and this environment.
    package func isConfigured(_ release: ReleaseID, _ environment: ProgramEnvironment) -> Bool {
        Self.readFile(environmentFile) == environment.fileText(for: release)
    }

    /// Extracts the first of these archives that a release has, unless that is already done. Blocks for a while.
    package func unpack(_ release: ReleaseID, archives: [String] = [AppSite.archiveName]) throws(Failure) {
        let (destination, staging) = ("\(appDirectory)/\(release)", "\(appDirectory)/new")
        guard access(destination, F_OK) != 0 else {
            _ = try? repairFiles(of: release, archives: archives)
            return
        }
        try create()
        try remove(staging)
        try makeDirectory(staging)
        let manifest: Manifest
        do throws(StoreError) { manifest = try store.manifest(release) } catch {
            throw Failure(description: "\(error)")
        }
        let (archive, subfolder) = Self.program(in: manifest, archives: archives)
        guard archive != nil || !subfolder.isEmpty else {
            throw Failure(description: "release \(release.short) has no program for this node", isReleaseAtFault: true)
        }
        do throws(Failure) {
            try makeDirectory(staging + subfolder)
            if let archive { try extract(store.filePath(of: archive), to: staging + subfolder) }
            guard !subfolder.isEmpty || access("\(staging)/run", X_OK) == 0 else {
                throw Failure(description: "it has no executable file called run", isReleaseAtFault: true)
            }
            // Sync before the rename, so that a power cut cannot leave a partial release.
            try run("/usr/bin/sync", "--file-system", staging)
        } catch {
            try? remove(staging)
            throw error
        }
        try Self.attempt { () throws(SystemError) in try AtomicFile.move(staging, to: destination) }
    }

    /// Returns a release's archive, and the subfolder that it is extracted to. Only a container has one.
    private static func program(in manifest: Manifest, archives: [String]) -> (archive: ObjectID?, subfolder: String) {
        guard manifest.files[AppSite.containerName] == nil else {
            return (manifest.files[AppSite.containerProgramName]?.object, "/program")
        }
        return (archives.lazy.compactMap { manifest.files[$0]?.object }.first, "")
    }

    /// Whether the unpacked release of a container has an executable called `run`.
    package func containerHasRun(_ release: ReleaseID) -> Bool {
        access("\(appDirectory)/\(release)/program/run", X_OK) == 0
    }

    /// Repairs the last known good release, and has systemd restart it if it was damaged. Returns whether it was.
    package func repair() throws(Failure) -> Bool {
        guard let release = lastKnownGood else { return false }
        var wasDamaged = try repairFiles(of: release, archives: [AppSite.archiveName])
        if ["run", "program"].allSatisfy({ access("\(appDirectory)/current/\($0)", F_OK) != 0 }) {
            try updateSymlink("current", to: release)
            wasDamaged = true
        }
        if wasDamaged, let text = Self.readFile(environmentFile) { try writeEnvironmentFile(text + "\n") }
        return wasDamaged
    }

    /// Extracts an intact archive again if the unpacked files differ from it. Returns whether they did.
    private func repairFiles(of release: ReleaseID, archives: [String]) throws(Failure) -> Bool {
        guard let manifest = try? store.manifest(release),
            case (let archive?, let subfolder) = Self.program(in: manifest, archives: archives)
        else { return false }
        let folder = "\(appDirectory)/\(release)\(subfolder)"
        // Times and owners always differ.
        let compare = #"tar --compare -C "$0" -f "$1" 2>&1 | grep -qE ': (Size|Contents|Symlink) differ|: Cannot '"#
        guard (try? run("/bin/sh", "-c", compare, folder, store.filePath(of: archive))) != nil,
            (try? store.verify(archive) { _ in true }) == .valid
        else { return false }
        try makeDirectory("\(appDirectory)/\(release)")
        try makeDirectory(folder)
        try extract(store.filePath(of: archive), to: folder)
        return true
    }

    /// The app runs as its own user, who must be able to read the files. Fresh modification times invalidate browser
    /// caches.
    private func extract(_ archive: String, to folder: String) throws(Failure) {
        try run(
            "/usr/bin/tar", "-x", "--touch", "--no-same-owner", "--preserve-permissions", "-C", folder, "-f", archive)
    }

    /// Asks systemd to run this release.
    package func start(_ release: ReleaseID, environment: ProgramEnvironment) throws(Failure) {
        try updateSymlink("current", to: release)
        do throws(Failure) { try writeEnvironmentFile(environment.fileText(for: release)) } catch {
            // Otherwise the program's next restart would run an unchecked release.
            if let lastKnownGood { try? updateSymlink("current", to: lastKnownGood) }
            throw error
        }
    }

    /// Asks systemd to run the unit, which needs neither a release nor variables. Writes nothing if it has been asked.
    package func enable() throws(Failure) {
        guard access(environmentFile, F_OK) != 0 || access(appDirectory, F_OK) != 0 else { return }
        try create()
        try writeEnvironmentFile("TUNNEL=\(app)\n")
    }

    /// Marks a release as the last known good one, and deletes all others.
    package func markKnownGood(_ release: ReleaseID) throws(Failure) {
        try updateSymlink("proven", to: release)
        removeReleases(except: [release])
    }

    /// Deletes all unpacked releases but these.
    package func removeReleases(except kept: [ReleaseID]) {
        for name in Directory.names(in: appDirectory) {
            if let other = ReleaseID(name), !kept.contains(other) { try? remove("\(appDirectory)/\(name)") }
        }
    }

    /// Triggers systemd again, because it misses changes that are made while it is starting a program.
    package func retrigger() {
        if let text = Self.readFile(environmentFile) {
            try? writeEnvironmentFile(text)
            return
        }
        mkdir("\(root)/.changed", 0o700)
        rmdir("\(root)/.changed")
    }

    /// Asks systemd to stop the program, and deletes all its files.
    package func uninstall() {
        unlink(environmentFile)
        try? remove(appDirectory)
    }

    // MARK: File operations

    private func create() throws(Failure) {
        // Programs may contain secrets. systemd exposes only its own directory to each app.
        try makeDirectory(root, mode: 0o700)
        try makeDirectory(appDirectory)
    }

    private func writeEnvironmentFile(_ text: String) throws(Failure) {
        try Self.attempt { () throws(SystemError) in
            let (bytes, reserve) = (Array(text.utf8), DiskReserve.state(in: root.parentDirectory))
            // systemd watches `root`, so only a full disk has the temporary file there.
            if (try? AtomicFile.write(bytes, to: environmentFile, temporary: "\(appDirectory)/env.new")) == nil {
                try AtomicFile.prepare(bytes, for: environmentFile, mode: 0o600, reserve: reserve).commit()
            }
        }
    }

    private func updateSymlink(_ name: String, to release: ReleaseID) throws(Failure) {
        // A new link needs a free block.
        guard target(ofSymlink: name) != release else { return }
        let (link, temporaryPath) = ("\(appDirectory)/\(name)", "\(appDirectory)/\(name).new")
        unlink(temporaryPath)
        guard symlink("\(release)", temporaryPath) == 0 else { throw Self.errnoFailure("make \(link)") }
        try Self.attempt { () throws(SystemError) in try AtomicFile.move(temporaryPath, to: link) }
    }

    private func makeDirectory(_ path: String, mode: mode_t = 0o755) throws(Failure) {
        guard mkdir(path, mode) == 0 || errno == EEXIST else { throw Self.errnoFailure("make \(path)") }
        chmod(path, mode)
    }

    private func remove(_ path: String) throws(Failure) { try run("/usr/bin/rm", "-rf", "--", path) }

    private func run(_ arguments: String...) throws(Failure) {
        try Self.attempt { () throws(SystemError) in try ChildProcess.run(arguments) }
    }

    private static func attempt(_ body: () throws(SystemError) -> Void) throws(Failure) {
        do throws(SystemError) { try body() } catch { throw Failure(description: "\(error)") }
    }

    private static func errnoFailure(_ call: @autoclosure () -> String) -> Failure {
        let code = errno
        return Failure(description: "\(SystemError(operation: call(), code: code))")
    }

    private static func readFile(_ path: String) -> String? {
        (try? WholeFile.read(path, limit: 1 << 20)).map { String(decoding: $0, as: UTF8.self) }
    }
}
