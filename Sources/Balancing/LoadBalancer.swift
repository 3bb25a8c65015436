public import Wire

/// How requests for an app are spread over its copies.
public enum Balance: String, CaseIterable, Sendable {
    /// A node uses its own copy, and the least busy other one if its own can't answer.
    case nearest
    /// Each copy in turn.
    case roundRobin = "round-robin"
    /// A visitor always gets the same copy, for as long as that can answer.
    case sticky
}

/// The copies of one app, as one node sees them. It decides which of them gets the next request.
public struct AppCopies: Sendable {
    /// The app on one node.
    public struct Copy: Hashable, Sendable {
        /// Its node.
        public let node: NodeID
        /// Why it gets no requests; nil if it does.
        public internal(set) var problem: CopyProblem?
        /// Since when that is so.
        public internal(set) var since: Instant
        /// Whether it has been taken out of service, alone or with its node.
        public internal(set) var isResting = false
        /// Whether it is certain that its whole computer is out of reach.
        public internal(set) var hasVanished = false
        /// How many requests it is answering in all, as its own node says.
        var load = 0
        /// It has failed here: until then, it doesn't count what its node says.
        var doubtedUntil = Instant.zero
    }

    /// What becomes of a request.
    public enum Choice: Hashable, Sendable {
        /// The copy at this place in ``copies`` gets it.
        case copy(Int)
        /// It has to wait until a copy has less to do.
        case busy
        /// No copy can answer.
        case nobody
    }

    /// The node that looks at them.
    public let own: NodeID
    /// How requests are spread.
    public var balance: Balance
    /// How many requests of this node a copy gets at once.
    public var limit: Int
    /// The copies that are known, in the order of their nodes.
    public private(set) var copies: [Copy] = []
    /// Where this node's copy is among them.
    private var home: Int?

    /// How long a copy that has failed gets nothing, although its own node finds it well.
    private static let doubt = Duration.seconds(1)

    /// No copy yet.
    public init(own: NodeID, balance: Balance, limit: Int = .max) {
        (self.own, self.balance, self.limit) = (own, balance, limit)
    }

    /// The copy on this node; nil if none is known.
    public subscript(node: NodeID) -> Copy? { copies.first { $0.node == node } }

    /// Somebody has looked at a copy: its own node, or this one at its own.
    public mutating func note(_ report: CopyReport, of node: NodeID, at now: Instant) {
        var copy = self[node] ?? Copy(node: node, since: now)
        if copy.problem == nil, copy.isResting != report.isResting { copy.since = now }
        (copy.isResting, copy.load) = (report.isResting, Int(report.load))
        let isDoubted = copy.problem != nil && report.problem == nil && now < copy.doubtedUntil
        if !isDoubted, (copy.problem == nil) != (report.problem == nil) { copy.since = now }
        if !isDoubted { (copy.problem, copy.hasVanished) = (report.problem, false) }
        set(copy)
    }

    private mutating func set(_ copy: Copy) {
        if let index = copies.firstIndex(where: { $0.node == copy.node }) {
            copies[index] = copy
        } else {
            copies.insert(copy, at: copies.firstIndex { $0.node > copy.node } ?? copies.endIndex)
            home = copies.firstIndex { $0.node == own }
        }
    }

    /// This node can't be reached. Its copy stays in the list, so the status can show how long it has been down.
    public mutating func miss(_ node: NodeID, at now: Instant) {
        guard var copy = self[node] else { return }
        if copy.problem == nil { copy.since = now }
        (copy.problem, copy.hasVanished, copy.doubtedUntil) = (.absent, true, .zero)
        set(copy)
    }

    /// This node has the app no more.
    public mutating func forget(_ node: NodeID) {
        copies.removeAll { $0.node == node }
        home = copies.firstIndex { $0.node == own }
    }

    /// A copy could not be reached: it gets nothing more until its next check finds it well.
    public mutating func failed(
        _ node: NodeID, _ problem: CopyProblem, hasVanished: Bool = false, at now: Instant
    ) {
        guard var copy = self[node], copy.problem != .absent else { return }
        if copy.problem == nil { copy.since = now }
        (copy.problem, copy.doubtedUntil) = (problem, now.advanced(by: node == own ? .zero : Self.doubt))
        copy.hasVanished = copy.hasVanished || hasVanished
        set(copy)
    }

    /// The copy that gets the next request of a visitor, who is known by a number.
    ///
    /// `turn` is another one for each request. `tried` have just failed at this one. `underWay` says how many requests of this node the
    /// copy at a place is answering.
    public func choose(
        for visitor: UInt64 = 0, turn: Int, besides tried: [NodeID] = [], underWay: (Int) -> Int
    ) -> Choice {
        if balance == .nearest, let home, isFit(home, tried), !copies[home].isResting, underWay(home) < limit {
            return .copy(home)
        }
        let well = copies.indices.filter { isFit($0, tried) }
        // Out of service is better than nothing.
        let rested = well.filter { !copies[$0].isResting }
        let candidates = rested.isEmpty ? well : rested
        if candidates.isEmpty { return .nobody }
        if balance == .sticky {
            let chosen = candidates.max {
                Self.weight(copies[$0].node, visitor) < Self.weight(copies[$1].node, visitor)
            }
            return chosen.flatMap { underWay($0) < limit ? .copy($0) : nil } ?? .busy
        }
        let free = candidates.filter { underWay($0) < limit }
        if free.isEmpty { return .busy }
        guard balance == .nearest else { return Self.inTurn(free, turn) }
        let busyness = free.map { max(copies[$0].load, underWay($0)) }
        // Of those that have the same to do, each in turn.
        let least = busyness.min()
        return Self.inTurn(zip(free, busyness).filter { $0.1 == least }.map(\.0), turn)
    }

    private func isFit(_ index: Int, _ tried: [NodeID]) -> Bool {
        copies[index].problem == nil && (tried.isEmpty || !tried.contains(copies[index].node))
    }

    private static func inTurn(_ places: [Int], _ turn: Int) -> Choice {
        .copy(places[Int(UInt(bitPattern: turn) % UInt(places.count))])
    }

    /// The highest one wins: all nodes come to the same copy, and when one is gone, only its visitors move.
    private static func weight(_ node: NodeID, _ visitor: UInt64) -> UInt64 {
        var random = SeededGenerator(seed: node.high ^ visitor &* 0x9E37_79B9_7F4A_7C15)
        return random.next()
    }
}
