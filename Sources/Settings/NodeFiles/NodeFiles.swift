internal import DHCP
internal import Glibc
internal import LinuxPlatform
public import Membership
public import NodeCore
public import Wire

/// What a node keeps about itself on its data partition: its ID, its boot counter, the peers it has known, the address that
/// the cluster was given, the cluster's keys, and what it has agreed on by pairing.
///
/// The files are small texts. Each is replaced as a whole (temporary file, fsync, rename), so that a power cut leaves
/// the old one or the new one. On a full disk the identity is written in its place.
public struct NodeFiles: Sendable {
    /// The directory: `[node] data`.
    public let directory: String

    /// The files in this directory.
    public init(directory: String) {
        self.directory = directory
    }

    private var identityPath: String { directory + "/identity" }
    private var peersPath: String { directory + "/peers" }
    private var leasePath: String { directory + "/lease" }
    private var keysPath: String { directory + "/keys" }

    private var pairingPath: String { directory + "/pairing" }
    private var sharedStatePath: String { directory + "/shared" }
    private var configurationPath: String { directory + "/bramble.toml.last" }
    private var drainingPath: String { directory + "/draining" }
    private var drainedAppsPath: String { directory + "/drained-apps" }

    /// Reads the node ID, or makes one at first start; raises the boot counter and has it on the disk before it
    /// returns. No datagram may be sent before that.
    public func startSession() throws(NodeFilesError) -> Session {
        do throws(SystemError) { try Directory.create(directory) } catch { throw .system(error.operation, error.code) }
        let stored = try readIdentity()
        return try saveIdentity(stored?.node ?? randomNodeID(), boot: (stored?.boot ?? 0) + 1)
    }

    /// Replaces the node ID by a new one: another running node has the old one. That was on a copied card, and so was what
    /// the node is known by where it pairs: it is made anew, too, and first, for nothing would make it anew later.
    public func renewIdentity() throws(NodeFilesError) -> RenewedIdentity {
        var random = SystemRandomNumberGenerator()
        let fresh = PairingFile(using: &random)
        if let stored = try? loadPairing() {
            try save(PairingFile(secret: fresh.secret, record: stored.record))
        }
        return RenewedIdentity(session: try saveIdentity(randomNodeID(), boot: 1), pairingSecret: fresh.secret)
    }

    /// The peers that were kept; lines that cannot be read are passed over, for peers can be found again.
    public func loadPeers() -> [KnownPeer] {
        guard let text = try? read(peersPath) else { return [] }
        return text.split(separator: "\n").compactMap { KnownPeer(line: String($0)) }
    }

    /// Keeps these peers.
    public func save(_ peers: [KnownPeer]) throws(NodeFilesError) {
        try write(peers.map { $0.line + "\n" }.joined(), to: peersPath)
    }

    /// Whether the node was out of service when this was kept last.
    public var isDraining: Bool { access(drainingPath, F_OK) == 0 }

    /// Keeps whether the node is out of service: by a file that is there while it is.
    public func save(isDraining: Bool) throws(NodeFilesError) {
        guard isDraining != self.isDraining else { return }
        guard !isDraining else {
            return try write("This node is out of service until you run `bramble resume`.\n", to: drainingPath)
        }
        guard unlink(drainingPath) == 0 || errno == ENOENT else { throw .fromErrno("remove \(drainingPath)") }
        try syncDirectory()
    }

    /// The apps that were out of service on this node when this was kept last.
    public var drainedApps: Set<String> {
        Set(((try? read(drainedAppsPath)) ?? "").split(separator: "\n").map(String.init))
    }

    /// Keeps which apps are out of service on this node.
    public func save(drainedApps: Set<String>) throws(NodeFilesError) {
        guard drainedApps != self.drainedApps else { return }
        try write(drainedApps.sorted().map { $0 + "\n" }.joined(), to: drainedAppsPath)
    }

    /// The text of the configuration with which the node started last, or which it took over since; nil if there is none.
    func loadLastConfiguration() -> String? { try? read(configurationPath) }

    /// Keeps the text of a good configuration, for nobody but the owner to read: it has the cluster's key.
    public func save(configuration text: String) throws(NodeFilesError) {
        guard text != loadLastConfiguration() else { return }
        try write(text, to: configurationPath, mode: 0o600)
    }

    /// The cluster's keys since they were rotated; nil if they never were. Throws for a file that is damaged.
    public func loadKeyRing() throws(NodeFilesError) -> KeyRing? {
        guard let text = try read(keysPath) else { return nil }
        guard let ring = KeyRing(text: text) else { throw .corruptKeys(keysPath) }
        return ring
    }

