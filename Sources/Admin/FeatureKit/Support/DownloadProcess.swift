internal import Glibc
internal import LinuxPlatform
internal import Settings
internal import Synchronization

/// Runs a `bramble` command that downloads a program and gives it to all nodes.
///
/// A download takes about 100 MB of memory and may run tar. Neither belongs in the process that holds the address.
package enum DownloadProcess {
    private static let inheritedVariables = ["PATH", "LD_LIBRARY_PATH", "SSL_CERT_FILE", "SSL_CERT_DIR"]
    private static let maxOutputLength = 2048
    private static let pollInterval = Duration.milliseconds(100)
    private static let interrupted = "The download was interrupted. Try again."
    private static let isRunning = Atomic(false)

    /// Returns the command's output if it fails. Cancellation kills it.
    package static func run(_ command: [String], for name: String, from mirror: String?, controlSocket: String) async
        -> String?
    {
        // The unit has memory for one download.
        while isRunning.exchange(true, ordering: .acquiring) {
            guard await sleepUnlessCancelled(pollInterval) else { return interrupted }
        }
        defer { isRunning.store(false, ordering: .releasing) }
        let options = ["--socket=\(controlSocket)"] + (mirror.map { ["--from=\($0)"] } ?? [])
        do throws(SystemError) {
            return try await run(["/proc/self/exe"] + command + options + ["--", name])
        } catch {
            return "The download can't start: \(error). Nothing was changed."
        }
    }

    private static func run(_ command: [String]) async throws(SystemError) -> String? {
        let folder = try TemporaryFolder(forProcess: "bramble-download")
        defer { folder.remove() }
        let inherited = inheritedVariables.compactMap { name in getenv(name).map { "\(name)=\(String(cString: $0))" } }
        let child = try ChildProcess(command, environment: inherited + ["TMPDIR=\(folder.path)"])
        var output: [UInt8] = []
        while true {
            let status = child.reap(killingGroup: true)
            output += (child.read() ?? []).prefix(maxOutputLength - output.count)
            if let status {
                let lines = String(decoding: output, as: UTF8.self).split(separator: "\n")
                let text = lines.map { TerminalText.escape(String($0.trimmingPrefix("bramble: "))) }
                if status == .exited(0) { return nil }
                return text.isEmpty ? interrupted : text.joined(separator: " ")
            }
            if Task.isCancelled { child.terminate(force: true) }
            // A cancelled task doesn't sleep, but must still reap the child.
            await Task { try? await Task.sleep(for: pollInterval) }.value
        }
    }
}
