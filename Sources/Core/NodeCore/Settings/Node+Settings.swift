public import ClusterState
internal import Membership
internal import Publishing
internal import Releases
public import Wire

/// What the settings replica still has to be told, so that it doesn't run for every datagram.
struct SettingsSyncState: Sendable {
    /// Whether the members have changed.
    var areMembersStale = true
    /// Whether the replica has had an event since it last reconciled.
    var needsReconcile = true
    /// When the node last finished waiting for its peers' settings; nil if it never had to.
    var syncedAt: Instant?
    /// The latest edition that the replica knows of.
    var edition: Edition?
}

/// Connects the node to `SettingsReplica`, which keeps the settings of all nodes the same.
extension Node {
    /// Applies an event from the daemon, or an operator's change, to the settings replica.
    ///
    /// This also works on a node that has stopped for a new ID, because its successor inherits the replica.
    public mutating func updateSettings(at now: Instant, _ change: (inout SettingsReplica) -> Void) -> [Action] {
        change(&settings)
        settingsSync.needsReconcile = true
        return reconcileActions(at: now)
    }

    mutating func receiveSettings(_ payload: [UInt8], sender: Session, at now: Instant) {
        settingsSync.needsReconcile = true
        updateSettingsMembers(at: now)
        settings.inventory = site.inventory
        do { try settings.receive(payload.dropFirst(), from: sender, at: now) } catch {
            ignored.increment("malformed settings message")
        }
    }

    /// Passes membership changes to the replica, and executes its actions.
    mutating func reconcileSettings(at now: Instant, into actions: inout [Action]) {
        updateSettingsMembers(at: now)
        let edition = site.target?.edition ?? site.served
        if edition != settingsSync.edition {
            (settingsSync.edition, settingsSync.needsReconcile) = (edition, true)
            settings.release =
                edition.map { ReleaseMark(number: $0.number, checksum: Checksum64.of($0.release.bytes)) }
                ?? ReleaseMark()
        }
        guard settingsSync.needsReconcile || settings.nextDeadline.map({ $0 <= now }) == true else { return }
        settingsSync.needsReconcile = false
        settings.inventory = site.inventory
        settings.hasPublishedRelease = site.served != nil
        settings.protectionHash = privatePagesFingerprint
        let wasSyncing = settings.hold == .syncing
        for action in settings.reconcile(at: now) {
            switch action {
            case .send(let bytes, let node):
                guard let address = presentAddress(of: node) else { continue }
                send([MessageKind.settings] + bytes, to: .address(address), into: &actions)
            case .resumeSiteMessages(let node): perform(site.resend(to: node, at: now), into: &actions)
            case .daemon(let task): actions.append(.settings(task))
            }
        }
        if wasSyncing, settings.hold != .syncing { settingsSync.syncedAt = now }
    }

    /// Whether a site message may go to this member now. See `SettingsReplica.admitSiteMessage`.
    mutating func admitSiteMessage(to node: NodeID) -> Bool {
        // The replica may not know the member yet. `reconcileSettings` follows, and site messages are retransmitted.
        !settingsSync.areMembersStale && settings.admitSiteMessage(to: node)
    }

    /// Tells the replica that the node now belongs to the cluster with this key.
    mutating func joinSettings(
        of key: ClusterKey, as kind: SettingsStore.OfferKind, bringsPeers: Bool = false, at now: Instant
    ) {
        let fingerprint = KeyRing.DroppedKey.fingerprintValue(of: key)
        (settings.inventory, settings.hasPublishedRelease) = (site.inventory, site.served != nil)
        settings.joinCluster(withKey: fingerprint, as: kind, bringsPeers: bringsPeers, at: now)
        (settingsSync.areMembersStale, settingsSync.needsReconcile) = (true, true)
    }

    private mutating func updateSettingsMembers(at now: Instant) {
        guard settingsSync.areMembersStale else { return }
        (settingsSync.areMembersStale, settingsSync.needsReconcile) = (false, true)
        let members = membershipView.presentMembers.map {
            SettingsMember(
                $0.session, isAlive: $0.state == .alive, isServing: $0.info.isServing,
                legacyProtectionHash: $0.info.sharesSettings ? nil : $0.info.protectedPathsHash ?? 0)
        }
        settings.setMembers(members, at: now)
    }
}
