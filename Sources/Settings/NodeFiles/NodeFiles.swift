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
/// Each file is small and is replaced atomically (temporary file, fsync, rename), so a power cut leaves either the old
/// or the new version. On a full disk the identity file is overwritten in place.
public struct NodeFiles: Sendable {
    /// The data directory (`[node] data`).
    public let directory: String

    /// Creates an accessor for the files in `directory`.
    public init(directory: String) {
        self.directory = directory
    }

    private var identityPath: String { directory + "/identity" }
    private var peersPath: String { directory + "/peers" }
    private var leasePath: String { directory + "/lease" }
    private var keysPath: String { directory + "/keys" }

    private var pairingPath: String { directory + "/pairing" }
    private var sharedStatePath: String { directory + "/shared" }
    private var settingsPath: String { directory + "/settings" }
    private var fileBaselinePath: String { directory + "/files.last" }
    private var sshKeysPath: String { directory + "/ssh-keys" }
    private var configurationPath: String { directory + "/bramble.toml.last" }
    private var cardPasswordPath: String { directory + "/card-password" }
    private var drainingPath: String { directory + "/draining" }
    private var drainedAppsPath: String { directory + "/drained-apps" }
    private var eventsPath: String { directory + "/events" }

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
        guard let text = try? read(peersPath) else { return [] }
        return text.split(separator: "\n").compactMap { KnownPeer(line: String($0)) }
    }

    /// Saves the known peers.
    public func save(_ peers: [KnownPeer]) throws(NodeFilesError) {
        try write(peers.map { $0.line + "\n" }.joined(), to: peersPath)
    }

    /// The saved drain state: whether the node was out of service.
    public var isDraining: Bool { access(drainingPath, F_OK) == 0 }

    /// Saves the drain state as a marker file that exists while the node is out of service.
    public func save(isDraining: Bool) throws(NodeFilesError) {
        guard isDraining != self.isDraining else { return }
        guard !isDraining else {
            return try write("This node is out of service until you run `bramble resume`.\n", to: drainingPath)
        }
        try remove(drainingPath)
    }

    /// The saved names of the apps that are drained on this node.
    public var drainedApps: Set<String> {
        Set(((try? read(drainedAppsPath)) ?? "").split(separator: "\n").map(String.init))
    }

    /// Saves the names of the apps that are drained on this node.
    public func save(drainedApps: Set<String>) throws(NodeFilesError) {
        guard drainedApps != self.drainedApps else { return }
        try write(drainedApps.sorted().map { $0 + "\n" }.joined(), to: drainedAppsPath)
    }

    /// Loads the text of the configuration most recently applied at startup or reload; nil if there is none.
    func loadLastConfiguration() -> String? { try? read(configurationPath) }

    /// Saves the text of a valid configuration, owner-only because it contains the cluster key.
    public func save(configuration text: String) throws(NodeFilesError) {
        guard text != loadLastConfiguration() else { return }
        try write(text, to: configurationPath, mode: 0o600)
    }

    /// Whether a node has ever started with this directory.
    public var hasIdentity: Bool { access(identityPath, F_OK) == 0 }

    /// Loads the cluster's settings; nil if they were never saved. Throws if they can't be read or are corrupt.
    public func loadSettings() throws -> SettingsStore? {
        try readBytes(settingsPath).map(SettingsStore.init(decoding:))
    }

    /// Saves an encoded `SettingsStore`, owner-only because it contains secrets.
    public func save(settings bytes: [UInt8]) throws(NodeFilesError) { try write(bytes, to: settingsPath, mode: 0o600) }

    /// Keeps the settings file under a second name, because it can't be loaded and is about to be replaced.
    public func keepDamagedSettings() {
        unlink(settingsPath + ".damaged")
        link(settingsPath, settingsPath + ".damaged")
    }

    /// Loads the record of which certificate and SSH keys the node last read from its files; nil if there is none.
    public func loadFileBaseline() -> String? { try? read(fileBaselinePath) }

    /// Saves that record, owner-only, if it has changed.
    public func save(fileBaseline text: String) throws(NodeFilesError) {
        if text != loadFileBaseline() { try write(text, to: fileBaselinePath, mode: 0o600) }
    }

    /// Saves the SSH keys that sshd accepts on a card, owner-only, if they have changed. Nil removes the file.
    public func save(sshKeys text: String?) throws(NodeFilesError) {
        guard text != (try? read(sshKeysPath)) else { return }
        if let text { return try write(text, to: sshKeysPath, mode: 0o600) }
        try remove(sshKeysPath)
    }

    /// Loads the password that was taken from the card; nil if there is none.
    public func loadCardPassword() -> CardPassword? { (try? read(cardPasswordPath)).flatMap(CardPassword.init) }

    /// Saves the password from the card, owner-only. Nil removes the file.
    public func save(cardPassword: CardPassword?) throws(NodeFilesError) {
        guard let cardPassword else { return try remove(cardPasswordPath) }
        try write(cardPassword.text, to: cardPasswordPath, mode: 0o600)
    }

    /// Loads the key ring saved by key rotation; nil if the keys were never rotated. Throws if the file is corrupt.
    public func loadKeyRing() throws(NodeFilesError) -> KeyRing? {
        guard let text = try read(keysPath) else { return nil }
        guard let ring = KeyRing(text: text) else { throw .corruptKeys(keysPath) }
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
        if let ring { return try write(ring.text, to: keysPath, mode: 0o600) }
        var backupPath = keysPath + ".set-aside"
        var number = 1
        while access(backupPath, F_OK) == 0 {
            number += 1
            backupPath = keysPath + ".set-aside.\(number)"
        }
        guard rename(keysPath, backupPath) == 0 || errno == ENOENT else { throw .fromErrno("rename \(keysPath)") }
        try syncDirectory()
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
        guard let text = try read(pairingPath) else { return nil }
        guard let file = PairingFile(text: text) else { throw .corruptPairing(pairingPath) }
        return file
    }

    /// Saves the pairing state, owner-only.
    public func save(_ file: PairingFile) throws(NodeFilesError) { try write(file.text, to: pairingPath, mode: 0o600) }

    /// Loads the encoded state that all nodes replicate; nil if there is none. The caller checks its integrity.
    public func loadSharedState() -> [UInt8]? { (try? readBytes(sharedStatePath)).flatMap { $0 } }

    /// Saves the encoded replicated state, owner-only.
    public func save(sharedState bytes: [UInt8]) throws(NodeFilesError) {
        try write(bytes, to: sharedStatePath, mode: 0o600)
    }

    /// Loads the cluster's DHCP lease. A corrupt file counts as none, because a new lease can be requested.
    public func loadLease() -> LeaseRecord? { (try? read(leasePath)).flatMap { LeaseRecord(text: $0) } }

    /// Returns the address of the saved DHCP lease.
    public func leasedAddress() -> IPAddress? { loadLease()?.lease.map { .v4($0.address) } }

    /// Saves the cluster's DHCP lease.
    public func save(_ lease: LeaseRecord) throws(NodeFilesError) { try write(lease.text, to: leasePath) }

    /// Loads at most `limit` bytes of the event log; empty if there is none.
    public func loadEvents(limit: Int) -> [UInt8] { (try? WholeFile.read(eventsPath, limit: limit)) ?? [] }

    /// Replaces the event log, or appends to it. An append isn't synced: the kernel writes it within half a minute.
    public func save(events bytes: [UInt8], appending: Bool) throws(NodeFilesError) {
        guard appending else { return try write(bytes, to: eventsPath, mode: 0o600) }
        let file = open(eventsPath, O_WRONLY | O_APPEND | O_CLOEXEC)
        guard file >= 0 else { throw .fromErrno("write \(eventsPath)") }
        defer { close(file) }
        let written = Glibc.write(file, bytes, bytes.count)
        let code = written < 0 ? errno : ENOSPC
        guard written == bytes.count else { throw .system("write \(eventsPath)", code) }
    }

    private func randomNodeID() -> NodeID {
        var random = SystemRandomNumberGenerator()
        return NodeID(using: &random)
    }

    private func saveIdentity(_ node: NodeID, boot: UInt64) throws(NodeFilesError) -> Session {
        let text = "node \(node)\nboot \(boot)\n"
        do throws(NodeFilesError) {
            try write(text, to: identityPath)
        } catch {
            guard case .system(_, ENOSPC) = error, access(identityPath, F_OK) == 0 else { throw error }
            try overwrite(identityPath, with: text)
        }
        return Session(node: node, bootCounter: boot, salt: .random(in: .min ... .max))
    }

    private func readIdentity() throws(NodeFilesError) -> (node: NodeID, boot: UInt64)? {
        guard let text = try read(identityPath) else { return nil }
        var node: NodeID?
        var boot: UInt64?
        for line in text.split(separator: "\n") {
            let fields = line.split(separator: " ")
            guard fields.count == 2 else { continue }
            if fields[0] == "node" { node = NodeID(fields[1]) }
            if fields[0] == "boot" { boot = UInt64(fields[1]) }
        }
        guard let node, let boot, boot < .max else { throw .corruptIdentity(identityPath) }
        return (node, boot)
    }

    /// Reads a file as text; nil if it doesn't exist.
    private func read(_ path: String) throws(NodeFilesError) -> String? {
        try readBytes(path).map { String(decoding: $0, as: UTF8.self) }
    }

    private func readBytes(_ path: String) throws(NodeFilesError) -> [UInt8]? {
        do throws(SystemError) {
            return try WholeFile.read(path, limit: .max)
        } catch {
            if error.code == ENOENT { return nil }
            throw .system(error.operation, error.code)
        }
    }

    private func write(_ text: String, to path: String, mode: mode_t = 0o640) throws(NodeFilesError) {
        try write(Array(text.utf8), to: path, mode: mode)
    }

    private func write(_ bytes: [UInt8], to path: String, mode: mode_t) throws(NodeFilesError) {
        let temporary = path + ".new"
        let file = open(temporary, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode)
        guard file >= 0 else { throw .fromErrno("write \(temporary)") }
        let written = Glibc.write(file, bytes, bytes.count)
        // A short write sets no errno; it means that the disk is full.
        let failure = written < 0 ? errno : written < bytes.count ? ENOSPC : fsync(file) != 0 ? errno : 0
        close(file)
        guard failure == 0 else {
            unlink(temporary)
            throw .system("write \(path)", failure)
        }
        guard rename(temporary, path) == 0 else { throw .fromErrno("replace \(path)") }
        try syncDirectory()
    }

    /// Overwrites a small file in place, padded with newlines to its old length.
    ///
    /// A full disk has no space for a temporary file, and a node that can't increment its boot counter can't serve. The
    /// file fits in one sector, which an SD card writes atomically.
    private func overwrite(_ path: String, with text: String) throws(NodeFilesError) {
        let file = open(path, O_WRONLY | O_CLOEXEC)
        guard file >= 0 else { throw .fromErrno("write \(path)") }
        defer { close(file) }
        let length = max(Int(lseek(file, 0, Int32(SEEK_END))), text.utf8.count)
        let bytes = Array(text.utf8) + [UInt8](repeating: UInt8(ascii: "\n"), count: length - text.utf8.count)
        let written = pwrite(file, bytes, length, 0)
        if (0..<length).contains(written) { throw .system("write \(path)", ENOSPC) }
        guard written == length, fsync(file) == 0 else { throw .fromErrno("write \(path)") }
    }

    private func remove(_ path: String) throws(NodeFilesError) {
        guard unlink(path) == 0 || errno == ENOENT else { throw .fromErrno("remove \(path)") }
        try syncDirectory()
    }

    private func syncDirectory() throws(NodeFilesError) {
        let folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { throw .fromErrno("sync \(directory)") }
        defer { close(folder) }
        guard fsync(folder) == 0 else { throw .fromErrno("sync \(directory)") }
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
