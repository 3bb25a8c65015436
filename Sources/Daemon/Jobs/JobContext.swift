internal import ControlAPI
internal import Exchange
internal import FeatureKit
internal import Logging
internal import NodeCore
internal import Releases
internal import Settings
internal import WebServer
internal import Wire

/// The parts of the daemon that its own jobs use.
struct JobContext: Sendable {
    let daemonState: DaemonState
    let mailbox: Mailbox
    let settings: SettingsService
    let releaseManager: ReleaseManager
    /// Publishes a release on all nodes. Its `publish` blocks.
    let publisher: FolderPublisher
    let scrubber: StoreScrubber
    let site: ServedSite
    let drain: DrainSwitch
    let siteMonitor: SiteSettingsMonitor
    let apps: AppRouting
    let files: NodeFiles
    let fileWriter: NodeFileWriter
    let logHistory: LogHistory
    let logger: Logger
    var serveLinkedHome: @Sendable (Int32) -> Bool = { _ in false }

    /// Reads and writes the shared records.
    var records: RecordWriter { RecordWriter(daemonState: daemonState, mailbox: mailbox) }
}

extension JobContext: SiteHosting {
    var served: ServedSite { site }
    var store: ObjectStore { releaseManager.store }
    var localURL: String { SiteURL.make(daemonState.snapshot) }

    var localHost: (name: String, isMDNSName: Bool) {
        let snapshot = daemonState.snapshot
        let host = SiteURL.host(snapshot)
        return (host, host == snapshot.localName)
    }

    func visitorNames(on node: NodeSnapshot) -> VisitorNames { VisitorNames(daemonState.snapshot, node) }

    func publicURL(of site: HostName?, reserved: [HostName]) -> String {
        PublicURL.make(for: site, reserved: reserved, daemonState.snapshot)
    }

    func reportCorruption(of object: ObjectID) { scrubber.scheduleVerification(object, isBroken: true) }

    func closedPagesNote() -> String? { siteMonitor.currentClosedReleases().first?.note }
}

extension JobContext: LinkHosting {
    var homeLinks: HomeLinks { daemonState.homeLinks }
    var exchange: Exchange? { daemonState.exchange.value }

    func reportRecoveredSettings(from origin: String, hasClosedReleases: Bool) {
        daemonState.recovery?.reportSettings(from: origin, hasClosedReleases: hasClosedReleases)
    }
}

extension JobContext: MachineAccess {
    var maxShutdownDuration: Duration { daemonState.snapshot.configuration.maxShutdownDuration }

    func logLines(bootMilliseconds: Int64) -> [LogLine] { logHistory.lines(bootMilliseconds: bootMilliseconds) }

    func press(_ gesture: ButtonGestures.Gesture, isClusterUpdating: Bool, switchOff: @escaping @Sendable () -> Void) {
        mailbox.post(.button(gesture, isClusterUpdating: isClusterUpdating, switchOff: switchOff))
    }

    func reportFailedPowerOff(_ reason: String) { mailbox.post(.updateNode { $0.powerOffFailed(reason, at: $1) }) }
}

extension JobContext: DataFolder {
    var dataPath: String { files.directory }
    var isDataInMemory: Bool { SystemNotices().isDataInMemory }

    func freeSpaceAdvice() -> String? { releaseManager.freeSpaceAdvice() }
}
