internal import Membership
internal import NodeCore
internal import Settings
internal import Updates
internal import Wire

/// Decides which bundle of a feed the cluster needs, and whether it may be installed without a command.
struct FeedPolicy {
    /// The slots of the cards that are on.
    var systems: [SlotStatus] = []
    /// Why each blocked version is blocked.
    var blocked: [SystemVersion: String] = [:]
    /// The bundle of the last update that was started.
    var planned: UpdateBundle?
    var rollout = RolloutSummary.State.idle
    /// How many nodes the cluster has, on or off.
    var nodeCount = 0
    /// How many of them serve visitors.
    var servingCount = 0

    /// A single Pi can't update without downtime, so `install = true` is the owner's consent.
    var allowsDowntime: Bool { nodeCount == 1 }

    /// Whether a card has this hardware and an older system.
    func isBehind(_ version: SystemVersion, for compatible: String) -> Bool {
        systems.contains { $0.compatible == compatible && $0.version < version }
    }

    /// Whether a card is behind, and no update is bringing it this version.
    func needs(_ version: SystemVersion, for compatible: String) -> Bool {
        (rollout == .cancelled || !isPlanned(version, for: compatible)) && isBehind(version, for: compatible)
    }

    /// Returns the feed's version, and its bundles for the hardware of the cards.
    func offer(in feed: UpdateFeed) throws(BundleError) -> (version: SystemVersion, bundles: [UpdateFeed.Bundle]) {
        guard let version = SystemVersion(feed.version) else {
            throw BundleError(.unavailable, "The \"version\" in the file at update.from is invalid.")
        }
        let hardware = Set(systems.map(\.compatible)).sorted()
        let bundles = hardware.compactMap { name in feed.bundles.first { $0.compatible == name } }
        guard !bundles.isEmpty else {
            throw BundleError(
                .unavailable,
                "The file at update.from has no bundle for \(HumanFormat.list(hardware, "or")). Check that setting."
            )
        }
        return (version, bundles)
    }

    /// Returns why a version that is needed waits for more than the window, as a sentence; nil if it doesn't.
    func obstacle(to version: SystemVersion, for compatible: String, window: QuietHours?, minuteOfDay: Int?) -> String?
    {
        if isPlanned(version, for: compatible) { return "Its update was cancelled, so it doesn't start by itself." }
        // A later version replaces a waiting plan, so that one broken card doesn't stop the updates of all others.
        let isLater = planned.map { $0.version < version } ?? false
        if rollout == .running || [.waiting, .needsConsent].contains(rollout) && !isLater {
            return "It waits for the update that is running."
        }
        if servingCount < min(2, max(1, nodeCount)) { return "It waits, because too few nodes serve the site." }
        if window != nil, minuteOfDay == nil { return "It waits for update.window, but the clock isn't set." }
        return nil
    }

    /// Whether an update to a version that is needed may start now without a command.
    func mayInstall(_ version: SystemVersion, for compatible: String, settings: UpdateSettings, minuteOfDay: Int?)
        -> Bool
    {
        settings.allowsInstall(atMinuteOfDay: minuteOfDay)
            && obstacle(to: version, for: compatible, window: settings.window, minuteOfDay: minuteOfDay) == nil
    }

    private func isPlanned(_ version: SystemVersion, for compatible: String) -> Bool {
        planned?.version == version && planned?.compatible == compatible
    }
}

extension FeedPolicy {
    /// Reads the cluster from the shared records.
    init(_ node: NodeSnapshot) {
        let members = node.members.filter { !$0.info.isForgotten }.map { member in
            RolloutMember(
                id: member.id, name: member.info.name, presence: member.state.isPresent ? .alive : .gone,
                isHealthy: member.info.isServing, isDraining: member.info.isDraining)
        }
        let summary = RolloutSummary(
            RolloutView(
                node: node.session.node, members: members, records: node.records, isSynced: true, worker: nil,
                system: nil))
        let present = members.filter { $0.presence == .alive }
        systems = summary.nodes.filter { entry in present.contains { $0.id == entry.id } }.compactMap(\.system)
        blocked = Dictionary(summary.blocked.map { ($0.version, $0.reason) }) { first, _ in first }
        (planned, rollout) = (summary.plan?.bundle, summary.state)
        nodeCount = members.count + node.unseenPeers.count
        servingCount = present.count { $0.isHealthy && !$0.isDraining }
    }
}
