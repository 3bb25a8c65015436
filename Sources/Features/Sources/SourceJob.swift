internal import Alerting
internal import ClusterState
internal import Containers
internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import Settings
internal import Wire

/// Follows each `[[source]]` on one node of one home, and handles `bramble source` on every node.
final class SourceJob: BuildImageUser {
    private let context: any FeatureContext
    private let sources: LatestValue<[SourceSettings]>
    private let signals = SourceSignals()

    init(_ context: any FeatureContext) {
        self.context = context
        sources = LatestValue(context.node.view.configuration.sources)
    }

    var scope: JobScope { .allHomes }

    var subscriptions: [SettingsSubscription] { [SettingsSubscription(to: \.sources) { self.sources.publish($0) }] }

    func isEnabled(in configuration: Configuration) -> Bool { !configuration.sources.isEmpty }

    func buildImages(in configuration: Configuration) -> [String] { configuration.sources.map(\.image) }

    func stateKeys(in configuration: Configuration) -> [String] {
        configuration.sources.flatMap { source in StoredSource.Part.allCases.map { $0.key(of: source.name) } }
    }

    /// Runs one worker for each source, and restarts it when the source's settings change.
    func work() async {
        // A new webhook must not interrupt a build.
        await sources.run(forAll: { $0.map(\.withoutWebhook) }) { await self.follow($0) }
    }

    private func follow(_ source: SourceSettings) async {
        let provider: any SourceProvider =
            source.isBucket ? BucketSource(source, context: context) : GitSourceProvider(source, context: context)
        var worker = SourceWorker(source, provider: provider, context: context, signals: signals)
        await worker.run()
    }

    // MARK: - Commands

    var handlers: [OperationHandler] { SourceHandlers(context: context, signals: signals).all }

    var routes: [Route] { SourceRoutes.all }

    func willRestore(_ edits: [SettingEdit]) async { await SourceSetup.markRestored(edits, on: context.node) }

    /// A source must know its last commit before it starts, or it would deploy that over the restored release.
    func restoresState(under key: String) -> Bool { key.hasPrefix("source") }

    // MARK: - Reports

    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        let statuses = SourceStatusBuilder.statuses(view)
        report[.sources] = statuses.isEmpty ? nil : statuses
    }

    func writeMetrics(_ view: NodeView, at now: Instant, to page: inout MetricsPage) {
        let statuses = SourceStatusBuilder.statuses(view)
        guard !statuses.isEmpty else { return }
        page.addFamily("bramble_source_failing", "gauge", "Whether a source can't be read, or its last build failed.")
        for status in statuses {
            page.addSample("bramble_source_failing", ["source": status.name], status.problem == nil ? 0 : 1)
        }
        let name = "bramble_source_published_timestamp_seconds"
        page.addFamily(name, "gauge", "When a source was last published, in Unix time.")
        for status in statuses {
            if let time = status.published?.time { page.addSample(name, ["source": status.name], Double(time)) }
        }
    }

    func alertSubjects(in configuration: Configuration) -> [ConditionDefinition.SubjectKind: [String]] {
        [.source: configuration.sources.map(\.name)]
    }

    func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        SourceStatusBuilder.statuses(view).compactMap { status in
            status.problem.map { Condition(.source, status.name, message: $0) }
        }
    }
}

extension SourceSettings {
    var withoutWebhook: Self {
        var source = self
        source.webhookSecret = ""
        return source
    }
}
