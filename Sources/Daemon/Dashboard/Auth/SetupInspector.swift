internal import ClusterState
internal import ControlAPI
internal import LinuxPlatform
internal import NodeCore
internal import Publishing
internal import Settings
internal import Wire

/// Finds what this node knows against a first password in the browser.
enum SetupInspector {
    /// How long a lone node listens for other nodes, and for a cluster that it would ask to join.
    private static let discoveryTime = Duration.seconds(5)
    /// A new card has these settings if it was prepared for Wi-Fi, or with a host name in Raspberry Pi Imager.
    private static let cardSettings = [SettingKey(["floating", "interval"]), SettingKey(["floating", "mdns"])]

    /// The reply to `AccessRequest.setupReport`.
    static func reply(_ snapshot: DaemonState.Snapshot) -> ControlReply {
        var reply = ControlReply.success()
        reply.setup = SetupReport(obstacle: obstacle(snapshot), uptime: MonotonicClock.secondsSinceBoot())
        return reply
    }

    /// Returns the most lasting obstacle; nil if there is none.
    static func obstacle(_ snapshot: DaemonState.Snapshot) -> SetupObstacle? {
        guard let node = snapshot.node else { return .notReady }
        guard snapshot.configuredKeys == nil, let pairing = node.pairing else { return .keyInFile }
        // See `PairingFile.init(using:)`.
        guard pairing.group == node.keyRing.newest.key.pairingGroup else { return .existingCluster }
        if isPublished(node.site) { return .published }
        if isConfigured(node, snapshot.configuration) { return .configured }
        // Whoever owned it would get the other cluster's key when it is admitted. Several nodes may be meant as a second
        // cluster, and the password ends their requests.
        if pairing.isWaitingForAdmission, node.knownMembers.count == 1 { return .waitingForAdmission }
        let hasReadSiteFolder = node.site.folderRelease != nil || snapshot.siteProblem != nil
        let hasListened = node.members.count > 1 || node.startedAt.advanced(by: discoveryTime) <= MonotonicClock.now()
        let isReady = node.siteAccess == .open && hasReadSiteFolder && hasListened && !snapshot.hasCardPassword
        return isReady ? nil : .notReady
    }

    private static func isPublished(_ site: SiteReport) -> Bool {
        site.served != nil || site.target != nil || site.hasOwnLocalSite || !site.allReleases.isEmpty
    }

    /// What only adapts one machine to its place, such as its name or interface, doesn't count.
    private static func isConfigured(_ node: NodeSnapshot, _ configuration: Configuration) -> Bool {
        node.settings.values.keys.contains { !cardSettings.contains($0) }
            || !node.settings.shared.changedKeys.isEmpty || node.hasLostState
            || !configuration.node.ownSettings.isEmpty || configuration.hasLocalFeatureSettings
            || !node.records.tokens.isEmpty || DashboardRole.allCases.contains(where: node.records.hasEverHadPassword)
    }
}
