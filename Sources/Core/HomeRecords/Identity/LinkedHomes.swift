/// This home's identity, and the homes that it is linked with.
public struct LinkedHomes: Hashable, Sendable {
    /// This home's key pair. A home gets a new one each time it joins.
    public let identity: HomeIdentity
    /// All homes, this one and removed ones included.
    public let list: HomeList
    /// This home's entry.
    public let own: Home
    /// The other linked homes in the order of joining; empty once this home is removed.
    public let others: [Home]

    /// Creates the state; nil if the list lacks this home.
    public init?(identity: HomeIdentity, list: HomeList) {
        guard let own = list[identity.id] else { return nil }
        (self.identity, self.list, self.own) = (identity, list, own)
        others = own.isRemoved ? [] : list.active.filter { $0.id != own.id }
    }

    /// Whether this home follows others, and so must not change what the homes share.
    public var isFollowing: Bool { own.followsOnly && !others.isEmpty }

    /// The homes to keep a link to: the linked ones, and those that may not know of a removal yet.
    public var peers: [Home] {
        switch own.membership {
        case .active: others + list.all.filter { $0.membership == .removed }
        case .removed: list.active
        case .removalConfirmed: []
        }
    }

    /// Returns the part of the list that a home may read. Once either home is removed, that is only the removal.
    public func list(for peer: HomeID) -> HomeList {
        other(peer) != nil ? list : HomeList([own, list[peer]].compactMap { $0 }.filter(\.isRemoved))
    }

    /// Returns another linked home.
    public func other(_ id: HomeID) -> Home? { others.first { $0.id == id } }

    /// Returns another linked home by its name.
    public func other(named name: String) -> Home? { others.first { $0.name == name } }
}
