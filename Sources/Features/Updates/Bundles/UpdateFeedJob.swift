internal import Alerting
internal import FeatureKit
internal import Settings
internal import Wire

/// `[update] from`: one node of the home looks for a new version every day, and may start the update.
final class UpdateFeedJob: Job, UpdateFeedSource {
    private let context: any FeatureContext
    private let bundles: BundleService
    private let updates: UpdateJob
    private let settings: LatestValue<UpdateSettings>
    private let isCard = UpdateHelper() != nil

    init(_ context: any FeatureContext, bundles: BundleService, updates: UpdateJob) {
        (self.bundles, self.updates) = (bundles, updates)
        (self.context, settings) = (context, LatestValue(context.node.view.configuration.update))
    }

    var feedURL: String { settings.value.feedURL }

    var subscriptions: [SettingsSubscription] { [SettingsSubscription(to: \.update) { self.settings.publish($0) }] }

    func isEnabled(in configuration: Configuration) -> Bool { !configuration.update.feedURL.isEmpty }

    func stateKeys(in configuration: Configuration) -> [String] {
        isEnabled(in: configuration) ? [UpdateFeedState.key] : []
    }

    /// A change of the settings cancels a download, and ends a backoff.
    func work() async {
        await settings.run(forEach: { $0.feedURL.isEmpty ? nil : $0 }) { [context, bundles, updates] settings in
            var worker = UpdateFeedWorker(context, bundles: bundles, updates: updates, settings: settings)
            await worker.run()
        }
    }

    func alertSubjects(in configuration: Configuration) -> [ConditionDefinition.SubjectKind: [String]] {
        [.updateFeed: isEnabled(in: configuration) ? [""] : []]
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        guard let report = UpdateFeedReport(view) else { return [] }
        // The engines for the apps' data come from there, too.
        guard !isCard, !report.hasCards, !view.configuration.apps.contains(where: \.hasSharedData) else {
            return report.conditions
        }
        let message =
            "update.from does nothing, because no node that is running is a card with two system slots. A node with the "
            + "package gets its updates from apt."
        return report.conditions + [Condition(.settingUnused, "update", message: message)]
    }
}
