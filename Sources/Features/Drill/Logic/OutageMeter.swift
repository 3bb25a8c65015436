internal import Membership
internal import Wire

/// Measures the longest gap between responses at the floating address, until a member has gone.
struct OutageMeter: Sendable {
    /// How long the owner has to pull a plug.
    static let plugSeconds: UInt16 = 120
    private static let recoveryTimeout = Duration.seconds(20)

    private let before: [Member]
    private var deadline: Instant
    private var lastResponseAt: Instant
    private var maxGap = Duration.zero
    private var loss: (names: [String], at: Instant)?

    /// Starts to wait for the loss of a present member.
    init(members: [Member], at now: Instant) {
        before = members.filter(\.state.isPresent)
        (lastResponseAt, deadline) = (now, now.advanced(by: .seconds(Self.plugSeconds)))
    }

    /// The time between requests. All nodes together send at most 200 a second.
    var requestInterval: Duration { .milliseconds(max(20, 5 * before.count)) }

    /// Records an HTTP response. Server errors belong to the outage.
    mutating func recordResponse(status: Int, at now: Instant) {
        guard status < 500 else { return }
        (lastResponseAt, maxGap) = (now, max(maxGap, lastResponseAt.duration(to: now)))
    }

    /// Takes the current members. Returns how the drill ends, or nil while the measurement goes on.
    mutating func update(members: [Member], isLinkDown: Bool, at now: Instant)
        -> (phase: DrillReport.Phase, outage: DrillReport.Outage?)?
    {
        guard !isLinkDown else { return (.interrupted, nil) }
        let gone = before.filter { old in !members.contains { $0.id == old.id && $0.state.isPresent } }
        if loss == nil, !gone.isEmpty {
            (loss, deadline) = ((gone.map(\.info.name), now), now.advanced(by: Self.recoveryTimeout))
        }
        let hasRecovered = loss.map { lastResponseAt > $0.at.advanced(by: .seconds(1)) } == true
        guard hasRecovered || deadline <= now else { return nil }
        // To a node that is cut off, the others seem to be unplugged.
        if before.count > 2, members.count(where: { $0.state == .alive }) == 1 { return (.interrupted, nil) }
        let milliseconds = hasRecovered ? UInt32(clamping: Int(maxGap / .milliseconds(1))) : nil
        return (.done, loss.map { .init(unplugged: $0.names, milliseconds: milliseconds) })
    }
}
