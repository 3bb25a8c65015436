internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Releases
internal import Settings
internal import Wire

/// Publishes a new release when an app's `image` or `build` changes, the owner asks for an update, or a node has
/// a processor that the release lacks.
///
/// One node of all homes does that for the apps, and one of each home for its services.
final class ImageJob: Job {
    let scope: JobScope
    private let context: any FeatureContext
    private let supplier: ImageSupplier
    private let isSubstitute: LatestValue<Bool>
    private let programs: LatestValue<[Configuration.App]>
    /// The processors of the nodes that are present in any home.
    private let processors = LatestValue(Set<Processor>())

    /// How long a restored app's release may take. A backup may have none.
    private static let restoreTimeout = Duration.seconds(15 * 60)

    init(_ context: any FeatureContext, supplier: ImageSupplier, scope: JobScope, isSubstitute: LatestValue<Bool>) {
        (self.context, self.supplier, self.scope, self.isSubstitute) = (context, supplier, scope, isSubstitute)
        programs = LatestValue(context.node.view.configuration.programs)
    }

    var subscriptions: [SettingsSubscription] { [SettingsSubscription(to: \.programs) { self.programs.publish($0) }] }

    func isEnabled(in configuration: Configuration) -> Bool { configuration.programs.contains(where: isOwn) }

    func stateKeys(in configuration: Configuration) -> [String] {
        configuration.programs.filter(isOwn).flatMap {
            [ImageState.key(of: $0.name), ImageState.requestKey(of: $0.name), ImageState.startFailureKey(of: $0.name)]
        }
    }

    /// The settings come back before the releases, and must not start a download meanwhile.
    func willRestore(_ edits: [SettingEdit]) async {
        for edit in edits where edit.key.parts.count == 2 && edit.value?.contains("image = ") == true {
            let (section, name) = (edit.key.parts[0], edit.key.parts[1])
            guard section == (scope == .home ? "service" : "app") else { continue }
            let key = ImageState.key(of: scope == .home ? "service-\(name)" : name)
            var state = context.node.records.value(ImageState.self, at: key) ?? ImageState()
            state.isRestored = true
            await context.node.setValue(state, at: key)
        }
    }

    func run() async { await isSubstitute.run(forEach: { $0 ? true : nil }) { _ in await self.work() } }

    func work() async {
        async let _ = pollProcessors()
        await programs.run(forAll: { $0.filter(isOwn).map { [$0.name, $0.container.image] } }) {
            await self.follow($0[0])
        }
    }

    private func pollProcessors() async {
        repeat {
            // Another home may not have this one's services.
            let others = scope == .home ? [] : await NodeSurvey.processorsOfOtherHomes(context)
            processors.publish(await NodeSurvey(context.peers).processors.union(others))
        } while await sleepUnlessCancelled(.seconds(30))
    }

    /// Returns the processors to add to an app's current release now.
    ///
    /// Only a node that can run the release adds any. If the new release fails in the home that has published it, and
    /// that home has never run the app, the app would be removed in all homes.
    private func missingProcessors(of app: String, in current: ContainerRelease?, _ node: NodeSnapshot) -> [Processor] {
        guard let summary = current?.summary, summary.localImage != nil, context.homes.followerRule == nil,
            !node.site.releases(of: AppSite.host(of: app)).contains(where: { $0.edition.number == 0 })
        else { return [] }
        return summary.missing(processors.value)
    }

    private func isOwn(_ app: Configuration.App) -> Bool {
        app.container.isEnabled && app.container.isService == (scope == .home)
    }

