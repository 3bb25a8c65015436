internal import Glibc
internal import LinuxPlatform
internal import OperatorTools
internal import Settings
internal import Subprocess

/// Runs mtools programs, which access a FAT partition without mounting it. Owns a scratch directory for the files
/// copied in and out.
final class Mtools {
    private let scratch: TemporaryFolder
    /// The partition's offset on the disk, in bytes.
    private let offset: UInt64

    /// The time limit for one mtools program: enough to write a few files to the slowest card.
    private static let timeout = Duration.seconds(60)

    init(disk: String, offset: UInt64) throws(FileEditError) {
        do throws(SystemError) {
            scratch = try TemporaryFolder()
        } catch {
            throw FileEditError("can't \(error.operation): \(error.reason).")
        }
        self.offset = offset
        // Link to the disk, because mtools would cut its path at an "@@".
        symlink(disk, scratchPath("disk"))
    }

    /// The path of a file in the scratch directory.
    func scratchPath(_ name: String) -> String { scratch.filePath(name) }

    /// Writes a file to the scratch directory.
    func writeScratchFile(_ name: String, _ bytes: [UInt8]) throws(FileEditError) {
        try AtomicFileReplacement(of: scratchPath(name), with: bytes).commit()
    }

    /// The entries of the partition's root directory.
    func listRoot() async throws(FileEditError) -> [String] {
        let output = try await run("mdir", ["-a", "-b", "::"])
        // For a device, mdir prints its geometry before the first entry, on the same line.
        return output.split(separator: "\n").compactMap { line in
            line.firstRange(of: "::/").map { String(line[$0.upperBound...]) }
        }
    }

    /// Runs an mtools program on the partition and returns its output.
    @discardableResult
    func run(_ program: String, _ arguments: [String]) async throws(FileEditError) -> String {
        let command = [try Self.findExecutable(program), "-i", "\(scratchPath("disk"))@@\(offset)"] + arguments
        var (exitReason, output) = try await Self.run(command)
        // Terminal signals go to the whole foreground process group, and can kill a child before it has left the group
        // and started its work. Retry in that case.
        while case .signalled(let signalNumber) = exitReason, TerminationSignals.signals.contains(signalNumber) {
            (exitReason, output) = try await Self.run(command)
        }
        guard exitReason == .exited(0) else {
            if output.contains("Disk full") {
                throw FileEditError("there is no room left on the card's first partition.")
            }
            if output.contains("No space left") {
                throw FileEditError("there is no room left on this computer's disk. Free some, then try again.")
            }
            let details = TerminalText.escape(output.split(separator: "\n").joined(separator: "; "))
            throw FileEditError(
                "\(program) failed\(details.isEmpty ? "" : ": \(details)"). The first partition may be "
                    + "damaged. Write the image again.")
        }
        return output
    }

    private static func run(_ command: [String]) async throws(FileEditError) -> (ChildProcess.ExitStatus, String) {
        do throws(SystemError) {
            // Ignore the user's mtools configuration, which could select another disk.
            let (status, output) = try await ExternalProgram.run(
                command, environment: ["MTOOLSRC": "/dev/null", "MTOOLS_SKIP_CHECK": "1", "LC_ALL": "C.UTF-8"],
                timeout: timeout)
            return (status, String(decoding: output, as: UTF8.self))
        } catch {
            throw FileEditError("can't \(error.operation): \(error.reason).")
        }
    }

    private static func findExecutable(_ program: String) throws(FileEditError) -> String {
        let folders = (TerminalInfo.environmentVariable("PATH") ?? "/usr/bin").split(separator: ":")
        let paths = folders.filter { $0.hasPrefix("/") }.map { "\($0)/\(program)" }
        if let path = paths.first(where: { access($0, X_OK) == 0 }) { return path }
        throw FileEditError(
            "\(program) isn't installed, and you need it to change images: `sudo apt install mtools`. If the card is "
                + "mounted, you can use the folder of its first partition instead; that works without mtools.")
    }
}
