internal import Alerting
internal import ControlAPI
internal import FeatureKit
internal import Settings
internal import Wire

/// `[update] from`: one node of the home looks for a new version every day, and may start the update.
final class UpdateFeedJob: Job {
    private let context: JobContext
    private let settings: LatestValue<Configuration.Update>
    private let isCard = UpdateHelper() != nil

    init(_ context: JobContext) {
        (self.context, settings) = (context, LatestValue(context.daemonState.snapshot.configuration.update))
    }

    var subscriptions: [SettingsSubscription] { [SettingsSubscription(to: \.update) { self.settings.publish($0) }] }

    func isEnabled(in configuration: Configuration) -> Bool { !configuration.update.feedURL.isEmpty }

    func stateKeys(in configuration: Configuration) -> [String] {
        isEnabled(in: configuration) ? [UpdateFeedState.key] : []
    }

    /// A change of the settings cancels a download, and ends a backoff.
    func work() async {
        guard let bundles = context.daemonState.bundles else { return }
        await settings.run(forEach: { $0.feedURL.isEmpty ? nil : $0 }) { [context] settings in
            var worker = UpdateFeedWorker(context, bundles: bundles, settings: settings)
            await worker.run()
        }
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        let snapshot = context.daemonState.snapshot
        guard let report = UpdateFeedReport(snapshot) else { return [] }
        guard !isCard, !report.hasCards else { return report.conditions }
        let message =
            "update.from does nothing, because no node that is running is a card with two system slots. A node with the "
            + "package gets its updates from apt."
        return report.conditions + [Condition(.settingUnused, "update", message: message)]
    }
}
