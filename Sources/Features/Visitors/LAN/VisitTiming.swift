/// Adapts the timeout and the rate of one repeated request to an app's latency.
struct VisitTiming: Sendable {
    private let isApp: Bool
    /// The highest recent latency or timeout; nil before the first one.
    private var peakLatency: Duration?
    /// The min idle time after a success. It limits the checks to a fifth of a slow app's time.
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
        guard isApp, !outcome.isClosed else { return }
        // The peak halves in about a day, because a cache may make most responses fast.
        (peakLatency, pause) = (max(latency, (peakLatency ?? .zero) * 0.9999), latency * 4)
    }
}
