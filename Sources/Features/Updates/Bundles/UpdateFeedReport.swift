internal import Alerting
internal import FeatureKit
internal import JobCoordination
internal import LinuxPlatform
internal import NodeCore
internal import Settings
internal import Updates

/// What any node tells the owner about `[update] from`.
struct UpdateFeedReport {
    /// After so many failures in a row, the backoffs add up to about a day.
    private static let failuresForAlert = 14
    /// A version that installs itself is only announced if it still waits after 25 hours, at the default delay.
    static let overdueFactor = 3000

    /// A later version that a card needs, and that is neither blocked nor refused.
    let available: UpdateFeedState.Offer?
    /// Why the last look or download has failed, or why `available` doesn't install itself, in full sentences.
    let problem: String?
    let conditions: [Condition]
    /// Whether any node that is on is a card.
    let hasCards: Bool

    /// Returns nil unless `[update] from` is set.
    init?(_ view: NodeView) {
        let settings = view.configuration.update
        guard !settings.feedURL.isEmpty, let node = view.node else { return nil }
        self.init(
            UpdateFeedState(node.records.jobState(UpdateFeedState.key), url: settings.feedURL), settings: settings,
            policy: FeedPolicy(node), minuteOfDay: WallClock.minuteOfDay())
    }

    init(_ state: UpdateFeedState, settings: UpdateSettings, policy: FeedPolicy, minuteOfDay: Int?) {
        let (found, refusal) = (state.available(under: policy), state.refusal(under: policy))
        let obstacle = found.flatMap { version, offer in
            policy.obstacle(to: version, for: offer.compatible, window: settings.window, minuteOfDay: minuteOfDay)
        }
        let waiting = settings.installs ? obstacle : nil
        (available, hasCards) = (found?.offer, !policy.systems.isEmpty)
        problem =
            (refusal ?? state.problem).map { TerminalText.escape($0) }
            ?? found.flatMap { version, _ in waiting.map { "Version \(version) is available. \($0)" } }

        let isFailing = refusal != nil || state.failures >= Self.failuresForAlert
        var conditions = isFailing ? [Condition(.updateFeed, message: problem ?? "")] : []
        if let version = found?.version.text {
            let message =
                (waiting.map { $0 + " " } ?? "") + "Install it on the dashboard, or with `sudo bramble update`."
            let offer = Condition(.updateAvailable, version, message: message).withoutWarning
            conditions.append(offer.with(\.delayFactor, settings.installs ? Self.overdueFactor : 1))
        }
        self.conditions = conditions
    }
}
