internal import Archives
public import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Publishing
internal import Settings
internal import Subprocess
internal import SystemPackage

/// An app's program, packed into one archive for replication. The archive preserves links and execute permissions.
public struct AppPackage: Sendable {
    /// An error while packing a program.
    public struct Failure: Error, CustomStringConvertible {
        /// The user-facing message, with advice.
        public let description: String
    }

    private let scratch: TemporaryFolder

    /// The directory to publish, which contains the archive.
    public var folder: String { scratch.filePath("package") }

    /// Creates an empty package in a temporary directory.
    public init() throws(Failure) {
        do throws(SystemError) { scratch = try TemporaryFolder() } catch { throw Failure(description: "\(error)") }
        for path in [folder, scratch.filePath("unpacked")] { mkdir(path, 0o755) }
    }

    /// Packs a directory, an archive, or (for `-`) an archive on standard input.
    ///
    /// The output is reproducible: the same files give the same package. `archiveName` is for a package that has
    /// an archive for each processor.
    public func pack(_ source: String, as archiveName: String? = nil) async throws(Failure) {
        let name = source == "-" ? "the archive" : TerminalText.escape(source)
        // Child processes start in /, so the path must be absolute.
        let programFolder =
            source != "-" && Self.isDirectory(source) ? RealPath.resolve(source) : try unpack(source, displayName: name)
        try Self.validateProgram(in: programFolder, displayName: name)
        do throws(SystemError) {
            // setpriv makes the kernel kill tar when the thread that spawned it exits. That is swift-subprocess's worker
            // thread, which lives as long as this process.
            let (status, output) = try await ExternalProgram.run(
                [
                    "/usr/bin/setpriv", "--pdeathsig", "KILL", "--",
                    "/usr/bin/tar", "--create", "--gzip", "--sort=name", "--mtime=@0", "--owner=0", "--group=0",
                    "--numeric-owner", "--mode=u+rwX,go+rX,a-s", "--format=gnu", "--exclude-vcs", "--no-unquote",
                    "--file", "\(folder)/\(archiveName ?? AppSite.archiveName)", "--directory", programFolder, ".",
                ], environment: ["LC_ALL": "C.UTF-8", "PATH": "/usr/bin:/bin"])
            try status.requireSuccess(of: "/usr/bin/tar", output: output)
        } catch {
            throw Failure(description: "\(name) can't be packed: \(error)")
        }
    }

    private static func isDirectory(_ path: String) -> Bool { (try? Stat(path))?.type == .directory }

    /// Extracts an archive and returns the program's root: the only top-level directory, if there is nothing else.
    private func unpack(_ source: String, displayName name: String) throws(Failure) -> String {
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
        var root = scratch.filePath("unpacked")
        do throws(ArchiveExtractor.Failure) {
            try ArchiveExtractor.extract(descriptor, into: root, spool: scratch.filePath("zip"))
        } catch {
            throw Failure(description: Self.message(error))
        }
        let names = Directory.names(in: root).filter { $0 != "__MACOSX" && $0 != ".DS_Store" && !$0.hasPrefix("._") }
        func fileType(_ name: String) -> FileType? { try? Stat("\(root)/\(name)", followTargetSymlink: false).type }
        if names.count == 1, fileType(names[0]) == .directory { root += "/\(names[0])" }
        // Archives from Windows have no executable bit.
        if fileType("run") == .regular { chmod("\(root)/run", 0o755) }
        return root
    }

    private static func message(_ failure: ArchiveExtractor.Failure) -> String {
        switch failure {
        case .archive(let error): PublishErrorMessage.text(error).replacing("the site", with: "the program")
        case .pathOutsideFolder(let path):
            "\(TerminalText.escape(path)) in the archive leads out of it. Pack what is in your program's folder: "
                + "tar czf program.tar.gz -C FOLDER ."
        case .tooLarge:
            "the archive has more than \(ArchiveExtractor.maxBytes >> 30) GB of files. Pack only the program."
        case .unwritable(let path, let code):
            "\(SystemError(operation: "unpack \(TerminalText.escape(path))", code: code)). "
                + "If there isn't enough room, name another folder for temporary files in TMPDIR."
        }
    }

    /// Throws unless `folder` has an executable called `run` that Linux can start.
    private static func validateProgram(in folder: String, displayName name: String) throws(Failure) {
        guard access("\(folder)/run", F_OK) == 0, !isDirectory("\(folder)/run") else {
            throw Failure(
                description: "\(name) has no program called run. Add one, such as a script that starts yours.")
        }
        guard access("\(folder)/run", X_OK) == 0 else {
            throw Failure(description: "\(name)/run isn't executable. Run `chmod +x \(name)/run`.")
        }
        if let script = try? WholeFile.read("\(folder)/run", limit: 64 << 10), script.starts(with: "#!".utf8),
            script.prefix(while: { $0 != UInt8(ascii: "\n") }).last == UInt8(ascii: "\r")
        {
            throw Failure(
                description: "\(name)/run has Windows line ends (CRLF), so Linux can't start it. Save it with LF.")
        }
    }

    /// Deletes the package's temporary directory.
    public func remove() { scratch.remove() }

    /// The error message for an app name that is not in the configuration.
    public static func unknownAppMessage(_ name: String, among apps: [AppStatus]) -> String {
        let names = apps.map(\.name)
        let others = names.isEmpty ? "" : " They have \(HumanFormat.list(names))."
        return
            "the settings have no app called \(TerminalText.escape(name)).\(others) Add one with `bramble config edit`, under "
            + "[[app]], with the port at which your program is to listen."
    }
}
