internal import ClusterState
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import UnixSignals
internal import Wire

/// Coalesces requests to reload the configuration, which `ReloadService` performs.
final class ConfigurationReloader: Sendable {
    /// Whether a reload is running.
    let isReloading = Atomic(false)
    let requests: AsyncStream<Void>
    private let requestContinuation: AsyncStream<Void>.Continuation

    init() { (requests, requestContinuation) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(1)) }

    /// Requests a reload.
    func requestReload() { requestContinuation.yield() }
}

/// Reads `bramble.toml` again on SIGHUP or a control request. What has changed in its cluster settings goes to all nodes,
/// and then its node settings are applied here.
struct ReloadService: Service {
    let reloader: ConfigurationReloader
    let file: ConfigurationFile
    let files: NodeFiles
    let settings: SettingsService
    let mailbox: Mailbox
    /// These get the configuration after every accepted reload, even if it is the same, and at no other time.
    let subscribers: [any SettingsSubscriber]
    let daemonState: DaemonState
    let logger: Logger

    /// How long the node thread may take to switch to another cluster's key.
    private static let keyChangeTimeout = Duration.seconds(3)

    func run() async throws {
        let (reloader, requests) = (reloader, reloader.requests)
        let hangups = await UnixSignalsSequence(trapping: .sighup)
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                group.addTask { for await _ in hangups { reloader.requestReload() } }
                group.addTask { for await _ in requests { await reload() } }
            }
        }
    }

    private func reload() async {
        reloader.isReloading.store(true, ordering: .sequentiallyConsistent)
        defer { reloader.isReloading.store(false, ordering: .sequentiallyConsistent) }
        Systemd.notify(.reloading)
        defer { Systemd.notify(.ready) }
        let readResult = file.read()
        guard let configuration = readResult.configuration else { return reject(readResult.problems) }
        if let problem = problem(with: configuration) { return reject([problem]) }
        let outcome = await propose(readResult, keys: configuration.cluster.sealingKeys)
        await settings.setFileOutcome(outcome)
        switch outcome {
        case nil, .applied, .undone, .settingsLost: break
        case .refused, .tooLarge, .notStored, .interrupted:
            return daemonState.recordConfiguration(problems: readResult.problems, isRejected: false)
        }
        saveLastGood(readResult.text)
        await settings.adopt(readResult)
        for warning in readResult.problems { logger.warning("\(warning)") }
        daemonState.recordConfiguration(problems: readResult.problems, isRejected: false)
        if let keys = configuration.cluster.sealingKeys { mailbox.post(.setConfiguredKeys(keys)) }
        // The site folder may have pages that only the refused edit makes private.
        guard outcome != .settingsLost else { return }
        let running = daemonState.snapshot.configuration
        for subscription in subscribers.flatMap(\.subscriptions) { await subscription.apply(running) }
    }

    /// Sends the file's changes to the cluster. Returns nil if there was nothing to wait for.
    private func propose(_ readResult: Configuration.LoadResult, keys: SealingKeys?) async -> ProposalOutcome? {
        // The edits found at the start count as in force, but may yet be refused. An empty proposal waits for them.
        if await settings.store.startupProposal != nil {
            _ = await settings.submit(SettingsProposal([], source: .file))
        }
        let (previous, store, _) = await settings.state
        guard let proposal = SettingsProposal(changesIn: readResult, since: store, previous: previous) else {
            return nil
        }
        guard let keys, isForeign(keys) else { return await settings.submit(proposal) }
        // The file moves this node to another cluster, so its edits must reach neither cluster as changes.
        mailbox.post(.setConfiguredKeys(keys))
        let deadline = MonotonicClock.now().advanced(by: Self.keyChangeTimeout)
        while isForeign(keys), MonotonicClock.now() < deadline, await sleepUnlessCancelled(.milliseconds(20)) {}
        guard !isForeign(keys) else { return .notStored }
        mailbox.post(.updateSettings { replica, _ in replica.offer(proposal) })
        // An empty proposal ends when everything before it is in force.
        return await settings.submit(SettingsProposal([], source: .file))
    }

    private func isForeign(_ keys: SealingKeys) -> Bool {
        daemonState.snapshot.node.map { !keys.keys.contains(where: $0.keyRing.containsOrHasDropped) } ?? false
    }

    /// Returns why a valid file can't replace the one in force.
    private func problem(with new: Configuration) -> ConfigurationProblem? {
        let (running, path) = (daemonState.snapshot.configuration, file.path ?? "bramble.toml")
        // A node that got its key by pairing needs none in the file.
        if new.cluster.sealingKeys == nil, running.cluster.sealingKeys != nil || !new.cluster.allowsPairing {
            return ConfigurationProblem(
                file: path, path: "cluster.key",
                message: "the cluster key is gone; this node keeps using the old one and stays in its cluster",
                advice: "Put the line that `sudo bramble key show` prints back into [cluster].")
        }
        return SettingsCheck.restartProblem(changing: running, to: new).map {
            ConfigurationProblem(file: path, message: "this node couldn't start with these settings: \($0)")
        }
    }

    private func reject(_ problems: [ConfigurationProblem]) {
        for problem in problems { logger.error("\(problem)") }
        logger.error("the old settings still apply")
        daemonState.recordConfiguration(problems: problems, isRejected: true)
    }

    /// Keeps a copy of the valid file, which the next start uses if the file is invalid by then.
    private func saveLastGood(_ text: String?) {
        guard let text else { return }
        do throws(NodeFilesError) { try files.save(configuration: text) } catch { logger.warning("\(error)") }
    }
}

extension LogThreshold: SettingsSubscriber {
    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.log.level, isUrgent: true) { self.set($0) }]
    }
}
