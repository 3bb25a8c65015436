/// One of the linked homes, as this home sees it.
struct HomeStatus: Codable, Hashable, Sendable {
    /// The home's name.
    var name: String
    /// The home's ID, in 16 hexadecimal digits.
    var id: String
    /// Whether it is this home.
    var isSelf: Bool
    /// Whether the link to it is up. Always true for this home.
    var reachable: Bool
    /// Whether the home can't change anything.
    var followsOnly: Bool
    /// Where other homes dial it; empty if it only dials out.
    var addresses: [String]
    /// When `reachable` last changed, in seconds since 1970; nil if the clock wasn't set.
    var since: UInt64?
    /// The seconds since then. Without a clock, they count from when this node learned of it.
    var sinceSeconds: UInt64?
    /// Why the link is down, in full sentences.
    var problem: String?
    /// While the link is down: the name of a home that has links to both, and passes changes on.
    var through: String?
    /// The release that the home last reported.
    var release: String?
    /// For this home: the name of the node that keeps the links.
    var worker: String?
    /// For this home: true if it has left or was removed.
    var removed: Bool?

    enum CodingKeys: String, CodingKey {
        case name, id, reachable, addresses, since, problem, through, release, worker, removed
        case isSelf = "is_self"
        case followsOnly = "follow_only"
        case sinceSeconds = "since_seconds"
    }
}

/// The result of `bramble home list`.
struct HomesReport: Codable, Hashable, Sendable {
    /// The homes in the order of joining; empty until a command has named this home.
    var homes: [HomeStatus]
    /// The names of the homes whose invitations are open.
    var invited: [String] = []
    /// The host names of the tunnels that all homes run, which don't work as a home's address; nil if none is known.
    var sharedNames: [String]?

    enum CodingKeys: String, CodingKey {
        case homes, invited
        case sharedNames = "shared_names"
    }
}
