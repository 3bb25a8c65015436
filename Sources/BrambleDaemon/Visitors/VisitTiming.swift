internal import Outside

/// Adapts the timeout and the rate of one repeated request to an app's latency.
struct VisitTiming: Sendable {
    private let isApp: Bool
    /// The highest recent latency; nil before the first response, and after a timeout.
    private var peakLatency: Duration?
    /// The min idle time after the last response. It limits the checks to a fifth of a slow app's time.
    private(set) var pause = Duration.zero

    /// With the interval and the default delay of alerts, an alert arrives within a minute.
    private static let minTimeout = Duration.seconds(8)
    private static let maxTimeout = Duration.seconds(25)

    init(for subject: LANVisit.Subject) { isApp = if case .app = subject { true } else { false } }

    /// How long the next request may take.
    var timeout: Duration {
        guard isApp else { return Self.minTimeout }
        return peakLatency.map { min(max($0 * 3, Self.minTimeout), Self.maxTimeout) } ?? Self.maxTimeout
    }

    mutating func record(_ outcome: VisitRequest.Outcome, latency: Duration) {
        if outcome == .timedOut { peakLatency = nil }
        guard isApp, case .answered = outcome else { return }
        // The peak decays slowly, because a cache may make only some responses fast.
        (peakLatency, pause) = (max(latency, (peakLatency ?? .zero) * 0.99), latency * 4)
    }
}
