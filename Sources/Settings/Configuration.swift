public import NodeCore
public import Wire

/// The settings of one node: what `bramble.toml` says, with a default for whatever it leaves out.
public struct Configuration: Hashable, Sendable {
    /// Whom the node belongs with, and how it finds them.
    public struct Cluster: Hashable, Sendable {
        /// The cluster's keys; nil if the file names none, and then the node pairs.
        public var sealingKeys: SealingKeys?
        /// Whether nodes without a key are let in: while they are gathered, and later by a person's word.
        public var allowsPairing = true
        /// The UDP port of gossip and election.
        public var port: UInt16 = 7373
        /// Addresses of nodes elsewhere, to be called beside those that discovery finds.
        public var peers: [SocketAddress] = []
        /// The names of the interfaces to gossip on; empty for every one that is fit for it.
        public var interfaces: [String] = []
        /// Whether datagrams go to `peers` alone: no broadcast, no multicast, as networks without either want it.
        public var unicastOnly = false
    }

    /// The node itself.
    public struct NodeSettings: Hashable, Sendable {
        /// The name that people read.
        public var name: String
        /// The directory of its identity, its boot counter, its peers and its store.
        public var dataDirectory = "/var/lib/bramble"
        /// The path of its control socket.
        public var controlSocket = "/run/bramble/control.sock"
    }

    /// The floating addresses and how they are fought for.
    public struct Floating: Hashable, Sendable {
        /// How advertisements travel.
        public enum Mode: String, CaseIterable, Sendable {
            /// Sealed like gossip, so that nobody without the key can forge one.
            case sealed
            /// As IP protocol 112 (RFC 9568), so that keepalived or a router can be in the same group.
            case standard
        }

        /// What is shared among the nodes.
        public enum ShareBy: String, CaseIterable, Sendable {
            /// Visitors: all that comes from one address gets to the same node.
            case visitor
            /// Connections, whoever makes them.
            case connection
        }

        /// What the checksum of a standard IPv4 advertisement covers.
        public enum Checksum: String, CaseIterable, Sendable {
            /// The message and a pseudo-header, as keepalived and FRR have it.
            case pseudoHeader = "pseudo_header"
            /// The message alone, by the letter of RFC 9568 §5.2.8.
            case message
        }

        /// How advertisements travel.
        public var mode = Mode.sealed
        /// The addresses; none if the nodes only find each other and serve, or if `usesDHCP`.
        public var addresses: [IPAddress] = []
        /// Whether the cluster asks the LAN's DHCP server for an address in its own name.
        public var usesDHCP = true
        /// The interface that the addresses belong on; nil for the one whose network they lie in.
        public var interface: String?
        /// The VRRP priority, 1 to 254 (RFC 9568 §5.2.4).
        public var priority: UInt8 = 100
        /// The time between advertisements, in centiseconds, 1 to 4095 (RFC 9568 §5.2.7).
        public var interval: UInt16 = 2
        /// Whether a node of a higher priority takes over from a healthy Active node.
        public var preempt = false
        /// How long a node of a higher priority waits after its start, or after a fault, before it takes over.
        public var preemptDelay = Duration.zero
        /// The VRID of the first address, 1 to 255 (RFC 9568 §5.2.3). In sealed mode each further address has the
        /// next; in standard mode the addresses of one IP version share it, as in keepalived.
        public var routerID: UInt8 = 51
        /// The form of the checksum that is sent in standard mode; both are accepted.
        public var checksum = Checksum.pseudoHeader
        /// Whether several addresses are spread over the healthy nodes.
        public var spreadsAddresses = true
        /// Whether all nodes answer for an address that one of them holds.
        public var sharesLoad = true
        /// What finds its node by itself.
        public var shareBy = ShareBy.visitor
        /// How many new connections this node then takes beside the others: 1 to 100.
        public var weight: UInt8 = 1
        /// Whether the holder answers for the address with the virtual router's MAC address (RFC 9568 §7.3).
        public var usesVirtualMAC = false
        /// Interfaces beside the address's own whose links the node must have, too.
        public var trackInterfaces: [String] = []
        /// What a lost link of a tracked interface takes from the priority; 0 if it rules the node out.
        public var trackWeight: UInt8 = 0
        /// The first label of the name that leads to the addresses by multicast DNS; nil for none.
        public var mdnsName: String? = "bramble"

        /// That label, where there are addresses that a name could lead to.
        public var publishedName: String? { usesDHCP || !addresses.isEmpty ? mdnsName : nil }

        /// Each address with the VRID of its virtual router.
        public var routers: [(address: IPAddress, routerID: UInt8)] {
            addresses.enumerated().map { index, address in
                (address, mode == .standard ? routerID : UInt8(clamping: Int(routerID) + index))
            }
        }

        /// The VRID of the address that a DHCP server gives: the one after those that are named; nil if none is asked.
        public var leasedRouterID: UInt8? {
            usesDHCP ? UInt8(clamping: Int(routerID) + addresses.count) : nil
        }
    }

    /// Programs of the user's that are run when this node's part changes. Each is a path and its arguments; empty for
    /// none. No shell reads them.
    public struct Hooks: Hashable, Sendable {
        /// Run when this node has become the leader of an address.
        public var onLeader: [String] = []
        /// Run when it waits behind another leader.
        public var onBackup: [String] = []
        /// Run when it can hold the address no more.
        public var onFault: [String] = []
        /// How long one may take before it is killed.
        public var timeout = Duration.seconds(10)
    }

