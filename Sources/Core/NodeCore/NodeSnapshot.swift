public import ClusterState
public import Membership
public import Publishing
public import VRRP
public import Wire

/// A node's state at one instant, for status pages, metrics and tests.
public struct NodeSnapshot: Sendable {
    /// A state transition of a virtual router.
    public struct Transition: Hashable, Sendable {
        /// The state before.
        public let from: RouterState
        /// The state after.
        public let to: RouterState
        /// The cause of the transition.
        public let reason: TransitionReason
        /// The time of the transition.
        public let at: Instant
    }

    /// How often a virtual router entered one state for one reason.
    public struct TransitionCount: Hashable, Sendable {
        /// The key by which transitions are counted.
        public struct Kind: Hashable, Sendable {
            /// The target state.
            public let to: RouterState
            /// The name of the reason.
            public let reason: String
        }

        /// The target state and reason.
        public let kind: Kind
        /// The number of transitions.
        public let count: UInt64
    }

    /// A current problem, with its message.
    public struct ProblemReport: Hashable, Sendable {
        /// The problem.
        public let problem: ClusterProblem
        /// What happened, and what to do.
        public let text: String
        /// When the problem was first detected.
        public let since: Instant
    }

    /// The status of a floating address, as seen from this node.
    public struct AddressStatus: Sendable {
        /// The address.
        public let address: FloatingAddress
        /// This node's state in the address's virtual router.
        public let state: RouterState
        /// This node's effective priority in that virtual router.
        public let priority: UInt8
        /// The node that holds and advertises the address, if known.
        public let holder: NodeID?
        /// The holder's IP address, if it is not a known member (standard mode only).
        public let externalHolder: IPAddress?
        /// Why this node cannot hold the address, if anything prevents it.
        public let fault: Health.Reason?
        /// The MAC address of a foreign host that uses the address, if any.
        public let conflictingMAC: String?
        /// The greatest recent delay of the leader's advertisements.
        public let peakJitter: Duration
        /// The total number of state transitions.
        public let transitionCount: UInt64
        /// Transition counts by target state and reason, in a stable order.
        public let transitionCountsByKind: [TransitionCount]
        /// The last 64 transitions, oldest first.
        public let history: [Transition]

        /// Whether any router of the VRRP group, including this node, is known to hold the address.
        public var isHeld: Bool { holder != nil || externalHolder != nil }
    }

    /// The identity of the current run of this node.
    public let session: Session
    /// This node's copy of the cluster keys.
    public let keyRing: KeyRing
    /// The key that seals traffic to the whole group.
    let groupKey: ClusterKey
    /// Whether all present members have the newest key and seal with it.
    public let keysAreConverged: Bool
    /// Whether newer keys are waiting to be written to disk.
    public let keysArePending: Bool
    /// The members, present or not, that are not known to have the newest key.
    public let membersLackingKey: [KeyRotationError.OutdatedMember]
    /// When the node started.
    public let startedAt: Instant
    /// Whether the node can serve, and why not.
    public internal(set) var health: Health
    /// Whether the node serves the site to clients.
    public internal(set) var siteAccess: SiteAccess
    /// Whether the stored records were lost, and aren't back yet.
    public internal(set) var hasLostRecords = false
    /// Whether the node is draining or drained.
    public let isDraining: Bool
    /// Whether an operator has drained the node. Otherwise a drain is for an update.
    public let isDrainedByOperator: Bool
    /// Absent members that will be drained when they return.
    public let drainedAbsentMembers: Set<NodeID>
    /// The signal that the lights show.
    public let signal: Signal
    /// All members, this one included, sorted by node ID.
    public internal(set) var members: [Member]
    /// The peers of an earlier run that have not been seen in this one.
    public let unseenPeers: [KnownPeer]
    /// The floating addresses, in the order of the configuration.
    public let floatingAddresses: [AddressStatus]
    /// Why visitors get nothing at some floating addresses; empty if all are served.
    public internal(set) var addressProblems: [AddressProblem]
    /// The load sharing status; nil if this node cannot share.
    public let sharing: ShareStatus?
    /// The DHCP lease status; nil if DHCP is not used.
    public let lease: LeaseStatus?
    /// The current problems between this node and others, most harmful first.
    public internal(set) var problems: [ProblemReport]
    /// The pairing status; nil if pairing is disabled.
    public let pairing: PairingStatus?
    /// The site replication status of this node and its peers.
    public let site: SiteReport
    /// The settings in force.
    public let settings: SettingsStore
    /// The live peers whose settings have differed from this node's for some seconds.
    public internal(set) var settingsLaggingPeers: [NodeID]
    /// The shared records.
    public internal(set) var records: SharedRecords
    /// Whether a live peer's records differ or are not known yet. A token may have been revoked there.
    public let hasUnsyncedPeers: Bool
    /// Whether the latest write of the records has failed.
    public let hasFailedWrite: Bool
    /// How many datagrams were dropped, by reason.
    public let drops: DropCounts
    /// How many messages were ignored, by reason.
    public let ignored: IgnoreCounts
    /// Lifeguard's local health score; 0 is healthy.
    public let localHealth: Int

