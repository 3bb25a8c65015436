public import ClusterState
public import NodeCore
internal import Registry
public import Wire

/// The settings of one node: the contents of `bramble.toml`, with defaults for everything it omits.
public struct Configuration: Hashable, Sendable {
    /// The `[cluster]` section: the cluster's keys and peer discovery.
    public struct Cluster: Hashable, Sendable {
        /// The cluster keys; nil if the file has none, in which case the node gets one by pairing.
        public var sealingKeys: SealingKeys?
        /// Whether nodes without a key may join: automatically in the first minutes, later with `bramble admit`.
        public var allowsPairing = true
        /// The UDP port for gossip and election.
        public var port: UInt16 = 7373
        /// Static peer addresses to contact in addition to discovered nodes.
        public var peers: [SocketAddress] = []
        /// The names of the interfaces to gossip on; empty for all suitable ones.
        public var interfaces: [String] = []
        /// Whether datagrams go only to `peers`, for networks without broadcast and multicast.
        public var unicastOnly = false
    }

    /// The `[node]` section: this node's name and local paths.
    public struct NodeSettings: Hashable, Sendable {
        /// The node's display name.
        public var name: String
        /// The directory for the node's identity, boot counter, known peers and object store.
        public var dataDirectory = "/var/lib/bramble"
        /// The path of the control socket.
        public var controlSocket = "/run/bramble/control.sock"
        /// The cluster settings that this node takes from its own file. A key such as `app` covers all its entries.
        public var ownSettings: [SettingKey] = []
    }

    /// The `[site]` section: the site's source directory and how it is served.
    public struct Site: Hashable, Sendable {
        /// The directory that is published as the site's release.
        public var directory = "/var/lib/bramble/site"
        /// The page served for paths without a file, relative to the site root; empty for "404 Not Found".
        public var fallback = ""
        /// Whether directories without an index page get a directory listing.
        public var hasListings = false
    }

    /// A `[[protect]]` section: a part of the site that requires a user name and password.
    public struct ProtectedArea: Hashable, Sendable {
        /// The path prefix; `/` protects the whole site.
        public var path = ""
        /// The bcrypt password hashes by user name. Never displayed.
        public var users: [String: String] = [:]

        /// Creates an area; a valid one needs at least one user.
        public init(path: String = "", users: [String: String] = [:]) { (self.path, self.users) = (path, users) }
    }

    /// A `[sites."…"]` section: a host that has its own site instead of the main one.
    public struct VirtualHost: Hashable, Sendable {
        /// The primary host name.
        public var host: HostName
        /// Additional host names for the same site.
        public var aliases: [HostName] = []
        /// How the site is served; `directory` is unused.
        public var site = Site()

        /// Creates a virtual host with default settings.
        public init(_ host: HostName) { self.host = host }
    }

    /// The `[git]` section: how a site pushed with git is built and published.
    public struct Git: Hashable, Sendable {
        /// The branch to publish; empty for `main`, or `master` if there is no `main`.
        public var branch = ""
        /// The folder to publish, relative to the repository root; empty for the whole repository.
        public var folder = ""
        /// The shell command that builds `folder`; empty for none.
        public var buildCommand = ""
        /// The container image that the build runs in; empty for none.
        public var image = ""
        /// The version of Hugo for the build; empty or `installed` for the node's own.
        public var hugoVersion = ""
        /// How long the build may take.
        public var buildTimeout = Duration.seconds(600)
    }

