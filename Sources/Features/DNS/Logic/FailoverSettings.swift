public import HomeRecords
public import Wire

/// What one run of ``Failover`` works with. When any of it changes, a new state machine starts.
public struct FailoverSettings: Hashable, Sendable {
    /// This home.
    public var own: HomeID
    /// The homes that have the DNS credentials, this one included, preferred one first.
    public var homes: [HomeID]
    /// The names of homes, for messages.
    public var homeNames: [HomeID: String] = [:]
    /// The IDs that this home had before it joined other homes.
    public var formerIDs: Set<HomeID> = []
    /// The homes that were removed. Their names are free to take.
    public var removed: Set<HomeID> = []
    /// The names that point to the first home that works.
    public var names: [String]
    /// The name that always points to this home.
    public var ownName: String?
    /// Whether A records are written.
    public var writesIPv4 = true
    /// Whether AAAA records are written.
    public var writesIPv6 = true
    /// The TTL in seconds.
    public var ttl: UInt32 = 60
    /// How long a preferred home must work before it gets the names back.
    public var failBackDelay = Duration.seconds(600)
    /// Whether the provider can keep an ``OwnerRecord``. If not, failover is best effort.
    public var hasWitness = true
    /// Whether the provider deletes names that get no updates. It only counts without a witness.
    public var namesExpire = false
    /// Whether the provider is known not to count an update without a change as abuse.
    public var allowsEarlyRefresh = false

    /// Creates settings with defaults for the rest.
    public init(own: HomeID, homes: [HomeID], names: [String]) {
        (self.own, self.homes, self.names) = (own, homes, names)
    }

    /// Whether no other home can have the names.
    public var isAlone: Bool { homes.count == 1 }

    /// Whether records of this address's version are written.
    public func writes(_ address: IPAddress) -> Bool { address.isIPv4 ? writesIPv4 : writesIPv6 }

    /// Whether an ID is, or was, this home's.
    public func isOwn(_ home: HomeID) -> Bool { home == own || formerIDs.contains(home) }

    /// Whether a record belongs to a Bramble that isn't linked with this one.
    public func isForeign(_ record: OwnerRecord) -> Bool {
        if homes.contains(record.owner) || isOwn(record.owner) { return false }
        // Two homes that have removed each other while apart mustn't take the names in turn.
        return !removed.contains(record.owner) || record.reason == .removal && record.previous.map(isOwn) == true
    }

    /// The name of a home, for messages.
    public func name(of home: HomeID) -> String { homeNames[isOwn(home) ? own : home] ?? home.description }

    var others: [HomeID] { homes.filter { $0 != own } }

    /// The homes that are preferred to this one.
    var preferred: ArraySlice<HomeID> { homes.prefix { $0 != own } }
}
