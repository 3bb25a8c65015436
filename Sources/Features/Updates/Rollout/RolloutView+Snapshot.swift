internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import Updates
internal import Wire

extension RolloutView {
    /// Creates the view from this node's state; nil until the node thread has started.
    init?(_ snapshot: NodeView, service: any ServiceAccess, worker: NodeID?, system: SlotStatus?) {
        guard let node = snapshot.node else { return nil }
        let ownID = node.session.node
        // A node without an address passes its self-check, which uses the loopback interface.
        let hasNetwork =
            node.members.contains { $0.id != ownID && $0.state == .alive }
            || service.interfaceAddresses.contains { !$0.isHostOrLinkLocal }
        let members = node.members.filter { !$0.info.isForgotten }.map { member in
            RolloutMember(
                id: member.id, name: member.info.name,
                presence: member.state == .alive ? .alive : member.state.isPresent ? .suspect : .gone,
                isHealthy: member.info.isServing && (member.id != ownID || hasNetwork),
                isDraining: member.info.isDraining)
        }
        let unseen = node.unseenPeers.map {
            RolloutMember(id: $0.id, name: $0.name, presence: .gone, isHealthy: false, isDraining: false)
        }
        self.init(
            node: ownID, members: members + unseen, records: node.records,
            isSynced: node.siteAccess != .awaitingPeers && !node.hasUnsyncedPeers, worker: worker, system: system)
        healthyApps = Set(service.appHealth(on: ownID).filter(\.value).keys)
        mayInstallUnattended = snapshot.configuration.update.allowsInstall(atMinuteOfDay: WallClock.minuteOfDay())
    }
}