    /// The `[http]` section: the web server.
    public struct HTTP: Hashable, Sendable {
        /// The TCP port.
        public var port: UInt16 = 80
        /// The addresses to listen on; empty for all.
        public var addresses: [IPAddress] = []
        /// How long in-flight requests get to finish when the node drains or stops.
        public var drainTimeout = Duration.seconds(10)
        /// The proxies that are trusted to report the client's address.
        public var trustedProxies: [IPNetwork] = []
        /// The proxies that are also trusted to tell apps which user has signed in.
        public var signInProxies: [IPNetwork] = []
        /// Where requests are logged: `"off"`, `"journal"`, or the path of a file.
        public var accessLog = "off"
        /// The format of the access log.
        public var logFormat = LogFormat.combined
        /// Whether client addresses are truncated in the access log.
        public var truncatesLoggedAddresses = false
        /// The connection limits, size limits and timeouts for clients.
        public var limits = Limits()
        /// The clients that may see the node and cluster status under `/.bramble/`, and why a site is not served.
        public var statusAudience = Audience.local(extraNetworks: [])
        /// Public host names that also serve the status pages, in addition to the names in other settings.
        public var statusNames: [HostName] = []

        /// An access log format.
        public enum LogFormat: String, CaseIterable, Sendable {
            /// The combined log format of Apache and nginx, which GoAccess reads.
            case combined
            /// One JSON object per line.
            case json
        }

        /// The set of clients that may see the status pages.
        public enum Audience: Hashable, Sendable {
            /// The node's own network plus the given networks, excluding proxied requests.
            case local(extraNetworks: [IPNetwork])
            /// Every client that can reach the site.
            case everyone
            /// No client, not even on the node itself.
            case nobody
        }
    }

    /// The `[lights]` section: the status lights.
    public struct Lights: Hashable, Sendable {
        /// The device that shows the node's state.
        public enum Output: String, CaseIterable, Sendable {
            /// Whatever is available: GPIO LEDs if their lines are named, and the ACT LED.
            case auto
            /// LEDs wired to GPIO pins.
            case gpio
            /// The board's ACT LED.
            case act
            /// Coloured dots on the terminal.
            case terminal
            /// No output.
            case off
        }

        /// The device that shows the node's state.
        public var output = Output.auto
        /// The hours in which the lights stay off, and whether faults still show; nil for none.
        public var quietHours: QuietHours?
    }

    /// The `[log]` section.
    public struct Log: Hashable, Sendable {
        /// A log level.
        public enum Level: String, CaseIterable, Sendable {
            case trace, debug, info, notice, warning, error, critical
        }

        /// The minimum level that is logged.
        public var level = Level.info
    }

    /// `[cluster]`
    @Boxed public var cluster = Cluster()
    /// `[node]`
    @Boxed public var node: NodeSettings
    /// `[floating]`
    @Boxed public var floating = Floating()
    /// `[site]`
    @Boxed public var site = Site()
    /// Each `[[protect]]`: the paths that need a password.
    public var protect: [ProtectedArea] = []
    /// The paths that stay closed in a release after their `[[protect]]` is gone, by the prefix of its ID.
    public var closedPaths: [UInt64: [String]] = [:]
    /// Each `[sites."blog.example.org"]`: the virtual hosts.
    public var hosts: [VirtualHost] = []
    /// Each `[[app]]`
    public var apps: [App] = []
    /// Each `[[service]]`
    public var services: [Service] = []
    /// `[git]`
    @Boxed public var git = Git()
    /// `[http]`
    @Boxed public var http = HTTP()
    /// `[https]`
    @Boxed public var https = HTTPS()
    /// `[dashboard]`
    @Boxed public var dashboard = DashboardSettings()
    /// How long a failure must last until it is reported.
    public var alertDelay = Duration.seconds(30)
    /// `[lights]`
    @Boxed public var lights = Lights()
    /// `[log]`
    public var log = Log()
    /// The features' values that differ from their defaults, by name.
    private var featureValues: [String: AnyValue] = [:]

    /// Creates the default configuration for a node with the given name.
    public init(nodeName: String) { node = NodeSettings(name: nodeName) }

    /// A feature's value. The feature wraps this in a property, whose key path its settings use.
    public subscript<Value: Hashable & Sendable>(feature name: String, default defaultValue: Value) -> Value {
        get { featureValues[name]?.base as? Value ?? defaultValue }
        set { featureValues[name] = newValue == defaultValue ? nil : AnyValue(newValue) }
    }
}
