internal import Glibc
internal import LinuxPlatform
internal import Settings

/// The programs of mtools, at work on one partition; and a folder of their own, for what goes in and out.
final class Mtools {
    private let scratch: ScratchDirectory
    private let offset: UInt64

    /// Longer than it takes to write a few files to the slowest card.
    private static let timeout = Duration.seconds(60)

    init(disk: String, offset: UInt64) throws(FileEditError) {
        do throws(SystemError) {
            scratch = try ScratchDirectory()
        } catch {
            throw FileEditError("can't \(error.operation): \(error.reason).")
        }
        self.offset = offset
        // By a name without "@@", which would end it.
        symlink(disk, scratchPath("disk"))
    }

    /// The path of a file of this folder.
    func scratchPath(_ name: String) -> String { scratch.filePath(name) }

    /// Makes a file in this folder.
    func writeScratchFile(_ name: String, _ bytes: [UInt8]) throws(FileEditError) {
        try AtomicFileReplacement(of: scratchPath(name), with: bytes).commit()
    }

    /// The names in the partition's root.
    func listRoot() throws(FileEditError) -> [String] {
        let output = try run("mdir", ["-a", "-b", "::"])
        // What it says of a device's geometry stands before the first, on the same line.
        return output.split(separator: "\n").compactMap { line in
            line.firstRange(of: "::/").map { String(line[$0.upperBound...]) }
        }
    }

    /// Runs one of the programs on the partition, and answers with what it prints.
    @discardableResult
    func run(_ program: String, _ arguments: [String]) throws(FileEditError) -> String {
        let command = [try Self.findExecutable(program), "-i", "\(scratchPath("disk"))@@\(offset)"] + arguments
        var (exitReason, output) = try Self.run(command)
        // A terminal's signals are for its whole foreground: they end a program that has not left that yet, before it has begun.
        while case .signalled(let signalNumber) = exitReason, TerminationSignals.signals.contains(signalNumber) {
            (exitReason, output) = try Self.run(command)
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

    private static func run(_ command: [String]) throws(FileEditError) -> (ChildProcess.ExitStatus, String) {
        // Nothing of a person's own settings: they could mean another disk.
        let environment = ["MTOOLSRC=/dev/null", "MTOOLS_SKIP_CHECK=1", "LC_ALL=C.UTF-8"]
        do throws(SystemError) {
            return try waitForExit(try ChildProcess(command, environment: environment))
        } catch {
            throw FileEditError("can't \(error.operation): \(error.reason).")
        }
    }

    private static func waitForExit(_ child: ChildProcess) throws(SystemError) -> (ChildProcess.ExitStatus, String) {
        let deadline = ContinuousClock.now + timeout
        var output: [UInt8] = []
        while let bytes = child.read() {
            output += bytes
            var ready = pollfd(fd: child.outputDescriptor, events: Int16(POLLIN), revents: 0)
            if bytes.isEmpty { poll(&ready, 1, 100) }
            if ContinuousClock.now > deadline { child.terminate(force: true) }
        }
        while true {
            if let exitReason = child.reap() { return (exitReason, String(decoding: output, as: UTF8.self)) }
            usleep(1000)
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
