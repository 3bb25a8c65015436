internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Releases
internal import Settings
internal import Wire

/// What the daemon reads and opens before it creates its services. An instance exists only once the configuration is
/// valid and the identity and object store are open.
struct StartupState {
    let configuration: Configuration
    let readResult: Configuration.LoadResult
    let settings: StartupSettings
    let session: Session
    let keys: StartupKeys
    let files: NodeFiles
    let store: ObjectStore
    let repair: StateRepair
    let records: StartupRecords

    /// Reads the configuration, opens the node's files and increments the boot counter.
    ///
    /// Nothing on disk changes if another program has the gossip port or the control socket, because fallback mode
    /// retries this indefinitely.
    init(_ file: ConfigurationFile, threshold: LogThreshold, logger: Logger) throws(StartupError) {
        let readResult = file.read()
        guard var settings = StartupSettings(readResult) else { throw StartupError(readResult) }
        let configuration = settings.resolved.configuration
        for problem in readResult.problems {
            logger.log(level: problem.severity == .warning ? .warning : .error, "\(problem)")
        }
        if readResult.isRejected { logger.error("the old settings still apply") }
        threshold.set(configuration.log.level)
        guard configuration.cluster.sealingKeys != nil || configuration.cluster.allowsPairing else {
            throw StartupError(
                "there is no cluster key in \(file.path ?? "bramble.toml"), and pairing is off, so this node can't "
                    + "talk to other nodes. Make a key with `bramble key new`, and put the same line into [cluster] "
                    + "on every node. Or remove `pairing = false`.",
                retry: .onConfigChange, in: configuration, readResult: readResult)
        }
        self.configuration = configuration
        self.readResult = readResult
        files = NodeFiles(directory: configuration.node.dataDirectory)
        do {
            try Self.checkSocketsAvailable(configuration)
            try PairingReset(files).applyIfRequested()
            repair = StateRepair(files)
            try repair.discardLostFiles()
            if !repair.lost.isEmpty { settings = StartupSettings(readResult) ?? settings }
            self.settings = settings
            settings.saveIfNew(in: files)
            session = try files.startSession(hasCurrentCopies: repair.isComplete)
            keys = try StartupKeys(configuration, files)
            store = try ObjectStore(directory: configuration.node.dataDirectory + "/store", copiesManifests: true)
            records = try StartupRecords(files, store: store)
            store.setCollectsGarbage(records.loss == nil && !settings.store.isDamaged)
            if let text = readResult.text, !readResult.isRejected { try files.save(configuration: text) }
        } catch {
            throw StartupError("\(error)", retry: .afterDelay(.seconds(10)), in: configuration, readResult: readResult)
        }
    }

    /// Checks that the UDP port and the control socket are free, by binding and releasing them.
    private static func checkSocketsAvailable(_ configuration: Configuration) throws(SystemError) {
        _ = try GossipSocket(port: configuration.cluster.port)
        _ = try ControlServer(path: configuration.node.controlSocket)
    }

    /// Records the configuration, the keys and the homes in `DaemonState`.
    func publish(to daemonState: DaemonState, logger: Logger) {
        daemonState.recordConfiguration(problems: readResult.problems, isRejected: readResult.isRejected)
        daemonState.apply(configuration)
        publishKeys(to: daemonState, logger: logger)
        daemonState.homeLinks.apply(settings.store)
    }

    /// Records the configured keys in `DaemonState`, and logs if they are older than the stored key ring.
    private func publishKeys(to daemonState: DaemonState, logger: Logger) {
        let (configuredKeys, warnings) = (configuration.cluster.sealingKeys, keys.warnings)
        daemonState.update {
            $0.configuredKeys = configuredKeys
            $0.keyWarnings = warnings
        }
        for warning in warnings { logger.warning("\(warning)") }
        guard let ring = keys.ring, let configuredKeys else { return }
        switch KeyStatus.fileStatus(of: configuredKeys, in: ring) {
        case "dropped": logger.warning("\(KeyStatus.droppedFileKeyWarning)")
        case "behind":
            logger.notice(
                """
                bramble.toml has an older cluster key than this node uses (\(ring.newest.key.fingerprint)). Replace it \
                with the line that `sudo bramble key show` prints, so that cards made from this file keep working
                """)
        default: break
        }
    }

    /// What the node's state machine starts with.
    var nodeConfiguration: Node.Configuration {
        var node = Node.Configuration(
            name: configuration.node.name, httpPort: configuration.http.port, sealingKeys: keys.sealingKeys,
            floatingAddresses: [], seeds: configuration.cluster.peers)
        node.live = configuration.liveSettings
        node.settings = settings.store
        node.keyRing = keys.ring
        node.pairing = keys.pairing
        node.privatePagesFingerprint = configuration.privatePagesFingerprint
        (node.storedSiteState, node.activeRelease) = (records.bytes, try? store.active)
        node.recordLoss = records.loss
        return node
    }
}
