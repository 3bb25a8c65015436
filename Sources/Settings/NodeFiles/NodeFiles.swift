public import ClusterState
internal import DHCP
internal import Glibc
internal import LinuxPlatform
public import Membership
public import NodeCore
public import Wire

/// A node's persistent state on the data partition: its ID, boot counter, known peers, DHCP lease, cluster keys and
/// pairing state.
///
/// A power cut leaves either the old or the new version of each file. On a full disk the identity file is overwritten
/// in place.
public struct NodeFiles: Sendable {
    /// The data directory (`[node] data`).
    public let directory: String

    /// Creates an accessor for the files in `directory`.
    public init(directory: String) {
        self.directory = directory
    }

    private var identityFile: NodeFile { NodeFile("identity", in: directory) }
    private var peersFile: NodeFile { NodeFile("peers", in: directory) }
    private var leaseFile: NodeFile { NodeFile("lease", in: directory) }
    private var keysFile: NodeFile { NodeFile("keys", in: directory) }
    private var pairingFile: NodeFile { NodeFile("pairing", in: directory) }
    private var sharedStateFile: NodeFile { NodeFile("shared", in: directory) }
    private var settingsFile: NodeFile { NodeFile("settings", in: directory) }
    private var fileBaselineFile: NodeFile { NodeFile("files.last", in: directory) }
    private var sshKeysFile: NodeFile { NodeFile("ssh-keys", in: directory) }
    private var configurationFile: NodeFile { NodeFile("bramble.toml.last", in: directory) }
    private var cardPasswordFile: NodeFile { NodeFile("card-password", in: directory) }
    private var drainingFile: NodeFile { NodeFile("draining", in: directory) }
    private var drainedAppsFile: NodeFile { NodeFile("drained-apps", in: directory) }
    private var eventsFile: NodeFile { NodeFile("events", in: directory) }

    /// Loads the node ID, or creates one on first start, and durably increments the boot counter. No datagram may be
    /// sent before this returns.
    public func startSession() throws(NodeFilesError) -> Session {
        do throws(SystemError) { try Directory.create(directory) } catch { throw .system(error.operation, error.code) }
        let stored = try readIdentity()
        return try saveIdentity(stored?.node ?? randomNodeID(), boot: (stored?.boot ?? 0) + 1)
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
        return RenewedIdentity(session: try saveIdentity(randomNodeID(), boot: 1), pairingSecret: generated.secret)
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
    public var isDraining: Bool { drainingFile.exists }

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
        try configurationFile.write(text, mode: 0o600)
    }

    /// Whether a node has ever started with this directory.
    public var hasIdentity: Bool { identityFile.exists }

    /// Loads the cluster's settings; nil if they were never saved. Throws if they can't be read or are corrupt.
    public func loadSettings() throws -> SettingsStore? {
        try settingsFile.readBytes().map(SettingsStore.init(decoding:))
    }

    /// Saves an encoded `SettingsStore`, owner-only because it contains secrets.
    public func save(settings bytes: [UInt8]) throws(NodeFilesError) { try settingsFile.write(bytes, mode: 0o600) }

    /// Keeps the settings file under a second name, because it can't be loaded and is about to be replaced.
    public func keepDamagedSettings() {
        unlink(settingsFile.path + ".damaged")
        link(settingsFile.path, settingsFile.path + ".damaged")
    }

    /// Loads the record of which certificate and SSH keys the node last read from its files; nil if there is none.
    public func loadFileBaseline() -> String? { try? fileBaselineFile.read() }

    /// Saves that record, owner-only, if it has changed.
    public func save(fileBaseline text: String) throws(NodeFilesError) {
        if text != loadFileBaseline() { try fileBaselineFile.write(text, mode: 0o600) }
    }

    /// Saves the SSH keys that sshd accepts on a card, owner-only, if they have changed. Nil removes the file.
    public func save(sshKeys text: String?) throws(NodeFilesError) {
        guard text != (try? sshKeysFile.read()) else { return }
        if let text { return try sshKeysFile.write(text, mode: 0o600) }
        try sshKeysFile.remove()
    }

    /// Loads the password that was taken from the card; nil if there is none.
    public func loadCardPassword() -> CardPassword? { (try? cardPasswordFile.read()).flatMap(CardPassword.init) }