    private func follow(_ name: String) async {
        var (backoff, retryAt) = (Backoff(from: .seconds(30), to: .seconds(3600)), MonotonicClock.now())
        var restoredAt: Instant?
        repeat {
            let (view, now) = (context.node.view, MonotonicClock.now())
            guard let node = view.node, !node.hasUnsyncedPeers,
                let app = programs.value.first(where: { $0.name == name })
            else { continue }
            let release = currentRelease(of: name)
            let current = await supplier.local.contents(of: release)
            guard release == nil || current != nil else { continue }
            let last = node.records.value(ImageState.self, at: ImageState.key(of: name)) ?? ImageState()
            restoredAt = last.isRestored ? restoredAt ?? now : nil
            let login = view.configuration.registry(of: ImageReference(app.container.image))
            let missing = missingProcessors(of: name, in: current?.container, node)
            var (state, action) = last.next(
                for: ImageState.hashes(of: app, login: login), request: ImageState.request(of: name, in: node.records),
                isSatisfied: current?.satisfies(app.container) == true,
                missing: missing.isEmpty ? nil : missing.map(\.rawValue).joined(separator: " "),
                isRetryDue: retryAt <= now,
                isRestoreOverdue: restoredAt.map { $0.advanced(by: Self.restoreTimeout) <= now } == true)
            if let action {
                let result = await ImageActivity.sharing(of: name, context) { report throws(ImageFailure) in
                    guard action == .backfill, let container = current?.container else {
                        return try await publish(app, over: current, isUpdate: action == .update, report: report)
                    }
                    try await backfill(missing, of: app, into: container, replacing: release, report: report)
                    return true
                }
                guard !Task.isCancelled else { return }
                switch result {
                case .success(let isPublished):
                    state.isWaiting = !isPublished
                    backoff.reset()
                case .failure(let failure):
                    context.logger.warning("the app \(name) doesn't get its image: \(failure)")
                    (state.problem, state.isTransient) = (String(failure.description.prefix(900)), failure.isTransient)
                    state.problemRelease = release?.short
                    if action == .backfill, failure.isTransient { state.backfill = nil }
                    retryAt = MonotonicClock.now().advanced(by: backoff.next())
                }
            }
            // On a full card, this must not ask the registry twice a second.
            while state != last, !(await context.node.setValue(state, at: ImageState.key(of: name))),
                await sleepUnlessCancelled(.seconds(5))
            {}
        } while await sleepUnlessCancelled(.milliseconds(500))
    }

    private func currentRelease(of app: String) -> ReleaseID? {
        context.node.view.node?.site.currentEdition(of: AppSite.host(of: app))?.release
    }

    /// Publishes the current release again, with its image for more processors.
    private func backfill(
        _ processors: [Processor], of app: Configuration.App, into container: ContainerRelease,
        replacing base: ReleaseID?,
        report: ImageSupplier.Reporter
    ) async throws(ImageFailure) {
        do throws(ImageFailure) {
            let release = try await supplier.download(
                app.container.image, for: Set(processors), into: container, report: report)
            // The owner may have published or rolled back meanwhile.
            guard base == currentRelease(of: app.name), let node = context.node.view.node,
                !missingProcessors(of: app.name, in: container, node).isEmpty
            else { throw ImageFailure.cancelled }
            try await supplier.publish(release, at: AppSite.host(of: app.name), origin: "image \(app.container.image)")
        } catch {
            // Those nodes report it themselves.
            if !error.lacksProcessor { throw error }
        }
    }

    /// Returns false if the app has to wait for a folder or a file.
    private func publish(
        _ app: Configuration.App, over current: LocalImages.Contents?, isUpdate: Bool, report: ImageSupplier.Reporter
    ) async throws(ImageFailure) -> Bool {
        let settings = app.container
        if !isUpdate, settings.image == Configuration.Container.file,
            current?.container?.summary.isImage(settings.image) != true
        {
            return false
        }
        if !isUpdate, current == nil, !settings.isService {
            if !settings.buildCommand.isEmpty { return false }
            if !settings.command.isEmpty, try await !supplier.hasPort(settings.image) { return false }
        }
        try supplier.requirePublishable(at: AppSite.host(of: app.name))
        while true {
            let base = currentRelease(of: app.name)
            let release = try await supplier.release(for: app, isUpdate: isUpdate, report: report)
            // Somebody may have published another folder meanwhile.
            guard base == currentRelease(of: app.name) else { continue }
            try await supplier.publish(release, at: AppSite.host(of: app.name), origin: "image \(settings.image)")
            return true
        }
    }
}

extension LocalImages.Contents {
    /// Whether the release has the image that the settings name, and was built as they say.
    func satisfies(_ settings: Configuration.Container) -> Bool {
        guard let summary = container?.summary else { return false }
        return summary.isImage(settings.image) && (folder == nil || summary.build == settings.buildCommand)
    }
}
