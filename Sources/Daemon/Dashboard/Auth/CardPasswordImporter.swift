internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Settings

/// Gives the cluster the admin password that `take-password` or `take-imager` has taken from the card at boot.
///
/// A node that pairs with others discards its records. So the file stays until pairing has ended, and the password is
/// written again if it has been lost.
struct CardPasswordImporter: Sendable {
    private let card: CardPassword?
    private let files: NodeFiles
    private let writer: RecordWriter
    private let logger: Logger

    private static let pollInterval = Duration.seconds(1)

    /// Reads the file, if there is one.
    init(files: NodeFiles, writer: RecordWriter, logger: Logger) {
        (self.files, self.writer, self.logger) = (files, writer, logger)
        card = files.loadCardPassword().flatMap {
            AccessRequest.isValidHash($0.hash) || CryptHash.isSupported($0.hash) ? $0 : nil
        }
        if card != nil { writer.daemonState.update { $0.hasCardPassword = true } }
    }

    /// Returns when the password is stored or can't be used, or the task is cancelled.
    func run() async {
        guard var card else { return }
        while await sleepUnlessCancelled(Self.pollInterval) {
            guard let node = writer.daemonState.snapshot.node,
                !DaemonAccessBackend.isStarting(node, at: MonotonicClock.now())
            else { continue }
            if card.replacesPassword {
                // The card may have been in a PC for a moment, or for years.
                await writer.waitForPeers()
                guard !Task.isCancelled else { return }
                await replacePassword(with: &card)
            } else if !node.records.hasEverHadPassword(.admin) {
                if !node.hasUnsyncedPeers { await fill(card.hash) }
            } else if node.pairing?.state != .open {
                guard await waitUntilStored() else { return }
                return finish(card, node)
            }
        }
    }

    /// The file is the only durable copy until a node has stored the records. Returns false on cancellation.
    private func waitUntilStored() async -> Bool {
        while await writer.mailbox.confirmStorage().stored.isEmpty {
            guard await sleepUnlessCancelled(Self.pollInterval) else { return false }
        }
        return true
    }

    /// Saves the stamped change before applying it, so that a restart neither loses it nor undoes a later change.
    private func replacePassword(with card: inout CardPassword) async {
        if card.reset == nil, let replica = await writer.mailbox.updateSite({ site, _ in (site.replica, []) }) {
            var random = SystemRandomNumberGenerator()
            card.reset = PasswordReset(DashboardPassword(hash: card.hash, using: &random), after: replica)
        }
        guard let reset = card.reset else { return }
        save(card)
        guard await writer.update({ reset.apply(to: &$0) }, until: reset.isSettled) else { return }
        if writer.records.password(.admin)?.hash == card.hash { reportChange() }
        guard await waitUntilStored() else { return }
        (card.replacesPassword, card.reset) = (false, nil)
        save(card)
    }

    private func fill(_ hash: String) async {
        var random = SystemRandomNumberGenerator()
        let password = DashboardPassword(hash: hash, using: &random)
        let isStored = await writer.update(
            { _ = $0.setPassword(password, for: .admin, source: .newCard) }, until: { $0.password(.admin) == password })
        if isStored { reportChange() }
    }

    private func reportChange() {
        logger.notice("the admin password is now the one from the card")
        writer.daemonState.events.record(.signIn, "The admin password was set from a file on a card.")
    }

    private func finish(_ card: CardPassword, _ node: NodeSnapshot) {
        if node.records.isAdminPasswordChosen, node.records.password(.admin)?.hash != card.hash {
            logger.notice(
                "the cluster keeps the admin password that it has. To replace it, put admin-password.txt on this card")
        }
        save(nil)
        writer.daemonState.update { $0.hasCardPassword = false }
    }

    private func save(_ card: CardPassword?) {
        do throws(NodeFilesError) {
            try files.save(cardPassword: card)
        } catch {
            logger.warning("the password from the card may be set again at the next start: \(error)")
        }
    }
}
