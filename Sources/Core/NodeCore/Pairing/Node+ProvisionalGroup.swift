internal import ClusterState
internal import Membership
internal import Publishing
internal import Wire

/// Decides whether nodes that have paired next to another cluster still request admission: see ``Pairing``.
extension Node {
    /// Confirms the group if it is in use, and otherwise tells it whether there is a cluster to ask.
    mutating func reviewProvisionalGroup(at now: Instant, into actions: inout [Action]) {
        guard pairing?.record.isProvisional == true || pairing?.mayBecomeProvisional == true else { return }
        // Credentials count at once. The other checks are too expensive for every event.
        let hasCredentials = records.isAdminPasswordChosen || records.isRestored || keys.ring.isRotated
        guard hasCredentials || pairing?.reviewAt ?? now <= now else { return }
        pairing?.reviewAt = now.advanced(by: .milliseconds(250))
        let (isUsed, isHeard) = (hasCredentials || isInUse(at: now), otherClusterAddress(at: now) != nil)
        let pairingActions = isUsed ? pairing?.confirm() : pairing?.setHearsOtherCluster(isHeard)
        perform(pairingActions ?? [], at: now, into: &actions)
    }

    /// Whether an operator has published or changed something. What came on the cards may be meant for either cluster,
    /// so it counts only after the longest pairing window.
    private func isInUse(at now: Instant) -> Bool {
        let report = site.report
        // The release of a card's site folder has no origin.
        if report.allReleases.contains(where: { !$0.origin.isEmpty }) { return true }
        if !settings.store.shared.changedKeys.isEmpty || !records.tokens.isEmpty { return true }
        guard let end = pairing?.latestCloseAt, end <= now else { return false }
        // Raspberry Pi Imager leaves settings in `[floating]`.
        return report.hasOwnLocalSite || settings.store.values.keys.contains { $0.parts.first != "floating" }
    }

    /// The address of a node with another key that will not pair with this one; nil if none was heard lately. Prefers
    /// nodes that do not request admission themselves, then addresses that a browser can open.
    func otherClusterAddress(at now: Instant) -> IPAddress? {
        guard let pairing else { return nil }
        let pairingPeers = pairing.candidates.all.filter {
            $0.group == pairing.record.group || ($0.isOpen && !$0.isEstablished)
        }
        let sources = link.drops.sources(at: now).filter { source in
            source.reason == .otherCluster && !pairingPeers.contains { $0.address.ip == source.ip }
                && !membershipView.presentPeers.contains { $0.node == source.node }
        }
        func rank(_ ip: IPAddress) -> Int {
            (pairing.isAwaitingAdmission(at: ip) ? 4 : 0) + (ip.isLinkLocal ? 2 : 0) + (ip.isIPv4 ? 0 : 1)
        }
        return sources.map(\.ip).min { rank($0) < rank($1) }
    }
}
