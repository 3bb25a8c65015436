extension SWIM {
    /// The tuning parameters of the protocol.
    public struct Configuration: Sendable, Equatable {
        /// The supported protocol versions, within 1 to 15.
        ///
        /// Only a change that older nodes cannot decode needs a new version; additions do not. The lowest version can
        /// be dropped once no node depends on it.
        public var versions: ClosedRange<UInt8>
        /// The protocol period: the time between two probe rounds, and the time after which a probe fails.
        public var probeInterval: Duration
        /// How long to wait for a direct ack before sending ping requests to other members.
        public var probeTimeout: Duration
        /// How many members are probed in each round.
        public var probesPerInterval: Int
        /// How many members are asked to probe indirectly (k in the SWIM paper).
        public var indirectProbes: Int
        /// How long a suspect has to refute once all expected confirmations have arrived, or if no member can confirm.
        public var minSuspicionTimeout: Duration
        /// The suspicion timeout without confirmations, as a multiple of the minimum (β in the Lifeguard paper).
        public var maxSuspicionMultiplier: Int
        /// How many independent confirmations reduce the suspicion timeout to its minimum; at most 7.
        public var expectedConfirmations: Int
        /// The interval at which a member that failed our own probe is told that we suspect it.
        public var suspectPingInterval: Duration
        /// The upper bound of the local health score. Probe timeouts are multiplied by the score plus one.
        public var maxLocalHealthScore: Int
        /// The minimum time between two gossip rounds.
        public var gossipInterval: Duration
        /// How many members each round of gossip goes to.
        public var gossipFanout: Int
        /// Each update is sent this many times log₂ of the cluster size (λ in the SWIM paper).
        public var retransmitMultiplier: Int
        /// The interval between full state syncs (push-pull anti-entropy) with a random member.
        public var syncInterval: Duration
        /// The minimum time between two syncs with one peer that we start on first contact.
        public var minSyncInterval: Duration
        /// How many records first-contact syncs may carry per probe interval. The first sync of an interval is always
        /// allowed.
        public var syncRecordsPerInterval: Int
        /// The interval between MTU probes, which check that a full-size datagram reaches a random member.
        public var mtuProbeInterval: Duration
        /// How long to wait for the ack of an MTU probe before retrying.
        public var mtuProbeTimeout: Duration
        /// The initial interval between hellos to a target that does not respond. It doubles after each hello.
        public var initialHelloInterval: Duration
        /// The maximum interval between discovery hellos, which go to the broadcast and seed addresses.
        public var maxDiscoveryHelloInterval: Duration
        /// The maximum interval between hellos to dead peers and to peers known only from earlier runs.
        public var maxDeadPeerHelloInterval: Duration
        /// The interval between hellos to peers that left gracefully.
        public var leftPeerHelloInterval: Duration
        /// How long changes are batched before the known peers are written to disk.
        public var storeDelay: Duration
        /// The minimum time between two writes of the known peers, unless one was added or forgotten.
        public var minStoreInterval: Duration
        /// How long a live member's address must be silent before another address that the member sends from replaces
        /// it.
        public var addressHoldTime: Duration
        /// How long a directly observed address takes precedence over gossip and over the source of the member's
        /// hellos.
        public var addressTrustTime: Duration
        /// For a death known only from gossip: how much later a node of the same name must first appear to count as the
        /// replacement.
        public var replacementGracePeriod: Duration
        /// The maximum payload size in bytes, including the kind byte.
        public var maxPayloadSize: Int
        /// The maximum number of members and of known peers, including the local node.
        public var maxMembers: Int

        /// The tuning for two to fifty nodes on one local network.
        ///
        /// With two to four nodes a crash is confirmed within 1.5 s, even if all but one crash at once: up to 600 ms
        /// until the next probe, 200 ms until it fails, and 600 ms of suspicion.
        public static let lan = Configuration(
            versions: 1...1,
            // A LAN round trip takes 1 ms, or 50 ms over poor Wi-Fi, so an ack normally arrives within 100 ms.
            probeInterval: .milliseconds(200),
            probeTimeout: .milliseconds(100),
            // With three nodes, every member is probed in each round. That is 20 small datagrams a second.
            probesPerInterval: 2,
            // The SWIM paper's choice; a false positive then needs four failed paths.
            indirectProbes: 3,
            // A suspect and its suspecter exchange a dozen datagrams in this time. At 20 % loss, one refutation in 10⁷
            // is missed.
            minSuspicionTimeout: .milliseconds(600),
            // 1.8 s while other members, which may still reach the suspect, have not confirmed.
            maxSuspicionMultiplier: 3,
            expectedConfirmations: 3,
            suspectPingInterval: .milliseconds(100),
            // Lifeguard's choice (S = 8): timeouts grow up to eightfold.
            maxLocalHealthScore: 7,
            // Three rounds reach 50 members. No gossip is sent while there are no updates.
            gossipInterval: .milliseconds(75),
            gossipFanout: 3,
            // 8 transmissions with 2 or 3 members, 24 with 50.
            retransmitMultiplier: 4,
            // Only repairs what gossip lost, which is rare.
            syncInterval: .seconds(10),
            minSyncInterval: .milliseconds(100),
            // Ten nodes can all sync with each other at once; with a hundred, each syncs with one at a time.
            syncRecordsPerInterval: 100,
            // About 1,200 bytes per node every 30 s is negligible. A loss triggers up to eight attempts, so a fault is
            // reported within a minute of the first.
            mtuProbeInterval: .seconds(30),
            mtuProbeTimeout: .seconds(1),
            // Nodes that power up together meet within a second; then one small broadcast every 10 s, indefinitely.
            initialHelloInterval: .milliseconds(100),
            maxDiscoveryHelloInterval: .seconds(10),
            maxDeadPeerHelloInterval: .seconds(30),
            // A peer that returns sends its own hello; this only covers the case that those never arrive.
            leftPeerHelloInterval: .seconds(300),
            // Forming a cluster costs one write; after that, at most one a minute limits SD card wear.
            storeDelay: .seconds(1),
            minStoreInterval: .seconds(60),
            // Longer than a probe round, so a node with two addresses does not flap between them.
            addressHoldTime: .seconds(1),
            addressTrustTime: .seconds(30),
            // Longer than a few sync intervals, in which a node that has just started learns of all others.
            replacementGracePeriod: .seconds(60),
            // Fits into a 1,200-byte datagram with the sealing overhead.
            maxPayloadSize: 1100,
            maxMembers: 1024)
    }
}
