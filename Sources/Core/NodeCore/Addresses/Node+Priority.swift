internal import Membership
internal import VRRP
public import Wire

extension Node {
    /// Lowers the configured VRRP priority by `penalty`, to a minimum of 1, for example while a tracked interface is
    /// down.
    public mutating func setPriorityPenalty(_ penalty: UInt8, at now: Instant) -> [Action] {
        guard !isStopped, penalty != priorityPenalty else { return [] }
        priorityPenalty = penalty
        return priorityInputsChanged(at: now)
    }

    /// Reports whether this node would hold the floating addresses on a wireless interface.
    public mutating func setOnWiFi(_ isOnWiFi: Bool, at now: Instant) -> [Action] {
        guard !isStopped, isOnWiFi != self.isOnWiFi else { return [] }
        self.isOnWiFi = isOnWiFi
        return priorityInputsChanged(at: now)
    }

    private mutating func priorityInputsChanged(at now: Instant) -> [Action] {
        var actions: [Action] = []
        applyPriority(at: now, into: &actions)
        updateMemberInfo(at: now, into: &actions)
        reconcile(at: now, into: &actions)
        return actions
    }

    /// Applies the effective priority to all virtual routers.
    mutating func applyPriority(at now: Instant, into actions: inout [Action]) {
        let isLowered = isolationPenaltyEndsAt != nil && self.priority > Self.lastResortPriority + 1
        let priority = isLowered ? self.priority - 1 : self.priority
        for index in routers.indices where routers[index].vrrp.priority != priority {
            perform(routers[index].vrrp.setPriority(priority, at: now), of: index, at: now, into: &actions)
        }
    }

    /// Lowers an isolated holder's priority by one, so that it loses the election when the partition heals. Its forwarding
    /// ring lacks the other nodes, so as the winner it would reset their connections.
    ///
    /// Standard mode has foreign routers, and with preemption any returning peer would take over. Both are exempt.
    mutating func reconcileIsolationPenalty(at now: Instant, into actions: inout [Action]) {
        let hadPenalty = isolationPenaltyEndsAt != nil
        if !isHolder || mode == .standard || configuration.live.preempt {
            isolationPenaltyEndsAt = nil
        } else if isIsolated {
            isolationPenaltyEndsAt = now.advanced(by: Self.isolationHoldTime + (routers.first?.interval ?? .zero))
        } else if let end = isolationPenaltyEndsAt, end <= now {
            isolationPenaltyEndsAt = nil
        }
        if hadPenalty != (isolationPenaltyEndsAt != nil) { applyPriority(at: now, into: &actions) }
    }

    /// How long the penalty outlasts the isolation. Gossip may arrive before the other holder's advertisement.
    private static let isolationHoldTime = Duration.seconds(3)

    /// Whether this node knows several peers, and hears none of them.
    private var isIsolated: Bool {
        membershipView.presentMembers.allSatisfy { $0.state == .suspect || peerMonitor.isUnheard($0.id) }
            && membershipView.peerCount + membership.unseenPeers.count > 1
    }

    /// The priority of a node that should lead only if no other node can.
    static let lastResortPriority: UInt8 = 1
    /// The highest priority with a bad link. Even with the isolation penalty, it beats a node that lacks a site.
    private static let badLinkPriority: UInt8 = 3

    /// Whether this node serves, but lacks a hosted site or can't take uploads.
    var isImpaired: Bool { siteGossip.lacksHostedSite || health.cannotWrite }

    /// Whether this node should lead only if no other node can.
    var isLastResort: Bool { health.isLastResort || isImpaired }

    /// Whether this node is on Wi-Fi and ranks behind wired ones. Not in standard mode, where that would change its
    /// rank among foreign routers.
    var defersToCables: Bool {
        isOnWiFi && configuration.live.priority == CablePreference.defaultPriority
            && configuration.live.mode == .sealed
    }

    /// The effective VRRP priority, without the isolation penalty.
    var priority: UInt8 {
        guard !isLastResort, configuration.live.priority > priorityPenalty else {
            return Self.lastResortPriority
        }
        let limit = hasBadLink ? Self.badLinkPriority : defersToCables ? CablePreference.wifiPriority : .max
        return min(configuration.live.priority - priorityPenalty, limit)
    }
}
