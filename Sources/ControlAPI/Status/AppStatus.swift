/// An app and its copies, as one node sees them.
public struct AppStatus: Codable, Hashable, Sendable {
    /// The app on one node, or a server outside the cluster that answers for it.
    public struct Instance: Codable, Hashable, Sendable {
        /// What a copy does.
        public enum State: String, Codable, Sendable {
            /// It gets requests.
            case up
            /// It gets none, because something is wrong with it.
            case down
            /// It is out of service, alone or with its node.
            case draining
            /// It gets requests only if no copy can answer.
            case backup
        }

        /// The node's ID; empty for a server outside the cluster.
        public var node: String
        /// The node's name, or the server's address.
        public var name: String
        /// What it does.
        public var state: State
        /// For how long that has been so, in seconds.
        public var sinceSeconds: UInt64
        /// What is wrong; nil if nothing is.
        public var problem: String?
        /// How many requests of this node's visitors it has been given.
        public var requests: UInt64 = 0
        /// How many of them it hasn't answered.
        public var failures: UInt64 = 0
        /// How many it is answering now, for the visitors of all nodes.
        public var underWay = 0
        /// The first digits of its program's release, if that was published; nil if not.
        public var release: String?
        /// The same of a release that didn't answer its check there; nil for none.
        public var refusedRelease: String?
        /// What it did in the last hour for the visitors of all nodes; nil if an earlier version says this.
        public var hour: AppTrafficStats?
        /// The same for the last ten seconds.
        public var now: AppTrafficStats?
        /// True if its node is off or can't be reached; else nil.
        public var absent: Bool?

        /// A copy that has done nothing yet.
        public init(node: String, name: String, state: State, sinceSeconds: UInt64, problem: String? = nil) {
            (self.node, self.name, self.state) = (node, name, state)
            (self.sinceSeconds, self.problem) = (sinceSeconds, problem)
        }

        enum CodingKeys: String, CodingKey {
            case node, name, state, problem, requests, failures, release, hour, now, absent
            case sinceSeconds = "since_seconds"
            case underWay = "under_way"
            case refusedRelease = "refused_release"
        }
    }

    /// Its name in the settings.
    public var name: String
    /// Where visitors find it: paths and hosts.
    public var places: [String]
    /// The port at which it listens on each node.
    public var port: UInt16
    /// Its copies, by the names of their nodes, and then the servers that answer if none of them can.
    public var copies: [Instance]
    /// The first digits of the release that all nodes are to run; nil if nobody has published a program.
    public var release: String?
    /// The releases of its program, the current one first; nil if there are none.
    public var releases: [ReleaseStatus]?
    /// Nodes whose settings don't have the app; nil if there are none.
    public var missing: [String]?
    /// How many requests wait on all nodes until a copy has room for them.
    public var waiting: Int?
    /// How many requests a copy gets at once from each node; nil if there is no limit.
    public var limit: Int?
    /// What all copies and backups did together in the last hour; nil if an earlier version says this.
    public var hour: AppTrafficStats?
    /// The same for the last ten seconds.
    public var now: AppTrafficStats?

    /// All of it.
    public init(name: String, places: [String], port: UInt16, copies: [Instance], waiting: Int? = nil) {
        (self.name, self.places, self.port) = (name, places, port)
        (self.copies, self.waiting) = (copies, waiting)
    }
}
