internal import ControlAPI
internal import NodeCore
internal import Settings
internal import Wire

/// Pairing: admitting nodes that share no key with this one.
extension NodeLoop {
    /// Writes the pairing record to disk in the background, and posts the result to the mailbox.
    func store(_ record: PairingRecord) {
        let mailbox = setup.mailbox
        setup.fileWriter.save(PairingFile(secret: setup.pairingSecret, record: record)) {
            mailbox.post(.pairingStored(record, $0))
        }
        conflicts.updateNonces()
    }

    /// Handles the result of writing the pairing record to disk.
    func handlePairingStored(_ record: PairingRecord, _ isStored: Bool, at now: Instant) {
        driver.perform(isStored ? driver.node.pairingStored(record) : driver.node.pairingNotStored(record, at: now))
    }
}
