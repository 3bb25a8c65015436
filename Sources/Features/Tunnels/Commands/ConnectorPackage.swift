internal import Glibc
internal import LinuxPlatform
internal import OperatorTools
internal import Settings
internal import SystemPackage

/// A connector's program, packed like an app's, with one archive for each processor.
final class ConnectorPackage {
    /// The maximum size of a program in bytes.
    static let maxProgramSize = 128 << 20

    /// The package to publish.
    let package: AppPackage
    private let scratch: TemporaryFolder
    /// The processors that have a program. Nil stands for a script, which runs on all.
    private var processors: [Processor?] = []

    /// Creates an empty package in temporary folders.
    init() throws(FileEditError) {
        do {
            (package, scratch) = (try AppPackage(), try TemporaryFolder())
        } catch {
            throw FileEditError("\(error).")
        }
    }

    /// Deletes the temporary folders. It may be called on any thread.
    var cleanUp: @Sendable () -> Void {
        { [package, scratch] in
            package.remove()
            scratch.remove()
        }
    }

    /// Whether there is a program that runs on `processor`.
    func hasProgram(for processor: Processor) -> Bool {
        processors.contains(processor) || processors.contains(nil)
    }

    /// Adds the executable at `path`. It may be a script if `allowsScript` is true.
    func add(file path: String, allowsScript: Bool) async throws(FileEditError) {
        let name = TerminalText.escape(path)
        let bytes: [UInt8]
        do throws(SystemError) { bytes = try WholeFile.read(path, limit: Self.maxProgramSize + 1) } catch {
            throw FileEditError("\(TerminalText.escape("\(error)")).")
        }
        guard bytes.count <= Self.maxProgramSize else {
            throw FileEditError("\(name) is larger than \(Self.maxProgramSize >> 20) MB. Is it the right file?")
        }
        let processor = Processor(elfHeader: bytes)
        guard processor != nil || allowsScript && bytes.starts(with: "#!".utf8) else {
            throw FileEditError(
                "\(name) isn't a Linux program for arm64 or amd64. Name the program itself, not a package or an archive."
            )
        }
        guard !processors.contains(processor) else {
            throw FileEditError(
                "\(name) is the second program for \(processor?.rawValue ?? "any processor"). Name one.")
        }
        try await add(bytes, for: processor)
    }

    /// Adds a program that has been checked.
    func add(_ program: [UInt8], for processor: Processor?) async throws(FileEditError) {
        let path = scratch.filePath("run")
        defer { unlink(path) }
        do {
            let file = try FileDescriptor.open(
                path, .writeOnly, options: [.create, .truncate], permissions: .ownerReadWrite)
            try file.closeAfter { _ = try file.writeAll(program) }
            // The archive must be the same whatever the umask is.
            chmod(path, 0o755)
            // The daemon runs this for the dashboard. With one file of limited size, tar soon exits by itself.
            try await package.pack(scratch.path, as: processor?.archiveName, killsTarOnExit: false)
        } catch {
            throw FileEditError("the program can't be packed: \(error). Name a folder with more room in TMPDIR.")
        }
        processors.append(processor)
    }
}
