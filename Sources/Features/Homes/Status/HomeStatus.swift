/// One of the linked homes, as this home sees it.
public struct HomeStatus: Codable, Hashable, Sendable {
    /// The home's name.
    public var name: String
    /// The home's ID, in 16 hexadecimal digits.
    public var id: String
    /// Whether it is this home.
    public var isSelf: Bool
    /// Whether the link to it is up. Always true for this home.
    public var reachable: Bool
    /// Whether the home can't change anything.
    public var followsOnly: Bool
    /// Where other homes dial it; empty if it only dials out.
    public var addresses: [String]
    /// When `reachable` last changed, in seconds since 1970; nil if the clock wasn't set.
    public var since: UInt64?
    /// The seconds since then. Without a clock, they count from when this node learned of it.
    public var sinceSeconds: UInt64?
    /// Why the link is down, in full sentences.
    public var problem: String?
    /// While the link is down: the name of a home that has links to both, and passes changes on.
    public var through: String?
    /// The release that the home last reported.
    public var release: String?
    /// For this home: the name of the node that keeps the links.
    public var worker: String?
    /// For this home: true if it has left or was removed.
    public var removed: Bool?

    /// Creates a status.
    public init(name: String, id: String, isSelf: Bool, reachable: Bool, followsOnly: Bool, addresses: [String]) {
        (self.name, self.id, self.isSelf, self.reachable) = (name, id, isSelf, reachable)
        (self.followsOnly, self.addresses) = (followsOnly, addresses)
    }

    enum CodingKeys: String, CodingKey {
        case name, id, reachable, addresses, since, problem, through, release, worker, removed
        case isSelf = "is_self"
        case followsOnly = "follow_only"
        case sinceSeconds = "since_seconds"
    }
}

/// The result of `bramble home list`.
public struct HomesReport: Codable, Hashable, Sendable {
    /// The homes in the order of joining; empty until a command has named this home.
    public var homes: [HomeStatus]
    /// The names of the homes whose invitations are open.
    public var invited: [String]
    /// The host names of the tunnels that all homes run, which don't work as a home's address; nil if none is known.
    public var sharedNames: [String]?

    /// Creates a report.
    public init(homes: [HomeStatus], invited: [String] = []) { (self.homes, self.invited) = (homes, invited) }

    enum CodingKeys: String, CodingKey {
        case homes, invited
        case sharedNames = "shared_names"
    }
}
