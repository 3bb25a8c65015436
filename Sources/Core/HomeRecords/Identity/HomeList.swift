package import Wire

/// All homes that were ever linked, as a state-based CRDT. Removed homes stay in it, so that no copy brings them back.
public struct HomeList: Hashable, Sendable {
    /// The maximum number of linked homes.
    public static let maxCount = 8
    /// No further home can be invited once the list has this many entries, removed ones included.
    public static let maxEntryCount = 100
    /// The maximum number of entries after a merge. It leaves room for concurrent invitations.
    static let maxMergedCount = 2 * maxEntryCount

    private var entries: [HomeID: Home] = [:]

    /// Creates a list.
    public init(_ homes: [Home] = []) { for home in homes { insert(home) } }

    /// All entries in the order of joining, with the names that they were given.
    public var all: [Home] { entries.values.sorted { ($0.position, $0.id) < ($1.position, $1.id) } }

    /// The linked homes in the order of joining. If homes were given the same name while apart, the later ones get the
    /// start of their ID as a suffix.
    public var active: [Home] {
        var homes = all.filter { !$0.isRemoved }
        var taken = Set(homes.map(\.name))
        for index in homes.indices where homes[..<index].contains(where: { $0.name == homes[index].name }) {
            let (stem, digits) = (homes[index].name.prefix(Home.maxNameLength - 17), homes[index].id.description)
            let names = (4...16).map { "\(stem)-\(digits.prefix($0))" }
            homes[index].name = names.first { taken.insert($0).inserted } ?? digits
        }
        return homes
    }

    /// The linked homes that were given the name of an earlier one.
    public var duplicates: [(givenName: String, home: Home)] {
        active.compactMap { home in entries[home.id].flatMap { $0.name == home.name ? nil : ($0.name, home) } }
    }

    /// The homes that were removed because a home that is still linked had used their code before.
    public var reusedCodes: [(kept: Home, removed: Home)] {
        active.flatMap { home in users(ofCodeOf: home).dropFirst().map { (kept: home, removed: $0) } }
    }

    /// The entry of a home, linked or removed.
    public subscript(id: HomeID) -> Home? { active.first { $0.id == id } ?? entries[id] }

    /// The position for a home that joins now.
    package var nextPosition: UInt32 { min(entries.values.map(\.position).max() ?? 0, .max - 1) + 1 }

    /// Adds a home, or merges its entry.
    ///
    /// Each part of a split cluster may have accepted the same code. All homes that used it after the first are removed.
    package mutating func insert(_ home: Home) {
        entries[home.id, default: home].merge(home)
        for later in users(ofCodeOf: home).dropFirst() { advance(later.id, to: .removed) }
    }

    /// Returns the homes that have joined with the same code as this one, removed ones included, earliest first.
    private func users(ofCodeOf home: Home) -> [Home] {
        guard let invitation = home.admission?.invitation else { return [] }
        return entries.values.filter { $0.admission?.invitation == invitation }.sorted {
            ($0.admission?.time ?? 0, $0.id) < ($1.admission?.time ?? 0, $1.id)
        }
    }

    /// Gives a home another name.
    package mutating func rename(_ id: HomeID, to name: String, at time: UInt32 = 0) {
        guard var home = entries[id] else { return }
        (home.name, home.nameVersion) = (name, Self.version(after: home.nameVersion, at: time))
        entries[id] = home
    }

    /// Gives a home other addresses.
    package mutating func setAddresses(of id: HomeID, to addresses: [HomeAddress], at time: UInt32 = 0) {
        guard var home = entries[id], home.addresses != addresses else { return }
        (home.addresses, home.addressVersion) = (addresses, Self.version(after: home.addressVersion, at: time))
        entries[id] = home
    }

    /// A hybrid logical time in seconds since 1970. The top of the range is reserved for its logical part.
    private static func version(after known: UInt32, at time: UInt32) -> UInt32 {
        max(min(known, .max - 1) + 1, min(time, .max - 1 << 24))
    }

    /// Removes a home, or records that its removal is known on both sides.
    package mutating func advance(_ id: HomeID, to membership: Home.Membership) { entries[id]?.advance(to: membership) }

    /// Merges the list that a home has sent, as far as that home may change anything.
    ///
    /// A follow-only home may leave and may change its own addresses. Everything else in its list is ignored, because it
    /// could have made that up. A removed home may only confirm its removal.
    package mutating func merge(_ other: HomeList, from sender: HomeID) {
        guard let known = entries[sender] else { return }
        if !known.isRemoved, !known.followsOnly {
            for home in other.all where entries[home.id] != nil || entries.count < Self.maxMergedCount { insert(home) }
            // Homes that were apart may each have admitted an eighth one. The latest ones lose.
            for home in active.dropFirst(Self.maxCount) { advance(home.id, to: .removed) }
        }
        guard let claimed = other.entries[sender] else { return }
        if !known.isRemoved { entries[sender]?.mergeAddresses(of: claimed) }
        if claimed.isRemoved { advance(sender, to: .removalConfirmed) }
    }
}

extension ByteWriter {
    package mutating func writeHomeList(_ list: HomeList) {
        let homes = list.all
        writeInteger(UInt16(clamping: homes.count))
        for home in homes { writeHome(home) }
    }
}

extension ByteReader {
    package mutating func readHomeList() throws(DecodeError) -> HomeList {
        let count = try readInteger(UInt16.self)
        guard count <= 2 * HomeList.maxMergedCount else { throw .badValue }
        var homes: [Home] = []
        for _ in 0..<count { homes.append(try readHome()) }
        return HomeList(homes)
    }
}
