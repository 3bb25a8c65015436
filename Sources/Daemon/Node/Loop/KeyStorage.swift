internal import Logging
internal import NodeCore
internal import Settings
internal import Wire

/// Stores the node's cluster keys and pairing record, and applies the keys of a reloaded configuration.
final class KeyStorage {
    private let driver: NodeDriver
    private let conflicts: ConflictMonitor
    private let fileWriter: NodeFileWriter
    private let daemonState: DaemonState
    private let mailbox: Mailbox
    private let logger: Logger
    /// This node's X25519 private key; empty if pairing is off.
    private var pairingSecret: [UInt8]

    init(_ setup: NodeSetup, driver: NodeDriver, conflicts: ConflictMonitor) {
        (self.driver, self.conflicts) = (driver, conflicts)
        (fileWriter, daemonState) = (setup.fileWriter, setup.daemonState)
        (mailbox, logger) = (setup.mailbox, setup.logger)
        pairingSecret = setup.pairingSecret
    }

    /// Writes the key ring to disk in the background, and posts the result to the mailbox.
    func store(_ ring: KeyRing) {
        let mailbox = mailbox
        fileWriter.save(ring) { mailbox.post(.keysStored(ring, $0)) }
    }

    /// Handles the result of writing the key ring to disk.
    func handleKeysStored(_ ring: KeyRing, _ isStored: Bool, at now: Instant) {
        driver.perform(isStored ? driver.node.keysStored(ring, at: now) : driver.node.keysNotStored(ring, at: now))
        conflicts.updateNonces()
    }

    /// Applies the keys from a reloaded configuration file to the node's key ring.
    ///
    /// If the ring has been rotated and knows none of these keys, the node has been moved to another cluster: the keys
    /// replace the ring, the stored ring is set aside, and a warning is logged.
    func applyConfiguredKeys(_ sealingKeys: SealingKeys, at now: Instant) {
        let (ring, keyStatus) = driver.node.keyRing.applying(file: sealingKeys)
        daemonState.update { daemonState in
            daemonState.configuredKeys = sealingKeys
            daemonState.keyWarnings.removeAll { $0 == StartupKeys.keyRemovedWarning }
        }
        if keyStatus == .foreign {
            logger.warning("\(StartupKeys.clusterChangedWarning)")
            daemonState.update { $0.keyWarnings = [StartupKeys.clusterChangedWarning] }
            fileWriter.save(nil) { _ in }
        }
        driver.perform(driver.node.setKeyRing(ring, at: now))
        driver.perform(driver.node.pinConfiguredKey())
        conflicts.updateNonces()
    }

    /// Writes the pairing record to disk in the background, and posts the result to the mailbox.
    func store(_ record: PairingRecord) {
        let mailbox = mailbox
        fileWriter.save(PairingFile(secret: pairingSecret, record: record)) {
            mailbox.post(.pairingStored(record, $0))
        }
        conflicts.updateNonces()
    }

    /// Handles the result of writing the pairing record to disk.
    func handlePairingStored(_ record: PairingRecord, _ isStored: Bool, at now: Instant) {
        driver.perform(isStored ? driver.node.pairingStored(record) : driver.node.pairingNotStored(record, at: now))
    }

    /// Switches to the pairing secret of a new identity, unless pairing is off.
    func renewPairingSecret(_ secret: [UInt8]) { if !pairingSecret.isEmpty { pairingSecret = secret } }
}
