internal import Balancing
internal import LinuxPlatform
internal import Logging
internal import Settings
internal import Wire

/// Installs the packet filter rules and routes for a `SharePlan`, which distributes connections over the nodes, on its
/// own thread so that the node thread never waits. Results are posted to the mailbox.
///
/// Only the holder has the addresses. The other nodes accept the packets that the rules mark for them (`MarkedRoutes`).
final class ShareRuleManager: Sendable {
    /// The sharing configuration to install.
    struct DesiredState: Hashable, Sendable {
        var plan: SharePlan
        var addresses: [IPAddress]
        /// The name of the addresses' interface.
        var interfaceName: String
        var services: [Configuration.Service]
        /// The web server's ports.
        var webPorts: [UInt16]
        var sharesByConnection: Bool
        /// A stopping node forwards new connections to a member with a weight. The holder's rules may lag, and a
        /// connection accepted after the last count would be reset.
        var isStopping: Bool
    }

    struct PendingRequests: Sendable {
        /// Nil if nothing has changed; `.some(nil)` to stop sharing.
        var desired: DesiredState??
        /// The failed nodes whose new connections are to be accepted here.
        var diversions: [(node: ShareAddress, replaysSYNs: Bool)] = []
        /// From when connections are counted often, for a shutdown; nil while the node isn't stopping.
        var shutdownCountStart: Instant?
        /// Whether connections are counted rarely, after load sharing was switched off.
        var isCountingForWindDown = false
        var isStopping = false
    }

    private let inbox: Inbox<PendingRequests>
    /// How long to wait for the rules to be removed. After that, `bramble tidy` removes them.
    private static let stopTimeout = Duration.milliseconds(1000)

    /// Starts the thread, which first checks whether the kernel supports load sharing. `port` is the gossip port.
    init(port: UInt16, mailbox: Mailbox, logger: Logger) throws(SystemError) {
        inbox = try Inbox(PendingRequests())
        _ = try NamedThread(name: "bramble-share") { [inbox] in
            ShareRuleWorker(inbox, port: port, mailbox: mailbox, logger: logger).run()
        }
    }

    /// Requests that this state replace the installed one; nil stops sharing.
    func apply(_ desired: DesiredState?) { inbox.post { $0.desired = .some(desired) } }

    /// Requests that the installed rules stop forwarding new connections to `node`, before any new state is installed.
    func divertConnections(from node: ShareAddress, replaysSYNs: Bool) {
        inbox.post { $0.diversions.append((node, replaysSYNs)) }
    }

    /// Starts reporting the number of open connections to the addresses periodically, for a shutdown.
    func startCountingConnections(at start: Instant) { inbox.post { $0.shutdownCountStart = start } }

    /// Starts or stops reporting that number once a second.
    func setCountsForWindDown(_ isCounting: Bool) { inbox.post { $0.isCountingForWindDown = isCounting } }

    /// Tells the thread to remove all rules and routes and exit.
    func stop() { inbox.post { $0.isStopping = true } }

    /// Waits for the thread to exit after `stop`, for at most `stopTimeout`.
    func waitUntilStopped() { inbox.waitForStop(until: MonotonicClock.now().advanced(by: Self.stopTimeout)) }
}

extension Configuration {
    /// The HTTP and HTTPS ports, on which every node serves clients.
    var sharedPorts: [UInt16] { https.isEnabled ? [http.port, https.port] : [http.port] }
}
