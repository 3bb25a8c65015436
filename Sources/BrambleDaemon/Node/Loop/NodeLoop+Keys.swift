internal import ControlAPI
internal import LinuxPlatform
internal import Logging
internal import Membership
internal import NodeCore
internal import Settings
internal import Wire

/// Cluster key rotation.
extension NodeLoop {
    /// Writes the key ring to disk in the background, and posts the result to the mailbox.
    func store(_ ring: KeyRing) {
        let mailbox = setup.mailbox
        setup.fileWriter.save(ring) { mailbox.post(.keysStored(ring, $0)) }
    }

    /// Handles the result of writing the key ring to disk.
    func handleKeysStored(_ ring: KeyRing, _ isStored: Bool, at now: Instant) {
        driver.perform(isStored ? driver.node.keysStored(ring, at: now) : driver.node.keysNotStored(ring, at: now))
        conflicts.updateNonces()
    }

    /// Applies the keys from a reloaded configuration file.
    func applyConfiguredKeys(_ sealingKeys: SealingKeys, at now: Instant) {
        let (ring, keyStatus) = driver.node.keyRing.applying(file: sealingKeys)
        setup.daemonState.update { daemonState in
            daemonState.configuredKeys = sealingKeys
            daemonState.keyWarnings.removeAll { $0 == StartupKeys.keyRemovedWarning }
        }
        if keyStatus == .foreign {
            logger.warning("\(Self.clusterChangedWarning)")
            setup.daemonState.update { $0.keyWarnings = [Self.clusterChangedWarning] }
            setup.fileWriter.save(nil) { _ in }
        }
        driver.perform(driver.node.setKeyRing(ring, at: now))
        driver.perform(driver.node.pinConfiguredKey())
        conflicts.updateNonces()
    }

    static let clusterChangedWarning =
        "bramble.toml has a cluster key that this node's cluster has never used, as far as this node knows. So this "
        + "node has moved to the cluster with that key. The old keys are still in [node] data, in a file whose name "
        + "begins with keys.set-aside. If you didn't want this, put the old key back and restart bramble."
}
