internal import Balancing
internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Wire

/// The main process of `bramble-tunnel@.service`. It runs a tunnel's connector inside the sandbox, for as long as the
/// daemon renews a lease.
///
/// So the connector stops without the daemon's help: at once if the daemon is killed, and after the lease if it hangs.
enum ConnectorSupervisor {
    /// How long a connector runs after the daemon's last message.
    private static let lease = Duration.seconds(4)
    /// How long a connector may take to exit when the daemon is gone.
    private static let killDelay = Duration.seconds(2)
    private static let pollInterval = Duration.milliseconds(500)

    /// Waits for the daemon, and executes its orders. Returns when the connection or the lease ends. systemd then starts
    /// it again, which also picks up a new version of Bramble.
    /// - Parameters:
    ///   - directory: The tunnel's directory, with the daemon's socket.
    ///   - runtimeDirectory: A private directory in memory, for the token and the files.
    static func run(directory: String, runtimeDirectory: String) throws(SystemError) {
        guard let daemon = try connect(in: directory) else { return }
        var connector: ConnectorProcess?
        var reply = SupervisorMessage.Reply()
        var leaseEnd = MonotonicClock.now()
        defer { connector?.stop(within: killDelay) }
        while true {
            if connector?.poll() == false { connector = nil }
            let line: String?
            do throws(SystemError) {
                let deadline = connector == nil ? nil : MonotonicClock.now().advanced(by: pollInterval)
                line = try daemon.receiveLine(until: deadline)
            } catch {
                guard error.code == ETIMEDOUT else { throw error }
                if MonotonicClock.now() < leaseEnd { continue }
                return ConnectorProcess.log("bramble doesn't answer, so the connector stops")
            }
            guard let line, let request = try? JSONCoding.decode(SupervisorMessage.Request.self, from: line.utf8)
            else { return ConnectorProcess.log("bramble has closed the connection") }
            leaseEnd = MonotonicClock.now().advanced(by: lease)
            switch request.order {
            case .start(let launch):
                connector?.stop(within: .zero)
                reply.starts += 1
                connector = ConnectorProcess(launch, in: runtimeDirectory)
            case .terminate: connector?.signal(force: false)
            case .kill: connector?.signal(force: true)
            case nil: break
            }
            (reply.isRunning, reply.isReady) = (connector != nil, connector?.isReady ?? false)
            // If this fails, the next read or the lease ends the loop.
            try? daemon.send(line: JSONCoding.string(reply), until: leaseEnd)
        }
    }

    /// Waits until the daemon listens; nil if the directory has been removed, because the sandbox can't see a new one.
    private static func connect(in directory: String) throws(SystemError) -> UnixChannel? {
        let folder = try Descriptor(open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC), "open \(directory)")
        var status = stat()
        while fstat(folder.rawValue, &status) == 0, status.st_nlink > 0 {
            if let daemon = try? UnixChannel(path: "\(directory)/\(SupervisorMessage.socketName)") { return daemon }
            usleep(500_000)
        }
        return nil
    }
}
