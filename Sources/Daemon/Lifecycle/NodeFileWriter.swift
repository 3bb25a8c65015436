internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import Wire

/// Writes the node's state files in a `Worker`: peers, keys, lease, pairing, shared records, drain state, events
/// and identity. An SD card may take a second to sync, which is too long for the node thread to wait.
final class NodeFileWriter: Service {
    private let files: NodeFiles
    private let logger: Logger
    private let pending = Mutex(PendingWrites())
    private let wakeUp: EventFD
    private let onRepair: @Sendable (StateRepair) -> Void
    /// A failed write of the settings is retried every few seconds, but logged once.
    private let hasLoggedSettingsFailure = Atomic(false)
    private let isPairingSaved = Atomic(true)

    /// The writes that are queued. A newer value replaces an older one.
    private struct PendingWrites: Sendable {
        var peers: [KnownPeer]?
        var isDraining: Bool?
        var drainedApps: Set<String>?
        var lease: LeaseRecord?
        var keys: KeysWrite?
        var pairing: PairingWrite?
        var sharedState: SharedStateWrite?
        var settings: SharedStateWrite?
        var events: EventsWrite?
        var identityCompletion: (@Sendable (RenewedIdentity) -> Void)?
        var confirmations: [@Sendable (Bool) -> Void] = []
        var isStopping = false
    }

    /// A key ring to write, and the callback for the result.
    private struct KeysWrite: Sendable {
        let ring: KeyRing?
        let completion: @Sendable (Bool) -> Void
    }

    /// A pairing file to write, and the callback for the result.
    private struct PairingWrite: Sendable {
        let file: PairingFile
        let completion: @Sendable (Bool) -> Void
    }

    /// Encoded shared records or settings to write, and the callback for the result.
    private struct SharedStateWrite: Sendable {
        let bytes: [UInt8]
        let completion: @Sendable (Bool) -> Void
    }

    /// A change of the event log's file, and the callback for a failure.
    private struct EventsWrite: Sendable {
        var bytes: [UInt8]
        let replacesFile: Bool
        let onFailure: @Sendable () -> Void
    }

    init(_ files: NodeFiles, logger: Logger, onRepair: @escaping @Sendable (StateRepair) -> Void = { _ in })
        throws(SystemError)
    {
        self.onRepair = onRepair
        self.files = files
        self.logger = logger
        wakeUp = try EventFD()
    }

    /// Queues a write of the known peers, replacing any queued list.
    func save(_ peers: [KnownPeer]) { enqueue { $0.peers = peers } }

    /// Queues a write of whether the node is out of service.
    func save(isDraining: Bool) { enqueue { $0.isDraining = isDraining } }

    /// Queues a write of the apps that are out of service on this node.
    func save(drainedApps: Set<String>) { enqueue { $0.drainedApps = drainedApps } }

    /// Queues a write of the cluster's DHCP lease.
    func save(_ lease: LeaseRecord) { enqueue { $0.lease = lease } }

    /// Queues a write of the cluster keys; nil moves the stored keys to a backup file. `completion` receives whether
    /// that succeeded, and isn't called if a later write replaces this one.
    func save(_ ring: KeyRing?, then completion: @escaping @Sendable (Bool) -> Void) {
        enqueue { $0.keys = KeysWrite(ring: ring, completion: completion) }
    }

    /// Queues a write of the pairing file, after any queued keys. `completion` receives whether it succeeded.
    func save(_ pairing: PairingFile, then completion: @escaping @Sendable (Bool) -> Void) {
        enqueue { $0.pairing = PairingWrite(file: pairing, completion: completion) }
    }

    /// Queues a write of the shared records. `completion` receives whether it succeeded, and isn't called if a later
    /// write replaces this one.
    func save(sharedState bytes: [UInt8], then completion: @escaping @Sendable (Bool) -> Void) {
        enqueue { $0.sharedState = SharedStateWrite(bytes: bytes, completion: completion) }
    }

    /// Writes the cluster's settings, and returns whether that succeeded; false if the daemon stops first.
    func save(settings bytes: [UInt8]) async -> Bool {
        let (results, continuation) = AsyncStream.makeStream(of: Bool.self)
        enqueue { $0.settings = SharedStateWrite(bytes: bytes) { continuation.yield($0) } }
        return await results.cancelOnGracefulShutdown().first { _ in true } ?? false
    }

    /// Queues a change of the event log's file, after any queued one.
    func save(events bytes: [UInt8], replacesFile: Bool, onFailure: @escaping @Sendable () -> Void) {
        enqueue { pending in
            if pending.events == nil || replacesFile {
                pending.events = EventsWrite(bytes: bytes, replacesFile: replacesFile, onFailure: onFailure)
            } else {
                pending.events?.bytes += bytes
            }
        }
    }

    /// Queues the creation of a new node identity, which is passed to `completion`.
    func renewIdentity(then completion: @escaping @Sendable (RenewedIdentity) -> Void) {
        enqueue { $0.identityCompletion = completion }
    }

    /// Reports, after the queued writes, whether the latest peers and pairing file are on the disk.
    func confirmMembership(_ completion: @escaping @Sendable (Bool) -> Void) {
        enqueue { $0.confirmations.append(completion) }
    }

    private func enqueue(_ change: (inout PendingWrites) -> Void) {
        pending.withLock { change(&$0) }
        wakeUp.signal()
    }

