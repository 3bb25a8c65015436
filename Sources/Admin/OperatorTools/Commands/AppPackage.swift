public import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Settings
internal import Subprocess
internal import SystemPackage

/// An app's program, packed into one archive for replication. The archive preserves links and execute permissions.
public struct AppPackage: Sendable {
    /// An error while packing a program.
    public typealias Failure = ProgramFolder.Failure

    private let scratch: TemporaryFolder

    /// The directory to publish, which contains the archive.
    public var folder: String { scratch.filePath("package") }

    /// Creates an empty package in a temporary directory.
    public init() throws(Failure) {
        do throws(SystemError) { scratch = try TemporaryFolder() } catch { throw Failure(description: "\(error)") }
        mkdir(folder, 0o755)
    }

    /// Packs a directory, an archive, or (for `-`) an archive on standard input.
    ///
    /// The output is reproducible: the same files give the same package. `archiveName` is for a package that has
    /// an archive for each processor. `killsTarOnExit` needs capset(2), which the daemon's sandbox forbids.
    public func pack(
        _ source: String, as archiveName: String? = nil, hasImage: Bool = false, killsTarOnExit: Bool = true
    ) async throws(Failure) {
        let name = source == "-" ? "the archive" : TerminalText.escape(source)
        // Child processes start in /, so the path must be absolute.
        let program =
            source != "-" && Self.isDirectory(source)
            ? ProgramFolder(path: RealPath.resolve(source)) : try unpack(source, displayName: name)
        try program.validate(displayName: name, hasImage: hasImage, for: archiveName == nil ? .current : nil)
        do throws(SystemError) {
            // setpriv makes the kernel kill tar when the thread that spawned it exits. That is swift-subprocess's worker
            // thread, which lives as long as this process.
            let (status, output) = try await ExternalProgram.run(
                (killsTarOnExit ? ["/usr/bin/setpriv", "--pdeathsig", "KILL", "--"] : [])
                    + program.packCommand(to: "\(folder)/\(archiveName ?? program.archiveName)"),
                environment: ["LC_ALL": "C.UTF-8", "PATH": "/usr/bin:/bin"])
            try status.requireSuccess(of: "/usr/bin/tar", output: output)
        } catch {
            throw Failure(description: "\(name) can't be packed: \(error)")
        }
    }

    private static func isDirectory(_ path: String) -> Bool { (try? Stat(path))?.type == .directory }

    private func unpack(_ source: String, displayName name: String) throws(Failure) -> ProgramFolder {
        guard source != "-" || isatty(STDIN_FILENO) == 0 else {
            throw Failure(
                description: "`-` reads an archive from another command, but there is none. Use it like this: "
                    + "`tar c -C FOLDER . | bramble app publish NAME -`.")
        }
        let descriptor = source == "-" ? dup(STDIN_FILENO) : open(source, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            let code = errno
            let error = SystemError(operation: "read \(name)", code: code)
            throw Failure(description: "\(error). Write the folder or the archive that has your program in it.")
        }
        defer { close(descriptor) }
        return try ProgramFolder(unpacking: descriptor, in: scratch.path)
    }

    /// Deletes the package's temporary directory.
    public func remove() { scratch.remove() }
}
