public import ClusterState
internal import DHCP
internal import Glibc
internal import LinuxPlatform
public import Membership
public import NodeCore
public import Publishing
public import Wire

/// A node's persistent state on the data partition: its ID, boot counter, known peers, DHCP lease, cluster keys and
/// pairing state.
///
/// Each is a `StateFile`, apart from the event log, whose entries have their own checksums.
public struct NodeFiles: Sendable {
    /// The data directory (`[node] data`).
    public let directory: String

    /// Creates an accessor for the files in `directory`.
    public init(directory: String) {
        self.directory = directory
    }

    private var identityFile: StateFile { StateFile(.identity, in: directory) }
    private var peersFile: StateFile { StateFile(.peers, in: directory) }
    private var leaseFile: StateFile { StateFile(.lease, in: directory) }
    private var keysFile: StateFile { StateFile(.keys, in: directory) }
    private var pairingFile: StateFile { StateFile(.pairing, in: directory) }
    private var sharedStateFile: StateFile { StateFile(.shared, in: directory) }
    private var settingsFile: StateFile { StateFile(.settings, in: directory) }
    private var fileBaselineFile: StateFile { StateFile(.fileBaseline, in: directory) }
    private var sshKeysFile: StateFile { StateFile(.sshKeys, in: directory) }
    private var configurationFile: StateFile { StateFile(.configuration, in: directory) }
    private var cardPasswordFile: StateFile { StateFile(.cardPassword, in: directory) }
    private var drainingFile: StateFile { StateFile(.draining, in: directory) }
    private var drainedAppsFile: StateFile { StateFile(.drainedApps, in: directory) }
    private var recoveringFile: StateFile { StateFile(.recovering, in: directory) }
    private var eventsPath: String { directory + "/events" }

    /// Loads the node ID, or creates one on first start, and durably increments the boot counter. No datagram may be
    /// sent before this returns.
    /// - Parameter hasCurrentCopies: Whether a ``StateRepair`` has just brought all copies up to date.
    public func startSession(hasCurrentCopies: Bool = false) throws(NodeFilesError) -> Session {
        do throws(SystemError) { try Directory.create(directory) } catch { throw NodeFilesError(error) }
        let stored = try readIdentity()
        return try save(
            IdentityFile(
                node: stored?.node ?? randomNodeID(), boot: (stored?.boot ?? 0) + 1,
                hasCurrentCopies: hasCurrentCopies || stored?.hasCurrentCopies == true))
    }

    /// Replaces the node ID after another running node was found to have the same one.
    ///
    /// The ID came from a cloned SD card, and so did the pairing secret. The secret is replaced first, because nothing
    /// would trigger that once the ID has changed.
    public func renewIdentity() throws(NodeFilesError) -> RenewedIdentity {
        var random = SystemRandomNumberGenerator()
        let generated = PairingFile(using: &random)
        if let stored = try? loadPairing() {
            try save(PairingFile(secret: generated.secret, record: stored.record))
        }
        let hasCurrentCopies = (try? readIdentity())?.hasCurrentCopies == true
        let identity = IdentityFile(node: randomNodeID(), boot: 1, hasCurrentCopies: hasCurrentCopies)
        return RenewedIdentity(session: try save(identity), pairingSecret: generated.secret)
    }

    /// Loads the known peers. Malformed lines are skipped, because peers can be rediscovered.
    public func loadPeers() -> [KnownPeer] {
        guard let text = try? peersFile.read() else { return [] }
        return text.split(separator: "\n").compactMap { KnownPeer(line: String($0)) }
    }

    /// Saves the known peers.
    public func save(_ peers: [KnownPeer]) throws(NodeFilesError) {
        try peersFile.write(peers.map { $0.line + "\n" }.joined())
    }

    /// The saved drain state: whether the node was out of service.
    public var isDraining: Bool { (try? drainingFile.read() != nil) ?? drainingFile.exists }

    /// Saves the drain state as a marker file that exists while the node is out of service.
    public func save(isDraining: Bool) throws(NodeFilesError) {
        guard isDraining != self.isDraining else { return }
        guard !isDraining else {
            return try drainingFile.write("This node is out of service until you run `bramble resume`.\n")
        }
        try drainingFile.remove()
    }

    /// The saved names of the apps that are drained on this node.
    public var drainedApps: Set<String> {
        Set(((try? drainedAppsFile.read()) ?? "").split(separator: "\n").map(String.init))
    }

