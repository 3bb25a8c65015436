internal import Dashboard
internal import FeatureKit
internal import Settings
internal import Synchronization

/// Gives all nodes cloudflared, by running `bramble tunnel download` as a child process.
final class CloudflaredInstaller: ConnectorInstaller {
    private let daemonState: DaemonState
    private let isRunning = Atomic(false)

    init(daemonState: DaemonState) { self.daemonState = daemonState }

    func installCloudflared(for tunnel: String, from mirror: String?) async throws(APIError) {
        guard !isRunning.exchange(true, ordering: .acquiring) else {
            throw .refused("This node is already downloading cloudflared. Try again when that has ended.")
        }
        defer { isRunning.store(false, ordering: .releasing) }
        let problem = await DownloadProcess.run(
            ["tunnel", "download"], for: tunnel, from: mirror,
            controlSocket: daemonState.snapshot.configuration.node.controlSocket)
        if let problem { throw .refused(problem) }
    }
}
