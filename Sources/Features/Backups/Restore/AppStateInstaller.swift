internal import Backups
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Installs the restored state that is meant for this node, and removes its release once all of it has arrived. It
/// runs on every node, and is idle while there is no `RestoredState`.
struct AppStateInstaller: Sendable {
    let context: any FeatureContext
    let recorder: CardStateRecorder

    private static let pollInterval = Duration.milliseconds(500)
    /// How long a claim has to stand. Of two nodes that claim one state at once, one loses in that time.
    private static let claimDelay = Duration.seconds(3)
    /// Longer than the pauses of several backups. Without the lock, the app is stopped undrained.
    private static let lockTimeout = Duration.seconds(3600)
    private static let chunkSize = 64 << 10

    /// Runs until the task is cancelled.
    func run() async {
        let hasStates = LatestValue(false)
        await withDiscardingTaskGroup { group in
            group.addTask {
                await context.changes.observeRecords { hasStates.publish(!$0.restoredStates.isEmpty) }
            }
            await hasStates.run(forEach: { $0 ? true : nil }) { _ in await poll() }
        }
    }

    private func poll() async {
        // A failure is retried after a restart or a new assignment, because each attempt wears the card.
        var failed: RestoredState?
        repeat {
            // A node that was off must first learn whether its state was given to another one.
            guard let node = context.node.view.node, node.hasCurrentSettings, !node.hasUnsyncedPeers else {
                continue
            }
            let (states, me) = (node.records.restoredStates, node.session.node)
            if states.allSatisfy(\.isInstalled) {
                removeRelease()
            } else if let waiting = StateChooser(node).assignment.claim(of: me, among: states) {
                var claimed = waiting
                claimed.assign(to: me)
                await replace(waiting, with: claimed)
                _ = await sleepUnlessCancelled(Self.claimDelay)
            } else if let state = states.first(where: { $0.target == me && !$0.isInstalled && $0 != failed }),
                let release = state.release, let own = node.site.nodes.first(where: { $0.node == me })
            {
                var outcome = state
                if own.hasOnDisk(release) {
                    outcome.problem = await install(state, from: release)
                    outcome.isInstalled = outcome.problem == nil
                    guard outcome.isInstalled || !Task.isCancelled else { return }
                    failed = await replace(state, with: outcome)
                    report(outcome)
                } else if own.lacksSpace(for: release) {
                    outcome.problem = SiteProblem.noSpace.text
                    await replace(state, with: outcome)
                }
            }
        } while await sleepUnlessCancelled(Self.pollInterval)
    }

    /// Writes a record unless someone has changed it meanwhile. Returns it as it is stored; nil if it wasn't written.
    @discardableResult
    private func replace(_ old: RestoredState, with new: RestoredState) async -> RestoredState? {
        await context.changes.updateSite { site, now -> (RestoredState?, [SiteReplication.Action]) in
            guard site.records[old.key] == old else { return (nil, []) }
            let actions = site.updateRecords(at: now) { $0.write(new, to: new.key) }
            return (site.records[new.key], actions)
        }.flatMap { $0 }
    }

    private func removeRelease() {
        context.changes.postSiteChange { site, now in
            let states = site.records.restoredStates
            guard states.allSatisfy(\.isInstalled), let host = AppSite.restoredState else { return [] }
            let removal = site.removeSite(of: host, at: now) ?? []
            return removal + site.updateRecords(at: now) { for state in states { $0.write(nil, to: state.key) } }
        }
    }

    private func report(_ state: RestoredState) {
        let subject = "The apps' state of \(TerminalText.escape(state.name))"
        let text = state.problem.map { "\(subject) can't be restored here: \($0)." } ?? "\(subject) is restored here."
        context.logger.log(level: state.isInstalled ? .notice : .error, "\(text)")
        context.events.record(.backup, text, level: state.isInstalled ? .info : .warning)
    }

    /// Returns why it failed.
    private func install(_ state: RestoredState, from release: ReleaseID) async -> String? {
        if let problem = await stage(state, from: release) { return problem }
        let helper = StorageHelper()
        do {
            for app in state.apps {
                let pause = await context.jobs.first((any AppStateAccess).self)?.pause(
                    app, lockTimeout: Self.lockTimeout)
                defer { pause?.end() }
                try await recorder.changeFolder(of: app) { try helper.commitState(of: app) }
                await pause?.waitForRestart()
            }
        } catch {
            try? await BlockingThread.run(name: "bramble-restore") {
                for app in state.apps { try? helper.discardState(of: app) }
            }
            return TerminalText.escape("\(error)")
        }
        // If the old card comes back, it writes its record again.
        let members = context.node.view.node.map { StateChooser($0).nodes } ?? []
        let ids = state.losses + (members.contains { $0.id == state.source && $0.isPresent } ? [] : [state.source])
        recorder.update { for id in ids { $0.remove(state.apps, from: id) } }
        return nil
    }

    /// Unpacks the folders next to those in use. Returns why it failed.
    private func stage(_ state: RestoredState, from release: ReleaseID) async -> String? {
        let (store, helper) = (context.sites.store, StorageHelper())
        do {
            return try await BlockingThread.run(name: "bramble-restore", keepsCapabilities: true) { () -> String? in
                do {
                    // No folder is replaced unless all can be.
                    let manifest = try store.manifest(release)
                    for app in state.apps {
                        guard let file = manifest.files[state.path(of: app)] else {
                            throw StoreError.releaseCorrupt(release)
                        }
                        try Self.send(try store.open(file.object), to: try helper.stageState(of: app))
                    }
                    return nil
                } catch {
                    for app in state.apps { try? helper.discardState(of: app) }
                    return TerminalText.escape("\(error)")
                }
            }
        } catch {
            return "the node is too busy"
        }
    }

    private static func send(_ object: borrowing OpenObject, to stream: StorageStream) throws {
        var buffer = [UInt8](repeating: 0, count: chunkSize)
        while !Task.isCancelled {
            let count = read(object.descriptor, &buffer, chunkSize)
            guard count >= 0 else { throw SystemError(operation: "read it from the card", code: errno) }
            if count == 0 { return try stream.finish() }
            try stream.write(buffer[..<count])
        }
        throw CancellationError()
    }
}
