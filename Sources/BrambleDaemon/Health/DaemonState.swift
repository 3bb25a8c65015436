internal import ControlAPI
internal import NodeCore
internal import Releases
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// What the parts of the daemon know and others show: one value behind a lock, which no one holds for long: the node
/// thread waits for it.
///
/// The node thread writes what the node knows; the web server, the publisher of the site and the self-check write
/// what became of them; the web server's endpoints read it all.
final class DaemonState: Sendable {
    /// Everything that is shared.
    struct Snapshot: Sendable {
        /// The node as it was when the node thread last looked.
        var node: NodeSnapshot?
        /// When that was.
        var nodeUpdatedAt = Instant.zero
        /// Datagrams left out before the node saw them: copies of one that had come, our own broadcasts, and what the
        /// kernel dropped, because it was none of Bramble's or because too much came.
        var droppedDatagrams: (copies: UInt64, echoes: UInt64, unread: UInt64) = (0, 0, 0)
        /// The lifelines that this node holds, and those that are held to it.
        var lifelines = LifelineStats()
        /// Advertisements of standard mode that were left out before the node saw them, by reason.
        var advertisementDrops: [String: UInt64] = [:]
        /// Whether the web server listens.
        var isListening = false
        /// Why the web server does not listen, if it does not.
        var httpProblem: String?
        /// Why HTTPS can't be had, if it should.
        var httpsProblem: String?
        /// Why requests are not logged, if they should be.
        var accessLogProblem: String?
        /// Why the certificate that the settings name can't be used.
        var certificateProblem: String?
        /// The certificate that this node has from its files, or from the cluster's own authority.
        var certificate: CertificateReport?
        /// What in the settings belongs to no page of a site.
        var siteSettingsWarnings: [String] = []
        /// Why no site is served, if none is.
        var siteProblem: String?
        /// What is served.
        var site: ServedReleaseInfo?
        /// Why the site's directory could not become a new release, if it could not; an older one is served.
        var siteWarning: String?
        /// The releases of which this node's disk lacks files, with the first that is damaged or gone.
        var incompleteReleases: [ReleaseID: String] = [:]
        /// Why other nodes can't get the site from this one, if they can't.
        var exchangeProblem: String?
        /// The names of the nodes whose releases this one could not get, because it can't connect to them.
        var unreachablePeers: [String] = []
        /// Whether the node thread runs at real-time priority.
        var isRealTime = false
        /// What shows the signals.
        var lightOutputNames = "off"
        /// Why they show nothing, if they should.
        var lightsProblem: String?
        /// The quiet hours of lights that there are, and whether they keep them dark now.
        var quietHours: (standing: QuietHours.Status, hours: QuietHours?) = (.lit, nil)
        /// What the web server has done.
        var readTraffic: (@Sendable () -> HTTPServer.TrafficStatistics)?
        /// How it stands with the apps.
        var apps = AppsSnapshot()
        /// Whether an app that ran on this node does so no more, or one runs on no node.
        var hasAppOutage = false
        /// Who may see all this in a browser.
        var trustedClients = TrustedClients()
        /// What people should know of the interfaces now.
        var networkWarnings: [String] = []
        /// Why this node answers for the floating addresses only while it holds them; nil if it answers together with others.
        var sharingProblem: String?
        /// This node's own address on the network of the floating addresses.
        var shareAddress: IPAddress?
        /// What there is beside the web server at the floating addresses.
        var services: [Configuration.Service] = []
        /// The cluster's name on the LAN and how it stands with it; nil where none is published.
        var mdnsName: (name: String, standing: MDNSStatus)?
        /// What the user's hooks have done.
        var hooks = HookStats()
        /// What stands against the configuration file as it is now; the one in force is an older one.
        var configurationProblems: [String] = []
        /// Whether it is in force; if not, what it said before is.
        var isConfigRejected = false
        /// What the system around the daemon has to say.
        var systemNotices: [String] = []
        /// The keys that the configuration file names.
        var configuredKeys: SealingKeys?
        /// What people should know of the file and the keys that the node keeps.
        var keyWarnings: [String] = []
        /// What the node may not do, and other things that people should know.
        var warnings: [String] = []
    }

    /// What visitors did in the last day. It has a lock of its own.
    let visits = VisitStatistics()
    private let storage = Mutex(Snapshot())

    /// A copy of everything.
    var snapshot: Snapshot { storage.withLock { $0 } }

    /// Changes something. Make what is new before the call: the node thread may be waiting meanwhile. What was there before
    /// is freed afterwards.
    func update(_ change: (inout Snapshot) -> Void) {
        let before = storage.withLock { contents in
            let before = contents
            change(&contents)
            return before
        }
        withExtendedLifetime(before) {}
    }

    /// Notes how the configuration file is now.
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

/// The release that this node serves.
struct ServedReleaseInfo: Hashable, Sendable {
    /// The release ID, 64 hexadecimal digits.
    var release: String
    /// How many files it has.
    var fileCount: Int
    /// Their bytes in all.
    var byteCount: UInt64
    /// When it began to be served.
    var activatedAt: Instant
    /// What its directory has and the release has not.
    var excludedFiles = SkipSummary()

    /// The first eight bytes of the release ID: what rides on gossip.
    var shortRelease: UInt64 { UInt64(release.prefix(16), radix: 16) ?? 0 }
}
