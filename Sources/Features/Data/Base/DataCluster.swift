internal import ControlAPI
internal import Wire

/// What a majority of etcd has confirmed: its members, Patroni's keys, and Bramble's own.
struct DataCluster: Equatable, Sendable {
    /// What a node's Patroni says about its PostgreSQL.
    struct Server: Decodable, Equatable, Sendable {
        struct Tags: Decodable, Equatable, Sendable {
            var engines: String?
        }

        var tags: Tags?
        var state: String?
        var replicationState: String?
        /// Its position in the write-ahead log, in bytes.
        var position: UInt64?

        var isStreaming: Bool { replicationState == "streaming" }

        enum CodingKeys: String, CodingKey {
            case tags, state
            case replicationState = "replication_state"
            case position = "xlog_location"
        }
    }

    static let scope = "bramble"
    static let copiesKey = "/bramble/copies"
    static let databasesKey = "/bramble/databases"
    static let enginesPrefix = "/bramble/engines/"
    static let patroniConfigKey = patroniPrefix + "config"
    static let initializeKey = patroniPrefix + "initialize"
    private static let patroniPrefix = "/service/\(scope)/"

    var placement = Placement()
    /// The nodes whose Patroni is running.
    var servers: [NodeID: Server] = [:]
    /// The engines that the etcd of each member runs with.
    var etcdEngines: [NodeID: String] = [:]
    /// The replicas that count for a synchronous commit.
    var synchronous: [NodeID] = []
    /// The size of each app's database, in bytes; nil until the primary has listed them.
    var databases: [String: UInt64]?
    /// Patroni's settings for all nodes.
    var patroniConfig: String?
    /// Whether they make a commit wait for a replica even if none is there.
    var isStrict = false
    /// Whether a Patroni has claimed the first `initdb`, and hasn't finished it. No app can have written yet.
    var isBootstrapping = false
    /// The etcd that has answered.
    let endpoint: IPAddress

    init(keys: [String: String], members: [Placement.Member], endpoint: IPAddress) {
        func decode<Value: Decodable>(_ type: Value.Type, _ key: String) -> Value? {
            keys[key].flatMap { try? JSONCoding.decode(type, from: $0.utf8) }
        }
        struct Sync: Decodable {
            let standbys: String?

            enum CodingKeys: String, CodingKey { case standbys = "sync_standby" }
        }
        struct Config: Decodable {
            let isStrict: Bool?

            enum CodingKeys: String, CodingKey { case isStrict = "synchronous_mode_strict" }
        }
        self.endpoint = endpoint
        isBootstrapping = keys[Self.initializeKey] == ""
        isStrict = decode(Config.self, Self.patroniConfigKey)?.isStrict == true
        placement = Placement(
            copies: (keys[Self.copiesKey] ?? "").split(separator: " ").compactMap { NodeID($0) }, members: members,
            primary: keys[Self.patroniPrefix + "leader"].flatMap(EngineAddress.node(in:)))
        placement.owners = keys.filter {
            $0.key.hasPrefix(FolderLeases.prefix) && $0.key.hasSuffix(FolderLeases.leaseSuffix)
        }
        .sorted { $0.key < $1.key }.compactMap { NodeID($0.value) }
        for member in members { etcdEngines[member.node] = keys[Self.enginesPrefix + "\(member.node)"] }
        for key in keys.keys where key.hasPrefix(Self.patroniPrefix + "members/") {
            if let node = EngineAddress.node(in: String(key.suffix(33))) { servers[node] = decode(Server.self, key) }
        }
        synchronous = (decode(Sync.self, Self.patroniPrefix + "sync")?.standbys ?? "").split(separator: ",")
            .compactMap { EngineAddress.node(in: String($0)) }
        (databases, patroniConfig) = (decode([String: UInt64].self, Self.databasesKey), keys[Self.patroniConfigKey])
    }

    /// Whether a commit should wait for a replica even if none is there. That starts once a replica can confirm, so that a first copy doesn't hold up the writes.
    var needsStrictMode: Bool {
        placement.copies.count == Placement.maxCopies && (isStrict || placement.survivesAnyLoss && !synchronous.isEmpty)
    }

    /// Whether the bootstrap is claimed, but every copy's Patroni is running and idle.
    var isBootstrapIdle: Bool { isBootstrapping && placement.copies.allSatisfy { servers[$0]?.state == "stopped" } }

    /// Returns how many bytes of the log a replica lacks; nil if that isn't known.
    func lag(of node: NodeID) -> UInt64? {
        guard let ahead = placement.primary.flatMap({ servers[$0]?.position }), let own = servers[node]?.position else {
            return nil
        }
        return ahead > own ? ahead - own : 0
    }

    /// Whether one of `nodes` has a replica that can take over from the primary.
    func hasSuccessor(among nodes: [NodeID]) -> Bool {
        synchronous.contains { nodes.contains($0) && placement.copies.contains($0) && servers[$0]?.isStreaming == true }
    }
}
