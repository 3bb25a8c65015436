internal import NodeCore
internal import Settings
internal import Wire

/// The cluster keys that a node starts with: from its configuration, from earlier rotations, or from pairing.
struct StartupKeys {
    /// The configured keys, or the key from the pairing record if none is configured.
    let sealingKeys: SealingKeys
    /// The stored key ring; nil unless the keys have been rotated.
    private(set) var ring: KeyRing?
    /// The pairing setup; nil if this node admits no others.
    private(set) var pairing: PairingSetup?
    /// Warnings for the log and the status.
    private(set) var warnings: [String] = []

    static let clusterChangedWarning =
        "bramble.toml has a cluster key that this node's cluster has never used, as far as this node knows. So this "
        + "node has moved to the cluster with that key. The old keys are still in [node] data, in a file whose name "
        + "begins with keys.set-aside. If you didn't want this, put the old key back and restart bramble."

    /// Loads the stored keys, reconciles them with the configuration and saves the result.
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
            let pairingFile = try files.loadOrCreatePairing(matching: storedRing)
            guard let identity = pairingFile.identity else { throw .lost(files.directory + "/pairing") }
            (sealingKeys, ring) = (
                SealingKeys(pairingFile.record.key), storedRing?.isRotated == true ? storedRing : nil
            )
            pairing = PairingSetup(identity: identity, record: pairingFile.record, makeNonce: Self.makeNonce)
            if pairingFile.record.isConfigured { handleRemovedKey() }
        }
    }

    /// Loads the stored key ring and merges in the configured keys. A ring from another cluster is set aside.
    private mutating func loadKeyRing(_ files: NodeFiles) {
        do throws(NodeFilesError) {
            guard let stored = try files.loadKeyRing() else { return }
            // Use the stored ring until the merged one is safely on disk.
            ring = stored
            let (merged, keyStatus) = stored.applying(file: sealingKeys)
            if keyStatus == .foreign {
                ring = nil
                warnings.append(Self.clusterChangedWarning)
            }
            if merged != stored { try files.save(merged.isRotated ? merged : nil) }
            if keyStatus != .foreign { ring = merged }
        } catch {
            warnings.append("\(error)")
        }
    }

    /// Updates the pairing record to the configured key, so that the node doesn't rejoin a former cluster if the key is
    /// later removed from the configuration.
    private mutating func reconcilePairing(_ configuration: Configuration, _ files: NodeFiles) {
        do throws(NodeFilesError) {
            let record = PairingRecord(configured: ring?.newest.key ?? sealingKeys.newest)
            let stored = configuration.cluster.allowsPairing ? try files.loadOrCreatePairing() : try files.loadPairing()
            guard let stored else { return }
            let pairingFile = PairingFile(secret: stored.secret, record: record)
            if pairingFile != stored { try files.save(pairingFile) }
            guard configuration.cluster.allowsPairing, let identity = pairingFile.identity else { return }
            pairing = PairingSetup(identity: identity, key: record.key, makeNonce: Self.makeNonce)
        } catch {
            warnings.append("\(error) Until then this node lets nobody in.")
        }
    }

    /// Closes pairing and warns, because the key may have been removed from the configuration by mistake.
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
