internal import ControlAPI
internal import FeatureKit
internal import JobCoordination
internal import LinuxPlatform
internal import NodeCore
internal import Updates

/// The worker's part of `[update] from`: the daily look, and the start of an update in the window.
struct UpdateFeedWorker {
    private static let pollInterval = Duration.seconds(2)
    /// When the daily look is if there is no window, in minutes since local midnight.
    private static let defaultMinute = 4 * 60

    private let context: any FeatureContext
    private let bundles: BundleService
    private let updates: UpdateJob
    private let settings: UpdateSettings
    private let startedAt = ContinuousClock.now
    /// This copy decides, so that a state that can't be stored doesn't cause one request after another.
    private var state: UpdateFeedState
    private var lastLook: ContinuousClock.Instant?
    private var retryAt: ContinuousClock.Instant?

    init(_ context: any FeatureContext, bundles: BundleService, updates: UpdateJob, settings: UpdateSettings) {
        (self.context, self.bundles, self.updates, self.settings) = (context, bundles, updates, settings)
        state = UpdateFeedState(context.node.state(UpdateFeedState.key), url: settings.feedURL)
    }

    /// Runs until the task is cancelled.
    mutating func run() async {
        repeat {
            guard retryAt.map({ $0 <= .now }) ?? true, let policy, !policy.systems.isEmpty,
                isLookDue || installable(under: policy) != nil
            else { continue }
            do throws(BundleError) {
                try await lookAndInstall(policy)
                (state.failures, state.problem) = (0, nil)
            } catch {
                guard !Task.isCancelled else { return }
                let problem = StateText.shorten(error.description)
                if state.problem == nil { record(problem, level: .warning) }
                (state.failures, state.problem) = (min(state.failures, 999) + 1, problem)
            }
            retryAt = .now + NightlySchedule.backoff(afterFailures: state.failures)
            await context.node.setState(state.bytes, for: UpdateFeedState.key)
        } while await sleepUnlessCancelled(Self.pollInterval)
    }

    /// Nil while this node may be behind the others.
    private var policy: FeedPolicy? {
        guard let node = context.node.view.node, node.hasCurrentSettings, !node.hasUnsyncedPeers else {
            return nil
        }
        return FeedPolicy(node)
    }

    /// The look is at the start of the window, so that a version is installed on the day when it is found.
    private var isLookDue: Bool {
        guard state.hasLooked, state.problem == nil else { return true }
        let now = ContinuousClock.now
        return NightlySchedule(minuteOfDay: settings.window?.start ?? Self.defaultMinute).isDue(
            after: .init(localTime: state.localTime, age: lastLook.map { now - $0 }), localTime: WallClock.localSeconds,
            uptime: now - startedAt)
    }

    private func installable(under policy: FeedPolicy, at minute: Int? = WallClock.minuteOfDay()) -> UpdateFeedState
        .Offer?
    {
        state.available(under: policy).flatMap { version, offer in
            policy.mayInstall(version, for: offer.compatible, settings: settings, minuteOfDay: minute) ? offer : nil
        }
    }

    /// The feed is read again before an installation, because its URLs may have changed since the last look.
    private mutating func lookAndInstall(_ policy: FeedPolicy) async throws(BundleError) {
        let (version, listed) = try policy.offer(in: try await bundles.readFeed(settings.feedURL))
        let previous = state.offers
        state.offers = listed.prefix(UpdateFeedState.maxOffers).map { bundle in
            previous.first { $0.digest == bundle.sha256 && $0.version == version.text }
                ?? .init(version: version.text, compatible: bundle.compatible, digest: bundle.sha256)
        }
        (state.hasLooked, state.localTime, lastLook) = (true, WallClock.localSeconds, .now)
        if previous.first?.version != version.text, state.available(under: policy) != nil {
            record("Version \(version) is available.")
        }
        let minute = WallClock.minuteOfDay()
        guard let offer = installable(under: policy, at: minute),
            let bundle = listed.first(where: { $0.sha256 == offer.digest })
        else { return }
        await context.node.setState(state.bytes, for: UpdateFeedState.key)
        let checked: CheckedBundle
        do throws(BundleError) {
            checked = try await bundles.obtain(bundle, version: offer.version)
        } catch {
            guard error.kind == .refused, let index = state.offers.firstIndex(of: offer) else { throw error }
            let refusal = StateText.shorten("Version \(version) isn't installed. \(error)")
            state.offers[index].refusal = refusal
            return record(refusal, level: .warning)
        }
        // The cluster may have changed during the download. The window only limits when that begins.
        guard let policy = self.policy, installable(under: policy, at: minute) == offer, !Task.isCancelled else {
            return
        }
        do {
            try await updates.start(
                checked, allowsDowntime: policy.allowsDowntime, retries: false, isUnattended: true)
        } catch {
            throw BundleError(.failed, "Version \(version) isn't installed. \(error)")
        }
    }

    private func record(_ text: String, level: ClusterEvent.Level = .info) {
        context.events.record(.update, text, level: level)
    }
}