    /// Every node of the cluster: `members`, followed by `unseenPeers` as dead members. A statement about all nodes must
    /// be based on this list, because after a power cut `members` has only those that have started.
    public var knownMembers: [Member] { members + unseenPeers.map { $0.asMember(deadSince: startedAt) } }

    /// Whether the node is healthy and serves the site to clients, regardless of draining.
    public var isServing: Bool { health.isServing && siteAccess == .open }

    /// Whether the records or the settings were lost. Nothing may be concluded from what they lack.
    public var hasLostState: Bool { hasLostRecords || settings.isDamaged }

    /// The fingerprint of the sealing key. Derived on demand, because snapshots are taken many times per second.
    public var keyFingerprint: String { groupKey.fingerprint }
}

extension Node {
    /// A snapshot of the node's current state.
    public var snapshot: NodeSnapshot {
        NodeSnapshot(
            session: session, keyRing: keys.ring, groupKey: keys.groupKey, keysAreConverged: keys.isConverged,
            keysArePending: keys.pending != nil, membersLackingKey: membersLackingKey, startedAt: startup.time,
            health: health,
            siteAccess: siteAccess ?? .awaitingPeers, hasLostRecords: site.loss != nil, isDraining: isDraining,
            isDrainedByOperator: isDrainedByOperator,
            drainedAbsentMembers: Set(
                membership.members.lazy.filter {
                    !$0.state.isPresent && site.records[.drain(of: $0.id)]?.isDrained == true
                }.map(\.id)),
            signal: currentSignal ?? .starting,
            members: membership.members, unseenPeers: unseenPeers,
            floatingAddresses: routers.flatMap { router in
                router.addresses.map {
                    .init(
                        address: $0, state: router.vrrp.state, priority: router.vrrp.priority,
                        holder: router.isHeld($0.ip) ? router.holder : nil,
                        externalHolder: router.isHeld($0.ip) ? router.externalHolder : nil, fault: router.fault,
                        conflictingMAC: conflicts[$0.ip], peakJitter: router.vrrp.peakJitter,
                        transitionCount: router.transitionCount,
                        transitionCountsByKind: router.transitionCountsByKind.map {
                            NodeSnapshot.TransitionCount(kind: $0.key, count: $0.value)
                        }
                        .sorted {
                            ($0.kind.to.rawValue, $0.kind.reason) < ($1.kind.to.rawValue, $1.kind.reason)
                        },
                        history: router.history)
                }
            },
            addressProblems: addressProblems,
            sharing: shareStatus, lease: leaseStatus, problems: problemReports, pairing: pairingStatus,
            site: site.report, settings: settings.store, settingsLaggingPeers: settings.laggingPeers,
            records: site.records, hasUnsyncedPeers: site.replica.hasUnsyncedPeers, hasFailedWrite: site.hasFailedWrite,
            drops: link.drops,
            ignored: ignored,
            localHealth: membership.localHealthScore)
    }
}