    /// The keys in force where the configuration names these, or none: those that were rotated; or those of the file; or
    /// the one of the group in which the node has paired. Nil if it has none yet.
    public func effectiveKeys(configured configuredKeys: SealingKeys?) throws(NodeFilesError) -> KeyRing? {
        if let stored = try loadKeyRing() { return stored.applying(file: configuredKeys).ring }
        if let configuredKeys { return KeyRing(configuredKeys) }
        return try loadPairing().map { KeyRing(SealingKeys($0.record.key)) }
    }

    /// Keeps the cluster's keys, for nobody but the owner to read; nil sets those aside that are there, for they are
    /// another cluster's, beside what was set aside before.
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

    /// What the node keeps of pairing; made at first start, and on the disk before this returns. Throws for a file that is
    /// damaged.
    ///
    /// A node that has keys which were rotated is in a cluster: the file, if it is lost, damaged or tells of another one, is
    /// made to fit them.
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

    /// The same if there is one.
    public func loadPairing() throws(NodeFilesError) -> PairingFile? {
        guard let text = try read(pairingPath) else { return nil }
        guard let file = PairingFile(text: text) else { throw .corruptPairing(pairingPath) }
        return file
    }

    /// Keeps this of pairing, for nobody but the owner to read.
    public func save(_ file: PairingFile) throws(NodeFilesError) { try write(file.text, to: pairingPath, mode: 0o600) }

    /// What the node keeps of all that the nodes share; nil if there is none. Whether it is whole, its reader finds out.
    public func loadSharedState() -> [UInt8]? { (try? readBytes(sharedStatePath)).flatMap { $0 } }

    /// Keeps that, for nobody but the owner to read.
    public func save(sharedState bytes: [UInt8]) throws(NodeFilesError) {
        try write(bytes, to: sharedStatePath, mode: 0o600)
    }

    /// What was kept of the cluster's lease; a damaged file is as good as none, for a server can be asked anew.
    public func loadLease() -> LeaseRecord? { (try? read(leasePath)).flatMap { LeaseRecord(text: $0) } }

    /// The address that the cluster had from a DHCP server.
    public func leasedAddress() -> IPAddress? { loadLease()?.lease.map { .v4($0.address) } }

    /// Keeps what is known of the cluster's lease.
    public func save(_ lease: LeaseRecord) throws(NodeFilesError) { try write(lease.text, to: leasePath) }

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

    /// The text of a file; nil if there is none.
    private func read(_ path: String) throws(NodeFilesError) -> String? {
        try readBytes(path).map { String(decoding: $0, as: UTF8.self) }
    }

    private func readBytes(_ path: String) throws(NodeFilesError) -> [UInt8]? {
        let file = open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else {
            if errno == ENOENT { return nil }
            throw .fromErrno("read \(path)")
        }
        defer { close(file) }
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 4096)
        while true {
            let count = Glibc.read(file, &chunk, chunk.count)
            guard count >= 0 else { throw .fromErrno("read \(path)") }
            guard count > 0 else { return bytes }
            bytes += chunk[..<count]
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
        // A part that was written means that there was no room for the rest: the kernel names no reason then.
        let failure = written < 0 ? errno : written < bytes.count ? ENOSPC : fsync(file) != 0 ? errno : 0
        close(file)
        guard failure == 0 else {
            unlink(temporary)
            throw .system("write \(path)", failure)
        }
        guard rename(temporary, path) == 0 else { throw .fromErrno("replace \(path)") }
        try syncDirectory()
    }

    /// Writes over a small file where it is: on a full card there is no other place, and a node that can't count its starts
    /// would serve nothing. It lies in one sector, which a card writes whole or not at all; empty lines fill it up.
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

    private func syncDirectory() throws(NodeFilesError) {
        let folder = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard folder >= 0 else { throw .fromErrno("sync \(directory)") }
        defer { close(folder) }
        guard fsync(folder) == 0 else { throw .fromErrno("sync \(directory)") }
    }
}

/// What a node is that was not alone with its ID.
public struct RenewedIdentity: Sendable {
    /// The first session of the new ID.
    public let session: Session
    /// A new X25519 key: 32 secret bytes.
    public let pairingSecret: [UInt8]

    /// All of it.
    public init(session: Session, pairingSecret: [UInt8]) {
        (self.session, self.pairingSecret) = (session, pairingSecret)
    }
}
