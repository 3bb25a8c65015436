internal import FeatureKit
internal import Logging
internal import Alerting
internal import LinuxPlatform
internal import NodeCore
internal import Releases
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// The state that the daemon's components share for status reporting, behind one lock.
///
/// The node thread, the web server, the site publisher and the self-check each write their part; the status endpoints
/// read all of it. Hold the lock only briefly, because the node thread waits for it.
final class DaemonState: Sendable {
    /// The changes of the shared records.
    let recordFeed = RecordFeed()
    /// Which node does the home's outside work. Services use it through `NodeChanges`.
    let worker = LatestValue(WorkerStatus())
    /// Counts the calls of `update`.
    let updateCount = LatestValue<UInt64>(0)
    /// The floating addresses that this node doesn't hold.
    let releasedAddresses = LatestValue<Set<IPAddress>>([])
    /// The linked homes, and the links to them.
    let homeLinks = HomeLinks()
    /// Executes control requests for code in the daemon.
    let control = InProcessControl()
    /// The certificates of the web server and the dashboard. The `CertificateProvider` among the jobs installs them.
    let certificateStore = ServerCertificateStore()
    /// The connection to other nodes. Services use it through `nodeRPC`.
    let exchange = ExchangeReference()
    /// Where services add events.
    let events = EventRecorder()
    /// The input of the services for vitals, traffic and events.
    let telemetry = TelemetryInbox()
    /// The peers' datagrams for `ConditionMonitor`.
    let conditionDatagrams = AsyncStream.makeStream(of: ([UInt8], NodeID).self, bufferingPolicy: .bufferingNewest(512))
    /// When visitors from the Internet last arrived.
    let arrivals = PublicArrivals()

    /// All shared values at one moment.
    struct Snapshot: Sendable {
        /// The settings in force. They change at run time, so read them here instead of keeping a copy.
        @Boxed var configuration = Configuration(nodeName: "")
        /// Whether a job has a role here that a drain moves to another node.
        var hasMovableRole = false
        /// The node's state as last published by the node thread.
        @Boxed var node: NodeSnapshot?
        /// When `node` was published.
        var nodeUpdatedAt = Instant.zero
        /// Datagrams dropped before they reached the node: duplicates, this node's own broadcasts, and those that the
        /// kernel dropped (not Bramble's, or the queue was full).
        var droppedDatagrams: (duplicates: UInt64, ownBroadcasts: UInt64, kernelDrops: UInt64) = (0, 0, 0)
        /// This node's outbound and inbound lifelines.
        var lifelines = LifelineStats()
        /// Standard-mode advertisements dropped before they reached the node, by reason.
        var advertisementDrops: [String: UInt64] = [:]
        /// Where the web server listens for HTTP.
        var httpListener = HTTPListenerState.closed
        /// Why the web server isn't listening on the configured port. It may still listen on the previous one.
        var httpProblem: String?
        /// From when the node counts as unhealthy because the web server is still on its previous port; nil if it isn't.
        var wrongPortDeadline: Instant?
        /// Why HTTPS is enabled but not on the configured port. It may still be on the previous one.
        var httpsProblem: String?
        /// The ports on which the dashboard listens.
        @Boxed var dashboard = DashboardPorts()
        /// Why the access log can't be written.
        var accessLogProblem: String?
        /// The owner's certificates that this node serves; nil if it uses the cluster's CA and ACME.
        @Boxed var ownCertificates: OwnCertificates?
        /// Warnings about the files that travel with the settings.
        var sharedFileWarnings: [String] = []
        /// Warnings about settings that match no page of a site.
        var siteSettingsWarnings: [String] = []
        /// The live releases with pages that nobody can open.
        var closedReleases: [ClosedRelease] = []
        /// Why no site is served.
        var siteProblem: String?
        /// The release being served.
        @Boxed var site: ServedReleaseInfo?
        /// Why the site directory couldn't become a new release. An older release is served meanwhile.
        var siteWarning: String?
        /// The warnings of the site folder's last import, by the ID of its release.
        var folderWarnings: [String: [String]] = [:]
        var netlifyOffers: [NetlifyOffer] = []
        /// The releases with missing objects on this node, each with its first damaged or missing file.
        var incompleteReleases: [ReleaseID: String] = [:]
        /// Why other nodes can't download releases from this one.
        var exchangeProblem: String?
        /// The names of the nodes whose releases can't be downloaded, because this node can't connect to them.
        var unreachablePeers: [String] = []
        /// Whether the node thread runs at real-time priority.
        var isRealTime = false
        /// The names of the status light outputs in use, or "off".
        var lightOutputNames = "off"
        /// Why the status lights don't work.
        var lightsProblem: String?
        /// The lights' quiet hours, and whether they keep the lights off right now.
        var quietHours: (status: QuietHours.Status, hours: QuietHours?) = (.lit, nil)
        /// Reads the web server's traffic counters; nil without a server.
        var readTraffic: (@Sendable () -> HTTPServer.TrafficStatistics)?
        /// Reads the web server's counts of responses to visitors; nil without a server.
        var readResponseCounts: (@Sendable () -> ResponseCounts?)?
        /// The jobs, which add their parts to the status, the metrics and the alerts.
        var jobs: [any Job] = []
        /// Since when each condition holds.
        var conditionTracker = ConditionTracker()
        /// The conditions that the peers have sent.
        @Boxed var conditionGossip = ConditionGossip()
        /// Whether a condition switches the attention light on.
        var needsAttention = false
        /// The clients that may see the status over HTTP.
        var trustedClients = TrustedClients()
        /// The addresses of all network interfaces.
        var interfaceAddresses: [IPAddress] = []
        /// The last listing of the interfaces.
        var interfaces: [Interface] = []
        /// Current warnings about the network interfaces.
        var networkWarnings: [String] = []
        /// Why this node uses its own MAC address instead of the lease's.
        var leaseMACWarnings: [String] = []
        /// A message for each floating address whose virtual MAC address another host uses.
        var macConflicts: [String: String] = [:]
        /// Why this node takes no part in load sharing and serves a floating address only as its holder; nil if it
        /// takes part.
        var sharingProblem: String?
        /// This node's own address on the network of the floating addresses.
        var shareAddress: IPAddress?
        /// The configured services that run beside the web server at the floating addresses.
        var services: [Configuration.Service] = []
        /// The errors and warnings in the current configuration file.
        var configurationProblems: [String] = []
        /// Whether the current configuration file was rejected, so that the previous configuration still applies.
        var isConfigRejected = false
        /// Warnings about cluster settings that are not in force as a person wrote them.
        @Boxed var settingsWarnings = SettingsWarnings()
        /// Messages from the operating system; see `SystemNotices`.
        var systemNotices: [String] = []
        /// Whether one of them is more than advice.
        var hasSeriousNotice = false
        /// The cluster keys in the configuration file.
        @Boxed var configuredKeys: SealingKeys?
        /// Whether an admin password from the card is on its way to the cluster.
        var hasCardPassword = false
        /// Warnings about the configured keys and the keys stored on disk.
        var keyWarnings: [String] = []
        /// What this node can't do, for example for lack of privileges.
        var limitations: [String] = []
        /// The parts of the daemon that have failed until its next start.
        var faults: [String] = []

