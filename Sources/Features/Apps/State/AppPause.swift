internal import Balancing
internal import FeatureKit
internal import Settings
internal import Synchronization

/// Keeps this node's copy of an app out of service, under the `RestartLock`, while its state is copied or replaced.
struct AppPause: PausedApp {
    private let app: Configuration.App
    private let monitor: AppHealthMonitor
    private let owner = RestartLock.Owner.pause(.random(in: 0 ... .max))

    private static let pollInterval = Duration.milliseconds(100)

    /// Waits for the lock, and drains the copy. Nil if Bramble doesn't run the app here, or the lock stays taken.
    init?(_ name: String, monitor: AppHealthMonitor, lockTimeout: Duration) async {
        let app = monitor.state.withLock { $0.programPorts[name] == nil ? nil : $0.apps.first { $0.name == name } }
        guard let app else { return nil }
        (self.app, self.monitor) = (app, monitor)
        guard await wait(atMost: lockTimeout, until: { _ in monitor.acquireLock(of: name, for: owner) }) else {
            monitor.releaseLock(of: name, for: owner)
            return nil
        }
        monitor.state.withLock { _ = $0.pausedApps.insert(name) }
        monitor.setUpdating(name, true)
        await wait(atMost: RollingUpdate.drainTimeout.normal) { elapsed in
            let isIdle = monitor.requestsInFlight(of: name) == 0
            return isOnlyCopy ? isIdle || elapsed >= limit / 3 : isIdle && elapsed >= RollingUpdate.gossipDelay.drain
        }
    }

    /// How long the copy may be frozen. Without another one, requests are queued, and must not time out.
    var limit: Duration { isOnlyCopy ? min(.seconds(5), app.queueTimeout / 2) : .seconds(300) }

    private var isOnlyCopy: Bool {
        !monitor.remoteUpstreams(of: app.name).contains { $0.problem == nil && !$0.isDraining }
    }

    /// Returns after `limit`, which shrinks if the other copies fail meanwhile, or on cancellation.
    func waitForLimit() async { await wait(atMost: limit) { $0 >= limit } }

    /// Waits until the program, which was just restarted, passes a health check.
    func waitForRestart() async {
        monitor.state.withLock { _ = $0.pausedApps.remove(app.name) }
        monitor.resetHealthySince(of: app.name)
        await wait(atMost: app.startTimeout) { _ in monitor.state.withLock { $0.healthySince[app.name] != nil } }
    }

    /// Puts the copy back into service. Call it exactly once.
    func end() {
        monitor.state.withLock { _ = $0.pausedApps.remove(app.name) }
        monitor.setUpdating(app.name, false)
        monitor.releaseLock(of: app.name, for: owner)
    }

    @discardableResult
    private func wait(atMost timeout: Duration, until isDone: (_ elapsed: Duration) -> Bool) async -> Bool {
        let start = ContinuousClock.now
        while !isDone(.now - start) {
            guard .now - start < timeout, await sleepUnlessCancelled(Self.pollInterval) else { return false }
        }
        return true
    }
}
