internal import NodeCore
internal import Settings
internal import Wire

/// The keys that a node starts with: those that its configuration names, those that it has kept since they were rotated, and
/// the one that it has agreed on by pairing.
struct StartupKeys {
    /// The keys of the file, or where it names none that of the cluster.
    let sealingKeys: SealingKeys
    /// The keys in force, since they were rotated.
    private(set) var ring: KeyRing?
    /// What it needs to pair; nil where nobody is let in.
    private(set) var pairing: PairingSetup?
    /// What people should know.
    private(set) var warnings: [String] = []

    /// Reads what the node keeps, and has on the disk what follows from it.
    init(_ configuration: Configuration, _ files: NodeFiles) throws(NodeFilesError) {
        if let configuredKeys = configuration.cluster.sealingKeys {
            sealingKeys = configuredKeys
            loadKeyRing(files)
            reconcilePairing(configuration, files)
        } else {
            let storedRing: KeyRing?
            do throws(NodeFilesError) {
                storedRing = try files.loadKeyRing()
            } catch {
                storedRing = nil
                warnings.append("\(error)")
            }
            let file = try files.loadOrCreatePairing(matching: storedRing)
            guard let identity = file.identity else { throw .corruptPairing(files.directory + "/pairing") }
            (sealingKeys, ring) = (SealingKeys(file.record.key), storedRing?.isRotated == true ? storedRing : nil)
            pairing = PairingSetup(identity: identity, record: file.record, makeNonce: Self.makeNonce)
            if file.record.isConfigured { handleRemovedKey() }
        }
    }

    /// The keys that the node keeps, if they are in force beside those of the file.
    private mutating func loadKeyRing(_ files: NodeFiles) {
        do throws(NodeFilesError) {
            guard let stored = try files.loadKeyRing() else { return }
            // Keys that are not on the disk are not used.
            ring = stored
            let (merged, keyStatus) = stored.applying(file: sealingKeys)
            if keyStatus == .foreign {
                ring = nil
                warnings.append(NodeLoop.clusterChangedWarning)
            }
            if merged != stored { try files.save(merged.isRotated ? merged : nil) }
            if keyStatus != .foreign { ring = merged }
        } catch {
            warnings.append("\(error)")
        }
    }

    /// What is kept of pairing follows the configuration, so that no former group comes back when it names no key any more.
    private mutating func reconcilePairing(_ configuration: Configuration, _ files: NodeFiles) {
        do throws(NodeFilesError) {
            let record = PairingRecord(configured: ring?.newest.key ?? sealingKeys.newest)
            let stored = configuration.cluster.allowsPairing ? try files.loadOrCreatePairing() : try files.loadPairing()
            guard let stored else { return }
            let file = PairingFile(secret: stored.secret, record: record)
            if file != stored { try files.save(file) }
            guard configuration.cluster.allowsPairing, let identity = file.identity else { return }
            pairing = PairingSetup(identity: identity, key: record.key, makeNonce: Self.makeNonce)
        } catch {
            warnings.append("\(error) Until then this node lets nobody in.")
        }
    }

    /// The file named the key once. Whoever has taken the line away may have done so by mistake.
    private mutating func handleRemovedKey() {
        pairing?.record.state = .closed
        warnings.append(Self.keyRemovedWarning)
    }

    static let keyRemovedWarning =
        "bramble.toml no longer has a cluster key. This node keeps using the old one and stays in its cluster. If the "
        + "line was removed by mistake, put it back: `sudo bramble key show` prints it. If you want this node to look "
        + "for other nodes without a key, stop bramble, remove the files pairing and keys in the [node] data "
        + "directory, and start bramble."

    private static let makeNonce: @Sendable () -> PairingNonce = {
        var random = SystemRandomNumberGenerator()
        return PairingNonce(using: &random)
    }
}
