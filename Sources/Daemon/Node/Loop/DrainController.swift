internal import ClusterState
internal import Exchange
internal import FeatureKit
internal import Logging
internal import NodeCore
internal import Settings
internal import WebServer
internal import Wire

/// Drains the web server while the node is out of service or stopping, and reports the remaining work to the node.
final class DrainController {
    private let driver: NodeDriver
    private let sharing: LoadSharing
    private let files: NodeFiles
    private let fileWriter: NodeFileWriter
    private let daemonState: DaemonState
    private let fetcher: ReleaseFetcher
    private let logger: Logger
    private let drainSwitch: DrainSwitch
    private var isLingering = false
    /// The contents of the file of drained apps; nil until it has been read.
    private var drainedApps: Set<String>?
    /// The number of open connections to the floating addresses during shutdown; nil while unknown.
    private var connectionCount: Int?

    /// Whether a stop has been requested.
    var isStopping: Bool { driver.withNode { $0.stopDeadline != nil } }

    init(_ setup: NodeSetup, driver: NodeDriver, sharing: LoadSharing) {
        (self.driver, self.sharing) = (driver, sharing)
        (files, fileWriter) = (setup.files, setup.fileWriter)
        (daemonState, fetcher, logger) = (setup.daemonState, setup.fetcher, setup.logger)
        drainSwitch = setup.drain
    }

    /// Restores the drain state from disk at startup, so that a node under maintenance stays drained across restarts.
    func restoreState(at now: Instant) {
        let wasDraining = files.isDraining
        if wasDraining {
            logger.notice(
                "this node was out of service when it stopped, and stays out of service until you run `bramble resume`")
        }
        driver.perform(driver.node.restoreDraining(wasDraining, at: now))
        drainedApps = files.drainedApps
        driver.perform(driver.node.restoreAppDrains(drainedApps ?? [], at: now))
    }

    /// Stores this node's drained apps if the records have changed them. Call it before the records are stored,
    /// because the file wins at startup.
    func storeAppDrains() {
        guard var apps = drainedApps else { return }
        let (records, node) = driver.withNode { ($0.records, $0.session.node) }
        for (key, drain) in records.values(of: AppDrain.self) {
            guard let app = key.app(on: node) else { continue }
            if drain.isDrained { apps.insert(app) } else { apps.remove(app) }
        }
        if apps != drainedApps { fileWriter.save(drainedApps: apps) }
        drainedApps = apps
    }

    /// Applies a change of the drain state to the web server, and stores it on disk.
    func applyState(_ isDraining: Bool) {
        updateMode()
        fileWriter.save(isDraining: isDraining)
    }

    /// Starts or ends the drain for an update of the system. Nothing is stored.
    func setDrainedForUpdate(_ isDrained: Bool, at now: Instant) {
        driver.perform(driver.node.setDrainedForUpdate(isDrained, at: now))
        updateMode()
    }

    /// Sets whether an address has moved to another node but still has connections here (`LingeringAddress`).
    func setLingering(_ isLingering: Bool) {
        self.isLingering = isLingering
        updateMode()
    }

    /// Makes the web server drain while the node is out of service or stopping, or while an address lingers.
    private func updateMode() {
        let isOutOfService = driver.node.snapshot.isDraining || isStopping
        drainSwitch.set(isOutOfService ? .bounded : isLingering ? .unbounded : .off)
    }

    /// Starts a graceful stop. `lingeringUntil` is the last deadline of the addresses that already linger.
    func stop(lingeringUntil: Instant?, at now: Instant) {
        drainSwitch.set(.bounded)
        let drainTimeout = driver.configuration.http.drainTimeout
        let drainActions = driver.node.prepareToStop(drainTimeout: drainTimeout, at: now)
        if let lingeringUntil { driver.node.postponeStop(until: lingeringUntil) }
        if let drainActions {
            driver.perform(drainActions)
            // An earlier count would miss the connections that the holder sends here until it hears of the stop.
            connectionCount = driver.node.isSharing ? nil : 0
            if driver.node.isSharing {
                sharing.ruleManager?.startCountingConnections(at: now.advanced(by: Node.minDrainDuration))
            }
        }
        driver.perform(driver.node.stop(at: now))
    }

    /// Reports the counts from which the node decides whether a drain or a graceful stop is finished.
    func reportCounts(at now: Instant) {
        guard driver.withNode({ $0.isDrainReportDue(at: now) }) else { return }
        reportOpenConnections(at: now)
        func count(_ state: DaemonState.Snapshot) -> Int {
            (state.readTraffic?().requestsInFlight ?? 0) + (state.hasMovableRole ? 1 : 0)
        }
        let hasChanged = driver.node.reportRequestsInFlight(count(daemonState.snapshot), at: now)
        if hasChanged { sharing.update(at: now) }
    }

    /// Records the number of open connections during shutdown; nil if it is unknown.
    func handleConnectionCount(_ count: Int?, at now: Instant) {
        connectionCount = count
        reportOpenConnections(at: now)
    }

    private func reportOpenConnections(at now: Instant) {
        driver.perform(
            driver.node.reportOpenConnections(connectionCount, tunnels: fetcher.exchange.tunnelCount(), at: now))
    }
}
