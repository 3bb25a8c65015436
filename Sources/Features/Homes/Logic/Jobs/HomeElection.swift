public import HomeRecords
public import Wire

/// Picks the working home, which runs sources and mirrors for all: the first full home that is linked and can run them.
///
/// Each home decides alone. Homes that can't reach each other both work.
public struct HomeElection: Sendable {
    /// How long a home may be away before another replaces it. It allows for a restart, and for a new worker.
    public static let takeoverDelay = Duration.seconds(30)

    private var absentSince: [HomeID: Instant] = [:]
    /// Whether every other home has once been heard, or been away for the delay.
    private var hasHeardAll = false
    /// Whether the choice may change by time alone.
    public private(set) var isWaiting = false

    /// Creates the election of a worker that has just started.
    public init() {}

    /// Returns the working home; nil if there is none. This home first waits for the states of the others, which
    /// may have worked in its absence.
    /// - Parameters:
    ///   - candidates: The full homes in the order of joining.
    ///   - own: This home.
    ///   - available: The other homes that can run jobs and are linked, directly or through another home.
    ///   - now: The time.
    public mutating func choose(among candidates: [HomeID], own: HomeID, available: Set<HomeID>, at now: Instant)
        -> HomeID?
    {
        let absent = candidates.filter { $0 != own && !available.contains($0) }
        absentSince = Dictionary(absent.map { ($0, absentSince[$0] ?? now) }) { first, _ in first }
        let gone = absent.filter { absentSince[$0, default: now].duration(to: now) >= Self.takeoverDelay }
        isWaiting = gone.count < absent.count
        hasHeardAll = hasHeardAll || !isWaiting
        let first = candidates.first { !gone.contains($0) }
        return first == own && !hasHeardAll ? nil : first
    }
}
