internal import ClusterState
internal import Deploying
internal import FeatureKit
internal import HomeRecords
internal import LinuxPlatform
internal import Settings
internal import Synchronization

/// Follows one source on the node that does the work: executes what its `SourceScheduler` decides.
struct SourceWorker {
    private let source: SourceSettings
    private let provider: any SourceProvider
    private let context: any FeatureContext
    private let signals: SourceSignals
    private var scheduler: SourceScheduler

    /// How often the worker looks for webhooks and changed records.
    private static let tick = Duration.milliseconds(250)

    init(_ source: SourceSettings, provider: any SourceProvider, context: any FeatureContext, signals: SourceSignals) {
        (self.source, self.provider, self.context, self.signals) = (source, provider, context, signals)
        let home = context.homes.linked?.own.id.value ?? 0
        scheduler = SourceScheduler(source.schedulerSettings(home: home), at: MonotonicClock.now())
    }

    private var stored: StoredSource { StoredSource(source: source, node: context.node.view.node) }
    private var unixTime: UInt64 { UInt64(clamping: (WallClock.unixMilliseconds ?? 0) / 1000) }

    /// Runs until the task is cancelled.
    mutating func run() async {
        var digest: UInt64?
        repeat {
            if signals.takePoll(of: source.name) { scheduler.pollSoon(at: MonotonicClock.now()) }
            if context.node.records.digest != digest {
                digest = context.node.records.digest
                await update { $0.observe($1.target, request: $1.request, at: MonotonicClock.now()) }
            }
            if scheduler.nextPoll <= MonotonicClock.now() { await poll() }
        } while await sleepUnlessCancelled(Self.tick)
    }

    private mutating func poll() async {
        var listing = await list()
        var trial = scheduler
        (trial.state, trial.previews) = (stored.state, stored.previews)
        var hasSlot = false
        defer { if hasSlot { signals.releaseBuildSlot() } }
        if decide(listing, with: &trial, stored) != nil {
            hasSlot = signals.takeBuildSlot()
            if !hasSlot {
                while !hasSlot, await sleepUnlessCancelled(Self.tick) { hasSlot = signals.takeBuildSlot() }
                listing = await list()
            }
        } else if trial.state == stored.state, trial.previews == stored.previews {
            scheduler = trial
            return removeUnusedPreviews()
        }
        var build: SourceBuild?
        let worker = self
        let isStored = await update { build = worker.decide(listing, with: &$0, $1) }
        removeUnusedPreviews()
        if let build, isStored { await run(build) }
    }

    private func decide(
        _ listing: Result<SourceListing, SourceFailure>, with scheduler: inout SourceScheduler, _ stored: StoredSource
    ) -> SourceBuild? {
        let (target, now) = (stored.target, MonotonicClock.now())
        scheduler.observe(target, request: stored.request, at: now)
        return scheduler.polled(listing, target: target, time: unixTime, at: now)
    }

    private func list() async -> Result<SourceListing, SourceFailure> {
        if let problem = appProblem { return .failure(SourceFailure(.refused, problem)) }
        do throws(SourceFailure) { return .success(try await provider.list()) } catch { return .failure(error) }
    }

    /// Why the source's app can't have a program; nil if it can, and for a site.
    private var appProblem: String? {
        guard !source.app.isEmpty else { return nil }
        let view = context.node.view
        guard let app = view.configuration.apps.first(where: { $0.name == source.app }) else {
            return "The settings have no app called \(source.app). Add it with `bramble config edit`, under [[app]]."
        }
        let rival = view.configuration.apps.first { other in
            var program = source
            program.app = other.name
            return other.name != app.name && other.port == app.port
                && StoredSource(source: program, node: view.node).target.live != nil
        }
        return rival.map { "The program of \($0.name) uses port \(app.port). Give \(app.name) another port." }
    }

    private mutating func run(_ build: SourceBuild) async {
        let builder = SourceBuilder(build, of: source, provider: provider, context: context)
        let reporter = SourceReporter(source: source, context: context)
        builder.note(reporter.start(build))
        // The other nodes must know of the attempt, in case the build takes this node down.
        await context.node.waitForPeers()
        let worker = self
        let outcome = await builder.run { revision, listing in
            var current = worker.scheduler
            current.state = worker.stored.state
            return current.mayPublish(revision, of: build, listing: listing)
        }
        guard !Task.isCancelled else { return }
        if let part = Self.logPart(of: build, outcome) {
            await context.node.setState(builder.log, for: part.key(of: source.name))
        }
        await update { scheduler, _ in scheduler.finish(build, outcome, time: worker.unixTime, at: MonotonicClock.now())
        }
        reporter.finish(build, outcome)
    }

    /// Where a build's log is kept; nil if the stored one stays, because it says more.
    private static func logPart(of build: SourceBuild, _ outcome: SourceBuild.Outcome) -> StoredSource.Part? {
        switch outcome {
        case .published, .rolledBack: build.isPreview ? nil : .log
        case .failed(let failure) where failure.kind == .build: build.isPreview ? .previewLog : .log
        case .failed, .outdated: nil
        }
    }

    private func removeUnusedPreviews() {
        guard !Task.isCancelled else { return }
        context.publisher.removePreviews(scheduler.previews.unusedDrafts(of: stored.target), of: source.host)
    }

    /// Calls the scheduler with the shared state, and stores what it has changed. Returns whether that has worked.
    @discardableResult
    private mutating func update(_ change: (inout SourceScheduler, StoredSource) -> Void) async -> Bool {
        guard !Task.isCancelled else { return false }
        let before = stored
        let (state, previews) = (before.state, before.previews)
        (scheduler.state, scheduler.previews) = (state, previews)
        change(&scheduler, before)
        var isStored = true
        if scheduler.state != state {
            isStored = await context.node.setState(
                scheduler.state.bytes, for: StoredSource.Part.state.key(of: source.name))
            SourceReporter(source: source, context: context).stateChanged(from: state, to: scheduler.state)
        }
        guard isStored, scheduler.previews != previews else { return isStored }
        return await context.node.setState(
            scheduler.previews.bytes, for: StoredSource.Part.previews.key(of: source.name))
    }
}

/// What the workers of one node share with each other and with webhooks.
final class SourceSignals: Sendable {
    private let polls = Mutex<Set<String>>([])
    private let isBuilding = Atomic(false)

    /// Asks a source's worker to poll.
    func requestPoll(of name: String) { _ = polls.withLock { $0.insert(name) } }

    /// Returns whether a poll was requested since the last call.
    func takePoll(of name: String) -> Bool { polls.withLock { $0.remove(name) != nil } }

    /// Returns whether the caller may build. A Pi has memory for only one build.
    func takeBuildSlot() -> Bool { !isBuilding.exchange(true, ordering: .acquiring) }

    /// Ends the caller's build.
    func releaseBuildSlot() { isBuilding.store(false, ordering: .releasing) }
}
