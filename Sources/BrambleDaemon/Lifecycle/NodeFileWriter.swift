internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import Wire

/// Writes the node's own files on a thread of its own: peers, keys, lease, pairing, what all nodes
/// share, whether the node is out of service, and a new identity. A card may take a second to sync, and the node thread has none
/// to give.
final class NodeFileWriter: ThreadService {
    private let files: NodeFiles
    private let logger: Logger
    private let pending = Mutex(PendingWrites())
    private let wakeUp: EventFD

    /// What waits to be kept. Newer things replace older ones.
    private struct PendingWrites: Sendable {
        var peers: [KnownPeer]?
        var isDraining: Bool?
        var drainedApps: Set<String>?
        var lease: LeaseRecord?
        var keys: KeysWrite?
        var pairing: PairingWrite?
        var site: SiteWrite?
        var identityCompletion: (@Sendable (RenewedIdentity) -> Void)?
        var isStopping = false
    }

    /// Keys to be kept, and whom to tell whether they are.
    private struct KeysWrite: Sendable {
        let ring: KeyRing?
        let completion: @Sendable (Bool) -> Void
    }

    /// The same of pairing.
    private struct PairingWrite: Sendable {
        let file: PairingFile
        let completion: @Sendable (Bool) -> Void
    }

    /// The same of what all nodes share.
    private struct SiteWrite: Sendable {
        let bytes: [UInt8]
        let completion: @Sendable (Bool) -> Void
    }

    init(_ files: NodeFiles, logger: Logger) throws(SystemError) {
        self.files = files
        self.logger = logger
        wakeUp = try EventFD()
    }

    /// Has these peers kept, soon. What waited to be kept before is forgotten: a newer list replaces it.
    func save(_ peers: [KnownPeer]) { enqueue { $0.peers = peers } }

    /// Has it kept, soon, whether the node is out of service.
    func save(isDraining: Bool) { enqueue { $0.isDraining = isDraining } }

    /// Has it kept, soon, which apps are out of service on this node.
    func save(drainedApps: Set<String>) { enqueue { $0.drainedApps = drainedApps } }

    /// Has this record of the cluster's lease kept, soon.
    func save(_ lease: LeaseRecord) { enqueue { $0.lease = lease } }

    /// Has the cluster's keys kept, soon, or with nil set aside; then says whether they are. Of those that waited nothing
    /// is said.
    func save(_ ring: KeyRing?, then completion: @escaping @Sendable (Bool) -> Void) {
        enqueue { $0.keys = KeysWrite(ring: ring, completion: completion) }
    }

    /// Has this of pairing kept, soon, and after the keys that wait; then says whether it is.
    func save(_ pairing: PairingFile, then completion: @escaping @Sendable (Bool) -> Void) {
        enqueue { $0.pairing = PairingWrite(file: pairing, completion: completion) }
    }

    /// Has this kept, soon, of what all nodes share; then says whether it is. Of what waited nothing is said.
    func save(site bytes: [UInt8], then completion: @escaping @Sendable (Bool) -> Void) {
        enqueue { $0.site = SiteWrite(bytes: bytes, completion: completion) }
    }

    /// Has the node's identity replaced by a new one, and hands it over.
    func renewIdentity(then completion: @escaping @Sendable (RenewedIdentity) -> Void) {
        enqueue { $0.identityCompletion = completion }
    }

    private func enqueue(_ change: (inout PendingWrites) -> Void) {
        pending.withLock { change(&$0) }
        wakeUp.signal()
    }

    let threadName = "bramble-files"

    func run() async throws { try await runThread(stopTimeout: .seconds(3)) }

    func requestStop() { enqueue { $0.isStopping = true } }

    func threadMain() {
        guard let poller = try? Poller(), (try? poller.add(wakeUp.descriptor, token: .init(0))) != nil else { return }
        while true {
            _ = try? poller.wait(until: nil)
            wakeUp.clear()
            if flush() { return }
        }
    }

    /// Writes all that waits. Whether it was the last.
    func flush() -> Bool {
        let batch = pending.withLock { queued in
            defer { queued = PendingWrites(isStopping: queued.isStopping) }
            return queued
        }
        if let peers = batch.peers { write(peers) }
        let isDrainStateSaved = batch.isDraining.map(write(isDraining:)) ?? true
        if let apps = batch.drainedApps { write(drainedApps: apps) }
        if let lease = batch.lease { write(lease) }
        // The shared records say the same of the node's service, and never before this: see `Node.restoreDraining`.
        if let site = batch.site { isDrainStateSaved ? write(site) : site.completion(false) }
        // A record of pairing without the keys that go with it would name another cluster than they do.
        let areKeysSaved = batch.keys.map(write) ?? true
        if let pairing = batch.pairing { areKeysSaved ? write(pairing) : pairing.completion(false) }
        // The last of all: what was kept for the old one does not undo it.
        if let completion = batch.identityCompletion { completion(renewIdentity()) }
        return batch.isStopping
    }

    private func write(isDraining: Bool) -> Bool {
        do {
            try files.save(isDraining: isDraining)
            return true
        } catch {
            logger.warning("\(error) After a restart, this node will be \(isDraining ? "in" : "out of") service again.")
            // It is tried again with the next that is to be kept of the site.
            pending.withLock { $0.isDraining = $0.isDraining ?? isDraining }
            return false
        }
    }

    private func write(drainedApps: Set<String>) {
        do { try files.save(drainedApps: drainedApps) } catch {
            logger.warning("\(error) After a restart, the apps on this node will be in service as they were before.")
        }
    }

    private func write(_ peers: [KnownPeer]) {
        do {
            try files.save(peers)
        } catch {
            logger.warning("\(error) After a restart, this node has to look for the other nodes again.")
        }
    }

    private func write(_ keys: KeysWrite) -> Bool {
        do {
            try files.save(keys.ring)
            keys.completion(true)
            return true
        } catch {
            logger.error("\(error)")
            // Nobody asks again that those of a former cluster be set aside.
            if keys.ring == nil { pending.withLock { $0.keys = $0.keys ?? keys } }
            keys.completion(false)
            return false
        }
    }

    private func write(_ pairing: PairingWrite) {
        do {
            try files.save(pairing.file)
            pairing.completion(true)
        } catch {
            logger.error(
                "\(error) This node keeps trying; until then, a restart would undo the pairing.")
            pairing.completion(false)
        }
    }

    private func write(_ site: SiteWrite) {
        do {
            try files.save(sharedState: site.bytes)
            site.completion(true)
        } catch {
            logger.error("\(error) Until then this node can't get a new release.")
            site.completion(false)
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
            // Without a file for it the new ID lasts for this run only, which is better than two nodes with one.
            logger.error("\(error)")
            var random = SystemRandomNumberGenerator()
            let session = Session(node: NodeID(using: &random), bootCounter: 1, salt: random.next())
            return RenewedIdentity(session: session, pairingSecret: PairingFile(using: &random).secret)
        }
    }
}