    func run() async throws {
        var maintenance = StateMaintenance(files, onRepair: onRepair)
        let worker = try Worker(name: "bramble-files", watching: wakeUp.descriptor) { [self] in
            wakeUp.clear()
            let isStopping = flush()
            maintenance.repairIfDue(isStopping: isStopping)
            if isStopping { return .stop }
            maintenance.refillReserve()
            return .wait(until: maintenance.nextDeadline)
        }
        try? await gracefulShutdown()
        enqueue { $0.isStopping = true }
        await worker.exitedOrAbandoned()
    }

    /// Performs all queued writes. Returns whether the worker should stop.
    func flush() -> Bool {
        let batch = pending.withLock { queued in
            defer { queued = PendingWrites(isStopping: queued.isStopping) }
            return queued
        }
        if let settings = batch.settings { write(settings: settings) }
        let arePeersSaved = batch.peers.map(write) ?? true
        let isDrainStateSaved = batch.isDraining.map(write(isDraining:)) ?? true
        let areAppsSaved = batch.drainedApps.map(write(drainedApps:)) ?? true
        if let lease = batch.lease { write(lease) }
        // The shared records also contain the drain state and must never be written first; see `Node.restoreDraining`.
        if let sharedState = batch.sharedState {
            isDrainStateSaved && areAppsSaved ? write(sharedState) : sharedState.completion(false)
        }
        // Without its keys, the pairing record would name a different cluster than the stored keys do.
        let areKeysSaved = batch.keys.map(write) ?? true
        if let pairing = batch.pairing {
            let isSaved = areKeysSaved && write(pairing.file)
            isPairingSaved.store(isSaved, ordering: .relaxed)
            pairing.completion(isSaved)
        }
        for confirm in batch.confirmations { confirm(arePeersSaved && isPairingSaved.load(ordering: .relaxed)) }
        // After the state, so that writes queued for the old identity can't undo the new one.
        if let completion = batch.identityCompletion { completion(renewIdentity()) }
        if let events = batch.events { write(events) }
        return batch.isStopping
    }

    /// Returns whether the write succeeded.
    private func write(isDraining: Bool) -> Bool {
        do {
            try files.save(isDraining: isDraining)
            return true
        } catch {
            logger.warning("\(error) After a restart, this node will be \(isDraining ? "in" : "out of") service again.")
            // Retry with the next write of the shared records.
            pending.withLock { $0.isDraining = $0.isDraining ?? isDraining }
            return false
        }
    }

    private func write(drainedApps: Set<String>) -> Bool {
        do { try files.save(drainedApps: drainedApps) } catch {
            logger.warning("\(error) After a restart, the apps on this node will be in service as they were before.")
            pending.withLock { $0.drainedApps = $0.drainedApps ?? drainedApps }
            return false
        }
        return true
    }

    private func write(_ peers: [KnownPeer]) -> Bool {
        do {
            try files.save(peers)
            return true
        } catch {
            logger.warning("\(error) After a restart, this node has to look for the other nodes again.")
            pending.withLock { $0.peers = $0.peers ?? peers }
            return false
        }
    }

    /// Returns whether the write succeeded.
    private func write(_ keys: KeysWrite) -> Bool {
        do {
            try files.save(keys.ring)
            keys.completion(true)
            return true
        } catch {
            logger.error("\(error)")
            // Requeue the request to set a former cluster's keys aside, because no caller repeats it.
            if keys.ring == nil { pending.withLock { $0.keys = $0.keys ?? keys } }
            keys.completion(false)
            return false
        }
    }

    private func write(_ pairing: PairingFile) -> Bool {
        do {
            try files.save(pairing)
            return true
        } catch {
            logger.error(
                "\(error) This node keeps trying; until then, a restart would undo the pairing.")
            return false
        }
    }

    private func write(_ sharedState: SharedStateWrite) {
        do {
            try files.save(sharedState: sharedState.bytes)
            sharedState.completion(true)
        } catch {
            logger.error("\(error) Until then this node can't get a new release.")
            sharedState.completion(false)
        }
    }

    private func write(settings: SharedStateWrite) {
        do {
            try files.save(settings: settings.bytes)
            hasLoggedSettingsFailure.store(false, ordering: .relaxed)
            settings.completion(true)
        } catch {
            if !hasLoggedSettingsFailure.exchange(true, ordering: .relaxed) {
                logger.error("\(error) Until then this node can't get new settings.")
            }
            settings.completion(false)
        }
    }

    private func write(_ events: EventsWrite) {
        do {
            try files.save(events: events.bytes, appending: !events.replacesFile)
        } catch {
            logger.info("\(error) After a restart, this node may lack its latest events.")
            events.onFailure()
        }
    }

    private func write(_ lease: LeaseRecord) {
        do {
            try files.save(lease)
        } catch {
            logger.warning("\(error) The DHCP server still knows the cluster's address.")
        }
    }

    private func renewIdentity() -> RenewedIdentity {
        do {
            return try files.renewIdentity()
        } catch {
            // An unsaved ID lasts only for this run, which is still better than two nodes with the same ID.
            logger.error("\(error)")
            var random = SystemRandomNumberGenerator()
            let session = Session(node: NodeID(using: &random), bootCounter: 1, salt: random.next())
            return RenewedIdentity(session: session, pairingSecret: PairingFile(using: &random).secret)
        }
    }
}
