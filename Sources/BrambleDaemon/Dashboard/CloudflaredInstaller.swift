internal import Dashboard
internal import Glibc
internal import LinuxPlatform
internal import Settings
internal import Synchronization

/// Gives all nodes cloudflared, by running `bramble tunnel download` as a child process.
///
/// The download takes about 100 MB of memory and runs tar. Neither belongs in the process that holds the address.
final class CloudflaredInstaller: ConnectorInstaller {
    private let daemonState: DaemonState
    private let isRunning = Atomic(false)

    private static let inheritedVariables = ["PATH", "LD_LIBRARY_PATH", "SSL_CERT_FILE", "SSL_CERT_DIR"]
    private static let maxOutputLength = 2048
    private static let pollInterval = Duration.milliseconds(100)

    init(daemonState: DaemonState) { self.daemonState = daemonState }

    func installCloudflared(for tunnel: String, from mirror: String?) async throws(APIError) {
        guard !isRunning.exchange(true, ordering: .acquiring) else {
            throw .refused("This node is already downloading cloudflared. Try again when that has ended.")
        }
        defer { isRunning.store(false, ordering: .releasing) }
        let socket = daemonState.snapshot.configuration.node.controlSocket
        let options = ["--socket=\(socket)"] + (mirror.map { ["--from=\($0)"] } ?? [])
        let problem: String?
        do throws(SystemError) {
            problem = try await Self.run(["/proc/self/exe", "tunnel", "download"] + options + ["--", tunnel])
        } catch {
            problem = "cloudflared can't be downloaded: \(error). Nothing was changed."
        }
        if let problem { throw .refused(problem) }
    }

    /// Returns the command's output if it fails. Cancellation kills it.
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
                return text.isEmpty ? "The download was interrupted. Try again." : text.joined(separator: " ")
            }
            if Task.isCancelled { child.terminate(force: true) }
            // A cancelled task doesn't sleep, but must still reap the child.
            await Task { try? await Task.sleep(for: pollInterval) }.value
        }
    }
}