    /// Saves the names of the apps that are drained on this node.
    public func save(drainedApps: Set<String>) throws(NodeFilesError) {
        guard drainedApps != self.drainedApps else { return }
        try drainedAppsFile.write(drainedApps.sorted().map { $0 + "\n" }.joined())
    }

    /// Loads the text of the configuration most recently applied at startup or reload; nil if there is none.
    func loadLastConfiguration() -> String? { try? configurationFile.read() }

    /// Saves the text of a valid configuration, owner-only because it contains the cluster key.
    public func save(configuration text: String) throws(NodeFilesError) {
        guard text != loadLastConfiguration() else { return }
        try configurationFile.write(text)
    }

    /// Whether a node has ever started with this directory.
    public var hasIdentity: Bool { identityFile.exists }

    /// Loads the cluster's settings; nil if they were never saved. Throws if they can't be read or are corrupt.
    public func loadSettings() throws -> SettingsStore? {
        try settingsFile.readBytes().map(SettingsStore.init(decoding:))
    }

    /// Saves an encoded `SettingsStore`, owner-only because it contains secrets.
    public func save(settings bytes: [UInt8]) throws(NodeFilesError) { try settingsFile.write(bytes) }

    /// Loads the record of which certificate and SSH keys the node last read from its files; nil if there is none.
    public func loadFileBaseline() -> String? { try? fileBaselineFile.read() }

    /// Saves that record, owner-only, if it has changed.
    public func save(fileBaseline text: String) throws(NodeFilesError) {
        if text != loadFileBaseline() { try fileBaselineFile.write(text) }
    }

    /// Saves the SSH keys that sshd accepts on a card, owner-only, if they have changed. Nil removes the file.
    public func save(sshKeys text: String?) throws(NodeFilesError) {
        guard text != (try? sshKeysFile.read()) else { return }
        if let text { return try sshKeysFile.write(text) }
        try sshKeysFile.remove()
    }

    /// Loads the password that was taken from the card; nil if there is none.
    public func loadCardPassword() -> CardPassword? { (try? cardPasswordFile.read()).flatMap(CardPassword.init) }

    /// Saves the password from the card, owner-only. Nil removes the file.
    public func save(cardPassword: CardPassword?) throws(NodeFilesError) {
        guard let cardPassword else { return try cardPasswordFile.remove() }
        try cardPasswordFile.write(cardPassword.text)
    }

    /// Loads the key ring saved by key rotation; nil if the keys were never rotated. Throws if the file is corrupt.
    public func loadKeyRing() throws(NodeFilesError) -> KeyRing? {
        guard let text = try keysFile.read() else { return nil }
        guard let ring = KeyRing(text: text) else { throw .lost(keysFile.path) }
        return ring
    }

    /// Returns the keys in effect: the rotated keys, else the configured keys, else the key from pairing. Nil if the
    /// node has no key yet.
    public func effectiveKeys(configured configuredKeys: SealingKeys?) throws(NodeFilesError) -> KeyRing? {
        if let stored = try loadKeyRing() { return stored.applying(file: configuredKeys).ring }
        if let configuredKeys { return KeyRing(configuredKeys) }
        return try loadPairing().map { KeyRing(SealingKeys($0.record.key)) }
    }

    /// Saves the key ring, owner-only. Nil retires the saved keys, which belong to another cluster: their file is
    /// renamed to an unused `.set-aside` name.
    public func save(_ ring: KeyRing?) throws(NodeFilesError) {
        if let ring { return try keysFile.write(ring.text) }
        var backupPath = keysFile.path + ".set-aside"
        var number = 1
        while access(backupPath, F_OK) == 0 {
            number += 1
            backupPath = keysFile.path + ".set-aside.\(number)"
        }
        try keysFile.remove(keepingAs: backupPath)
    }

    /// Loads the pairing state, or durably creates it on first start. Throws if the file is corrupt.
    ///
    /// A node with a rotated `ring` is already in a cluster, so a pairing file that is missing, corrupt or from another
    /// cluster is rewritten to match the ring.
    public func loadOrCreatePairing(matching ring: KeyRing? = nil) throws(NodeFilesError) -> PairingFile {
        let stored: PairingFile?
        do throws(NodeFilesError) {
            stored = try loadPairing()
        } catch {
            guard case .lost = error, ring?.isRotated == true else { throw error }
            stored = nil
        }
        var random = SystemRandomNumberGenerator()
        var file = stored ?? PairingFile(using: &random)
        if let ring, ring.isRotated, !ring.entries.contains(where: { $0.key == file.record.key }) {
            file = PairingFile(secret: file.secret, record: PairingRecord(complete: ring.newest.key))
        }
        if file != stored { try save(file) }
        return file
    }