        /// The job that reads the sensors.
        var hardware: (any HardwareWatcher)? { jobs.first((any HardwareWatcher).self) }

        /// The part that features see.
        var view: NodeView { NodeView(configuration: configuration, node: node) }

        /// The cluster's mDNS name; nil unless it leads to the cluster now.
        var localName: String? { jobs.first((any LocalNamePublisher).self)?.workingName }

        /// The port on which the web server listens for HTTP, or else the configured one.
        var httpPort: UInt16 { if case .open(let port, _) = httpListener { port } else { configuration.http.port } }

        /// Why the node must not get visitors, who use the configured port; nil if it is bound or may still be undone.
        func wrongPortReason(at now: Instant) -> Health.Reason? {
            guard let wrongPortDeadline, wrongPortDeadline <= now else { return nil }
            return .httpUnanswered("this node's web server is still on port \(httpPort), and can't use the new one")
        }

        /// The floating address that the cluster has leased by DHCP; nil while it has none.
        var leasedAddress: IPAddress? { node?.leasedAddress }
    }

    /// The last day's visit statistics, which have their own lock.
    let visits = VisitStatistics()
    private let storage = Mutex(Snapshot())

    /// A copy of the current state.
    var snapshot: Snapshot { storage.withLock { $0 } }

    /// Lets a command wait for a node that has just started. Returns nil after 15 seconds, or on cancellation.
    func node(once isReady: @Sendable (NodeSnapshot) -> Bool) async -> NodeSnapshot? {
        for _ in 0..<150 {
            if let node = snapshot.node, isReady(node) { return node }
            guard await sleepUnlessCancelled(.milliseconds(100)) else { break }
        }
        return nil
    }

    /// Mutates the state under the lock. Compute new values before the call, because the node thread may be waiting.
    /// The old values are deallocated after unlocking.
    func update(_ change: (inout Snapshot) -> Void) {
        let oldSnapshot = storage.withLock { snapshot in
            let oldSnapshot = snapshot
            change(&snapshot)
            return oldSnapshot
        }
        withExtendedLifetime(oldSnapshot) {}
        updateCount.update { $0 &+= 1 }
    }

    /// Logs that a part of the daemon has ended, and shows it in the status.
    func reportFault(_ message: String, to logger: Logger) {
        guard !snapshot.faults.contains(message) else { return }
        logger.error("\(message)")
        update { $0.faults.append(message) }
    }

    /// Removes the fault of a part that works again.
    func clearFault(startingWith prefix: String) { update { $0.faults.removeAll { $0.hasPrefix(prefix) } } }

    /// Records the configuration file's problems, and whether the file was rejected.
    func recordConfiguration(problems: [ConfigurationProblem], isRejected: Bool) {
        let rejectionAdvice =
            "The old settings still apply. When you have fixed bramble.toml, run `sudo systemctl reload bramble`."
        let texts = problems.map(\.description) + (isRejected ? [rejectionAdvice] : [])
        update {
            $0.configurationProblems = texts
            $0.isConfigRejected = isRejected
        }
    }
}

/// The state of the web server's HTTP listener.
enum HTTPListenerState: Hashable, Sendable {
    /// The server hasn't bound a port yet.
    case closed
    /// The server accepts connections. `since` distinguishes this from an earlier time on the same port.
    case open(port: UInt16, since: Instant)
    /// The server is switching to another port, which is already bound.
    case changingPort
}

/// A summary of the release that this node serves.
struct ServedReleaseInfo: Hashable, Sendable {
    /// The release ID, 64 hexadecimal digits.
    var release: String
    var fileCount: Int
    /// The total size of its files.
    var byteCount: UInt64
    var activatedAt: Instant
    /// The files in the site directory that were excluded from the release.
    var skippedFiles = SkipSummary()

    /// The first eight bytes of the release ID, as carried by gossip.
    var shortRelease: UInt64 { UInt64(release.prefix(16), radix: 16) ?? 0 }
}

extension DaemonState: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.self, isUrgent: true) { self.apply($0) }]
    }

    /// Publishes the settings in force.
    func apply(_ configuration: Configuration) {
        update {
            $0.configuration = configuration
            $0.trustedClients.apply(configuration)
        }
    }
}