    /// Saves the password from the card, owner-only. Nil removes the file.
    public func save(cardPassword: CardPassword?) throws(NodeFilesError) {
        guard let cardPassword else { return try cardPasswordFile.remove() }
        try cardPasswordFile.write(cardPassword.text, mode: 0o600)
    }

    /// Loads the key ring saved by key rotation; nil if the keys were never rotated. Throws if the file is corrupt.
    public func loadKeyRing() throws(NodeFilesError) -> KeyRing? {
        guard let text = try keysFile.read() else { return nil }
        guard let ring = KeyRing(text: text) else { throw .corruptKeys(keysFile.path) }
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
        if let ring { return try keysFile.write(ring.text, mode: 0o600) }
        var backupPath = keysFile.path + ".set-aside"
        var number = 1
        while access(backupPath, F_OK) == 0 {
            number += 1
            backupPath = keysFile.path + ".set-aside.\(number)"
        }
        guard rename(keysFile.path, backupPath) == 0 || errno == ENOENT else {
            throw .fromErrno("rename \(keysFile.path)")
        }
        try keysFile.syncDirectory()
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
            guard case .corruptPairing = error, ring?.isRotated == true else { throw error }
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
        guard let file = PairingFile(text: text) else { throw .corruptPairing(pairingFile.path) }
        return file
    }

    /// Saves the pairing state, owner-only.
    public func save(_ file: PairingFile) throws(NodeFilesError) { try pairingFile.write(file.text, mode: 0o600) }

    /// Loads the encoded state that all nodes replicate; nil if there is none. The caller checks its integrity.
    public func loadSharedState() -> [UInt8]? { (try? sharedStateFile.readBytes()).flatMap { $0 } }

    /// Saves the encoded replicated state, owner-only.
    public func save(sharedState bytes: [UInt8]) throws(NodeFilesError) {
        try sharedStateFile.write(bytes, mode: 0o600)
    }

    /// Loads the cluster's DHCP lease. A corrupt file counts as none, because a new lease can be requested.
    public func loadLease() -> LeaseRecord? { (try? leaseFile.read()).flatMap { LeaseRecord(text: $0) } }

    /// Returns the address of the saved DHCP lease.
    public func leasedAddress() -> IPAddress? { loadLease()?.lease.map { .v4($0.address) } }

    /// Saves the cluster's DHCP lease.
    public func save(_ lease: LeaseRecord) throws(NodeFilesError) { try leaseFile.write(lease.text) }

    /// Loads at most `limit` bytes of the event log; empty if there is none.
    public func loadEvents(limit: Int) -> [UInt8] { (try? WholeFile.read(eventsFile.path, limit: limit)) ?? [] }

    /// Replaces the event log, or appends to it. An append isn't synced: the kernel writes it within half a minute.
    public func save(events bytes: [UInt8], appending: Bool) throws(NodeFilesError) {
        try appending ? eventsFile.append(bytes) : eventsFile.write(bytes, mode: 0o600)
    }

    private func randomNodeID() -> NodeID {
        var random = SystemRandomNumberGenerator()
        return NodeID(using: &random)
    }

    private func saveIdentity(_ node: NodeID, boot: UInt64) throws(NodeFilesError) -> Session {
        let text = "node \(node)\nboot \(boot)\n"
        do throws(NodeFilesError) {
            try identityFile.write(text)
        } catch {
            guard case .system(_, ENOSPC) = error, identityFile.exists else { throw error }
            try identityFile.overwrite(with: text)
        }
        return Session(node: node, bootCounter: boot, salt: .random(in: .min ... .max))
    }

    private func readIdentity() throws(NodeFilesError) -> (node: NodeID, boot: UInt64)? {
        guard let text = try identityFile.read() else { return nil }
        var node: NodeID?
        var boot: UInt64?
        for line in text.split(separator: "\n") {
            let fields = line.split(separator: " ")
            guard fields.count == 2 else { continue }
            if fields[0] == "node" { node = NodeID(fields[1]) }
            if fields[0] == "boot" { boot = UInt64(fields[1]) }
        }
        guard let node, let boot, boot < .max else { throw .corruptIdentity(identityFile.path) }
        return (node, boot)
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