    /// The site.
    public struct Site: Hashable, Sendable {
        /// The directory that becomes the site's release.
        public var directory = "/var/lib/bramble/site"
        /// The page for addresses without a file, relative to the top of the site; empty for "404 Not Found".
        public var fallback = ""
        /// Whether folders without a first page show what is in them.
        public var hasListings = false
    }

    /// A part of the site that needs a name and a password.
    public struct ProtectedArea: Hashable, Sendable {
        /// Where it begins; `/` is the whole site.
        public var path = ""
        /// The bcrypt hash of each user's password, by name. Never shown.
        public var users: [String: String] = [:]

        /// An area without users; give it some.
        public init(path: String = "", users: [String: String] = [:]) { (self.path, self.users) = (path, users) }
    }

    /// The site of one host, beside the main one.
    public struct VirtualHost: Hashable, Sendable {
        /// The host.
        public var host: HostName
        /// Other names for it.
        public var aliases: [HostName] = []
        /// How the site is served; it has no directory.
        public var site = Site()

        /// A host without anything said of it.
        public init(_ host: HostName) { self.host = host }
    }

    /// What becomes of a site that is pushed with git.
    public struct Git: Hashable, Sendable {
        /// The branch that is published; empty for `main`, or for `master` where there is no `main`.
        public var branch = ""
        /// The folder that is published, as a path in the repository; empty for all of it.
        public var folder = ""
        /// The command that makes that folder, for a shell; empty for none.
        public var buildCommand = ""
        /// How long that may take.
        public var buildTimeout = Duration.seconds(600)
    }

    /// The web server.
    public struct HTTP: Hashable, Sendable {
        /// Its TCP port.
        public var port: UInt16 = 80
        /// The addresses that it listens on; empty for all.
        public var addresses: [IPAddress] = []
        /// How long requests in flight are given when the node is drained or stopped.
        public var drainTimeout = Duration.seconds(10)
        /// The proxies that may say who the visitor is.
        public var trustedProxies: [IPNetwork] = []
        /// The proxies that may also tell apps which user has signed in.
        public var signInProxies: [IPNetwork] = []
        /// Where requests are logged: `"off"`, `"journal"`, or the path of a file.
        public var accessLog = "off"
        /// How a line of that log looks.
        public var logFormat = LogFormat.combined
        /// Whether the log has only a part of each visitor's address.
        public var truncatesLoggedAddresses = false
        /// How much visitors may ask of the node.
        public var limits = Limits()
        /// Who sees the pages below `/.bramble/` that tell of the node and its cluster, and why a site is not served.
        public var statusAudience = Audience.local(extraNetworks: [])
        /// Public names under which they may see them, besides those of the other settings.
        public var statusNames: [HostName] = []

        /// How a request is logged.
        public enum LogFormat: String, CaseIterable, Sendable {
            /// As Apache and nginx do, and as GoAccess reads it.
            case combined
            /// An object a line.
            case json
        }

        /// Some of those who can open the site.
        public enum Audience: Hashable, Sendable {
            /// The node's own network, and these networks. Nobody who comes through a proxy.
            case local(extraNetworks: [IPNetwork])
            /// Whoever can open the site.
            case everyone
            /// No one, not even on the node itself.
            case nobody
        }
    }

    /// The status lights.
    public struct Lights: Hashable, Sendable {
        /// What shows the signals.
        public enum Output: String, CaseIterable, Sendable {
            /// Wired lights if their lines have names, and the ACT light: what there is of them.
            case auto
            /// Wired lights.
            case gpio
            /// The ACT light of the board.
            case act
            /// Coloured dots on the terminal.
            case terminal
            /// Nothing.
            case off
        }

        /// What shows the signals.
        public var output = Output.auto
        /// The hours in which they stay dark, and whether trouble is shown all the same; nil for none.
        public var quietHours: QuietHours?
    }

    /// The log.
    public struct Log: Hashable, Sendable {
        /// How much is written.
        public enum Level: String, CaseIterable, Sendable {
            case trace, debug, info, notice, warning, error, critical
        }

        /// The least important level that is written.
        public var level = Level.info
    }

    /// `[cluster]`
    public var cluster = Cluster()
    /// `[node]`
    public var node: NodeSettings
    /// `[floating]`
    public var floating = Floating()
    /// `[hooks]`
    public var hooks = Hooks()
    /// `[site]`
    public var site = Site()
    /// Each `[[protect]]`
    public var protect: [ProtectedArea] = []
    /// `[sites."blog.example.org"]`
    public var hosts: [VirtualHost] = []
    /// Each `[[app]]`
    public var apps: [App] = []
    /// Each `[[service]]`
    public var services: [Service] = []
    /// `[git]`
    public var git = Git()
    /// `[http]`
    public var http = HTTP()
    /// `[https]`
    public var https = HTTPS()
    /// `[lights]`
    public var lights = Lights()
    /// `[log]`
    public var log = Log()

    /// The defaults, for a node of this name.
    public init(nodeName: String) { node = NodeSettings(name: nodeName) }
}