    /// Loads the pairing state; nil if there is none. Throws if the file is corrupt.
    public func loadPairing() throws(NodeFilesError) -> PairingFile? {
        guard let text = try pairingFile.read() else { return nil }
        guard let file = PairingFile(text: text) else { throw .lost(pairingFile.path) }
        return file
    }

    /// Saves the pairing state, owner-only.
    public func save(_ file: PairingFile) throws(NodeFilesError) { try pairingFile.write(file.text) }

    /// Loads the encoded state that all nodes replicate; nil if there is none. Throws if it is lost.
    public func loadSharedState() throws(NodeFilesError) -> [UInt8]? { try sharedStateFile.readBytes() }

    /// Loads what the node knew when it lost that state; nil unless it still waits for it.
    public func loadRecordLoss() throws(NodeFilesError) -> RecordLoss? {
        try recoveringFile.read().map(RecordLoss.init)
    }

    /// Saves the loss of the replicated state. Nil ends it.
    public func save(recordLoss: RecordLoss?) throws(NodeFilesError) {
        guard let recordLoss else { return try recoveringFile.remove() }
        try recoveringFile.write(recordLoss.text)
    }

    /// Saves the encoded replicated state, owner-only.
    public func save(sharedState bytes: [UInt8]) throws(NodeFilesError) {
        try sharedStateFile.write(bytes)
    }

    /// Loads the cluster's DHCP lease. A corrupt file counts as none, because a new lease can be requested.
    public func loadLease() -> LeaseRecord? { (try? leaseFile.read()).flatMap { LeaseRecord(text: $0) } }

    /// Returns the address of the saved DHCP lease.
    public func leasedAddress() -> IPAddress? { loadLease()?.lease.map { .v4($0.address) } }

    /// Saves the cluster's DHCP lease.
    public func save(_ lease: LeaseRecord) throws(NodeFilesError) { try leaseFile.write(lease.text) }

    /// Loads at most `limit` bytes of the event log; empty if there is none.
    public func loadEvents(limit: Int) -> [UInt8] { (try? WholeFile.read(eventsPath, limit: limit)) ?? [] }

    /// Replaces the event log, or appends to it. An append isn't synced: the kernel writes it within half a minute.
    public func save(events bytes: [UInt8], appending: Bool) throws(NodeFilesError) {
        guard appending else {
            do throws(SystemError) { return try AtomicFile.write(bytes, to: eventsPath) } catch {
                throw NodeFilesError(error)
            }
        }
        let file = open(eventsPath, O_WRONLY | O_APPEND | O_CLOEXEC)
        guard file >= 0 else { throw .fromErrno("write \(eventsPath)") }
        defer { close(file) }
        let written = write(file, bytes, bytes.count)
        let code = written < 0 ? errno : ENOSPC
        guard written == bytes.count else { throw .system("write \(eventsPath)", code) }
    }

    private func randomNodeID() -> NodeID {
        var random = SystemRandomNumberGenerator()
        return NodeID(using: &random)
    }

    private func save(_ identity: IdentityFile) throws(NodeFilesError) -> Session {
        let text = identity.text
        do throws(NodeFilesError) {
            try identityFile.write(text)
        } catch {
            guard case .system(_, ENOSPC) = error else { throw error }
            try identityFile.overwrite(with: text)
        }
        return Session(node: identity.node, bootCounter: identity.boot, salt: .random(in: .min ... .max))
    }

    private func readIdentity() throws(NodeFilesError) -> IdentityFile? {
        try identityFile.read().flatMap(IdentityFile.init)
    }
}

/// The new identity of a node that had a duplicate node ID.
public struct RenewedIdentity: Sendable {
    /// The first session under the new ID.
    public let session: Session
    /// The new X25519 private key (32 bytes).
    public let pairingSecret: [UInt8]

    /// Creates an identity from its parts.
    public init(session: Session, pairingSecret: [UInt8]) {
        (self.session, self.pairingSecret) = (session, pairingSecret)
    }
}
