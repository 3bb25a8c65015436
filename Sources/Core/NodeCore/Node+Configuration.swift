public import ClusterState
public import Membership
public import Publishing
public import Releases
public import Wire

extension Node {
    /// The settings and stored state that a node starts with.
    public struct Configuration: Sendable {
        /// The node's display name.
        public var name: String
        /// The settings that can change while the node runs.
        public var live: LiveSettings
        /// The cluster keys from the configuration file.
        public var sealingKeys: SealingKeys
        /// The stored key ring, which replaces `sealingKeys` after a rotation.
        public var keyRing: KeyRing?
        /// Peers to contact in addition to those that discovery finds.
        public var seeds: [SocketAddress]
        /// A fingerprint of this node's private pages and their access rules; nil if it has none.
        public var privatePagesFingerprint: UInt32?
        /// The SWIM timers.
        public var membership: SWIM.Configuration

        /// The pairing identity and state; nil if pairing is disabled.
        public var pairing: PairingSetup?

        /// The stored settings, with what has changed in the file since.
        public var settings = SettingsStore()
        /// The bytes last written by `Action.storeSite`; nil if the node has never stored replicated state.
        public var storedSiteState: [UInt8]?
        /// Nil unless that state was lost, and isn't back yet.
        public var recordLoss: RecordLoss?
        /// The last active release, according to the object store.
        public var activeRelease: ReleaseID?

        /// The lease record stored by a previous run, or kept while DHCP is off.
        public var storedLease: LeaseRecord?

        /// How long a node listens before it joins the election. Long enough to discover peers (a few milliseconds on
        /// a wire, some hundred on busy Wi-Fi), and short enough not to delay serving noticeably.
        public var startupDelay = Duration.milliseconds(500)
        /// The startup delay while pairing. Nodes must first agree on a group, or each of them would briefly lead.
        public var pairingStartupDelay = Duration.seconds(4)
        /// How long a node looks for peers before its lights show `alone`.
        public var joinTimeout = Duration.seconds(5)
        /// How long an address conflict lasts after the foreign host's last response. Longer than the probe interval,
        /// and than the address lifetime during which a dead holder's kernel still responds.
        public var conflictTimeout = Duration.seconds(3)
        /// How long a holder's node thread may stall and still continue, if no other node has taken over. Shorter than
        /// the address lifetime.
        public var maxStallDuration = Duration.milliseconds(700)
        /// Extra time for a silent holder whose kernel answers liveness probes (sealed mode only). Longer than the
        /// usual scheduling delay of a real-time thread, but too short for users to notice.
        public var livenessGracePeriod = Duration.milliseconds(50)
        /// How often a held address's lifetime is extended: a quarter of the shortest lifetime that the kernel
        /// supports.
        public var addressRenewalInterval = Duration.milliseconds(250)

        /// Creates a configuration with the default timers.
        public init(
            name: String, httpPort: UInt16, sealingKeys: SealingKeys, floatingAddresses: [FloatingAddress],
            priority: UInt8 = 100,
            interval: UInt16 = 2, preempt: Bool = false, seeds: [SocketAddress] = [],
            membership: SWIM.Configuration = .lan
        ) {
            self.name = name
            self.sealingKeys = sealingKeys
            live = LiveSettings(
                httpPort: httpPort, floatingAddresses: floatingAddresses, priority: priority, interval: interval,
                preempt: preempt)
            self.seeds = seeds
            self.membership = membership
        }
    }
}
