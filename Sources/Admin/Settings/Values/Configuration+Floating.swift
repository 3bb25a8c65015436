internal import NodeCore
public import Wire

extension Configuration {
    /// The `[floating]` section: the floating (virtual) IP addresses, their VRRP election and load sharing.
    public struct Floating: Hashable, Sendable {
        /// The transport for VRRP advertisements.
        public enum Mode: String, CaseIterable, Sendable {
            /// In datagrams encrypted with the cluster key, like gossip, so that advertisements can't be forged.
            case sealed
            /// As IP protocol 112 (RFC 9568), so that keepalived or a router can be in the same group.
            case standard
        }

        /// The unit that load sharing assigns to a node.
        public enum ShareBy: String, CaseIterable, Sendable {
            /// By client address: all connections from one address reach the same node.
            case visitor
            /// By connection, regardless of the client.
            case connection
        }

        /// When the leased address is at the MAC address of its DHCP client.
        public enum LeaseMAC: String, CaseIterable, Sendable {
            /// Unless an earlier version began the lease.
            case auto
            /// Also if an earlier version began the lease.
            case always
            /// The address is treated like a static one.
            case never
        }

        /// What the checksum of a standard IPv4 advertisement covers.
        public enum Checksum: String, CaseIterable, Sendable {
            /// The message and a pseudo-header, as in keepalived and FRR.
            case pseudoHeader = "pseudo_header"
            /// The message alone, as RFC 9568 §5.2.8 specifies.
            case message
        }

        /// The transport for VRRP advertisements.
        public var mode = Mode.sealed
        /// The static floating addresses; empty if there are none, or only a leased one (see `usesDHCP`).
        public var addresses: [IPAddress] = []
        /// Whether the cluster leases an address from the LAN's DHCP server, under its own client identity.
        public var usesDHCP = true
        /// The interface for the addresses; nil to use the one whose subnet contains them.
        public var interface: String?
        /// The VRRP priority, 1 to 254 (RFC 9568 §5.2.4).
        public var priority: UInt8 = 100
        /// The time between advertisements, in centiseconds, 1 to 4095 (RFC 9568 §5.2.7).
        public var interval: UInt16 = LiveSettings.defaultInterval
        /// Whether a higher-priority node takes over from a healthy Active node.
        public var preempt = false
        /// How long a higher-priority node waits after startup or a fault before it preempts.
        public var preemptDelay = Duration.zero
        /// The VRID of the first address, 1 to 255 (RFC 9568 §5.2.3). In sealed mode each further address gets the next
        /// VRID; in standard mode all addresses of one IP version share it, as in keepalived.
        public var routerID: UInt8 = 51
        /// The checksum variant sent in standard mode; both are accepted.
        public var checksum = Checksum.pseudoHeader
        /// Whether multiple addresses are distributed over the healthy nodes.
        public var spreadsAddresses = true
        /// Whether load sharing is on: all nodes serve connections to an address that one of them holds.
        public var sharesLoad = true
        /// The unit that load sharing assigns to a node.
        public var shareBy = ShareBy.visitor
        /// This node's relative share of new connections under load sharing, 1 to 100.
        public var weight: UInt8 = 1
        /// Whether the Active node answers for the address with the virtual router's MAC address (RFC 9568 §7.3).
        public var usesVirtualMAC = false
        /// When the leased address is at its DHCP client's MAC address, in sealed mode. Overrides `usesVirtualMAC`.
        public var leaseMAC = LeaseMAC.auto
        /// Additional interfaces whose link state affects the election (see `trackWeight`).
        public var trackInterfaces: [String] = []
        /// The priority lost per tracked interface without a link; 0 makes the node ineligible instead.
        public var trackWeight: UInt8 = 0
        /// The first label of the mDNS name for the floating addresses; nil to publish none.
        public var mdnsName: String? = "bramble"

        /// Whether floating addresses are configured or will be leased.
        public var hasAddresses: Bool { usesDHCP || !addresses.isEmpty }

        /// `mdnsName`, or nil if there is no floating address to publish it for.
        public var publishedName: String? { hasAddresses ? mdnsName : nil }

        /// Each address with the VRID of its virtual router.
        public var routers: [(address: IPAddress, routerID: UInt8)] {
            addresses.enumerated().map { index, address in
                (address, mode == .standard ? routerID : UInt8(clamping: Int(routerID) + index))
            }
        }

        /// The VRID of the leased address, which follows those of the static addresses; nil without DHCP.
        public var leasedRouterID: UInt8? {
            usesDHCP ? UInt8(clamping: Int(routerID) + addresses.count) : nil
        }
    }
}
