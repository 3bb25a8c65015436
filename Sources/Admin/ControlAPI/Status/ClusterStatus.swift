/// The cluster as one node sees it.
public struct ClusterStatus: Codable, Hashable, Sendable {
    /// The fingerprint of the key that seals (encrypts) messages to all nodes; nil without a key.
    public var keyFingerprint: String?
    /// The cluster keys and which members have them; nil without a key.
    public var keys: KeyStatus?
    /// All known members including this node, sorted by ID.
    public var members: [MemberStatus]

    /// Creates a cluster status.
    public init(
        keyFingerprint: String? = nil, members: [MemberStatus]
    ) {
        self.keyFingerprint = keyFingerprint
        self.members = members
    }

    enum CodingKeys: String, CodingKey {
        case members, keys
        case keyFingerprint = "key_fingerprint"
    }
}

/// A member of the cluster.
public struct MemberStatus: Codable, Hashable, Sendable {
    /// A member's SWIM liveness state.
    public enum State: String, CaseIterable, Codable, Sendable {
        case alive, suspect, dead, left
    }

    /// The node ID: 32 hexadecimal digits.
    public var id: String
    /// The node's display name.
    public var name: String
    /// The source address of the member's datagrams, such as `192.168.1.21:7373`.
    public var address: String
    /// The liveness state.
    public var state: State
    /// The time in the current state, in seconds.
    public var sinceSeconds: UInt64
    /// Whether the member reports that it is able to serve.
    public var isServing: Bool
    /// Whether the member is drained.
    public var isDraining: Bool
    /// True if the member is drained but still serving clients; nil otherwise, or from an older version.
    public var isFinishingRequests: Bool?
    /// The ID prefix of the release that the member serves; nil if it has none.
    public var release: String?
    /// That release's number; nil if nothing was published, or from an older version.
    public var releaseNumber: UInt64?
    /// Whether the member takes part in release replication; nil from an older version.
    public var replicatesSite: Bool?
    /// Whether the member is the reporting node.
    public var isSelf: Bool

    /// Creates a member status.
    public init(
        id: String, name: String, address: String, state: State, sinceSeconds: UInt64, isServing: Bool,
        isDraining: Bool, release: String? = nil, isSelf: Bool
    ) {
        self.id = id
        self.name = name
        self.address = address
        self.state = state
        self.sinceSeconds = sinceSeconds
        self.isServing = isServing
        self.isDraining = isDraining
        self.release = release
        self.isSelf = isSelf
    }

    /// The address without its port.
    public var host: String {
        guard let colon = address.lastIndex(of: ":") else { return address }
        let host = address[..<colon]
        return host.hasPrefix("[") ? String(host.dropFirst().dropLast()) : String(host)
    }

    enum CodingKeys: String, CodingKey {
        case id, name, address, state, release
        case sinceSeconds = "since_seconds"
        case isServing = "serving"
        case isDraining = "draining"
        case isFinishingRequests = "finishing"
        case isSelf = "self"
        case releaseNumber = "release_number"
        case replicatesSite = "shares_site"
    }
}
