internal import Publishing
internal import Releases
public import Wire

/// Decides when one source is polled, what is built, and whether a finished build is published.
///
/// The worker calls ``observe(_:request:at:)`` whenever it wakes, polls at ``nextPoll``, and runs the build that
/// ``polled(_:target:time:at:)`` returns. It loads ``state`` and ``previews`` before each call and stores them
/// afterwards. All else may be lost at any time: a new scheduler polls at once.
public struct SourceScheduler: Sendable {
    /// The part of a source's settings that decides about builds.
    public struct Settings: Hashable, Sendable {
        /// The branch to publish; empty for `main` or `master`, and for a bucket.
        public var branch: String
        /// The patterns of the branches that become drafts.
        public var previews: [String]
        /// The time between two polls.
        public var interval: Duration
        /// A checksum of the settings that decide about a build's result. If it changes, the revision is built again.
        public var recipe: UInt64
        /// The ID of the worker's home; 0 if it has none.
        public var home: UInt64

        /// Creates the settings.
        public init(branch: String, previews: [String], interval: Duration, recipe: UInt64, home: UInt64) {
            (self.branch, self.previews, self.interval) = (branch, previews, interval)
            (self.recipe, self.home) = (recipe, home)
        }
    }

    /// How often one revision is built at most, by all workers together.
    public static let maxAttempts: UInt8 = 3
    /// How many network errors in a row are not reported.
    static let toleratedFailures = 2
    /// How many downloads in a row may meet a change without a report. An upload ends, but a missing object doesn't.
    private static let toleratedChanges = 10
    /// How many builds in a row are dropped for a newer commit. The next is published, so that steady pushes can't
    /// keep the site from changing.
    static let maxOutdatedBuilds = 3
    /// The minimum time between the starts of two polls.
    static let minPollInterval = Duration.seconds(1)
    /// How long another home's release may take to arrive. After that, its revision is built again.
    static let transferTimeout = Duration.seconds(300)

    /// What all workers know about the branch.
    public var state = SourceState()
    /// What all workers know about the other branches.
    public var previews = PreviewQueue()
    /// When to poll.
    public private(set) var nextPoll: Instant

    private let settings: Settings
    private var earliestPoll: Instant
    private var earliestRetry: Instant
    private var earliestPreview: Instant
    /// The number of polls and fetches that have failed in a row.
    private var failures = 0
    /// Whether the last fetch failed. A listing that works then says nothing about the next fetch.
    private var isFetchFailing = false
    private var outdatedBuilds = 0
    /// How many downloads in a row have met a change.
    private var changedBuilds = 0
    /// The last release of the source, while this home doesn't have it.
    private var missing: (release: ReleaseID, since: Instant)?

    /// Creates a scheduler that polls at once.
    public init(_ settings: Settings, at now: Instant) {
        self.settings = settings
        (nextPoll, earliestPoll, earliestRetry, earliestPreview) = (now, now, now, now)
    }

    /// Moves the next poll forward, for a webhook.
    public mutating func pollSoon(at now: Instant) { nextPoll = min(nextPoll, max(now, earliestPoll)) }

    /// Takes in what people and other workers have done. No build of this scheduler may be running.
    public mutating func observe(_ target: SourceTarget, request: DeployRequest, at now: Instant) {
        if adoptRelease(of: target) { pollSoon(at: now) }
        if request.number > state.startedRequest {
            (state.startedRequest, state.demand) = (request.number, request.skipsChecks ? .rebuildUnchecked : .rebuild)
            (state.attempt, earliestPreview) = (nil, now)
            pollSoon(at: now)
        }
        guard let published = state.published, !published.wasReplaced, target.live != published.release else {
            missing = nil
            return
        }
        if target.contains(published.release) {
            state.published?.wasReplaced = true
        } else if missing?.release != published.release {
            missing = (published.release, now)
        }
    }

    /// Takes the result of a poll, and returns the build to run. Store the state before it starts, so that a build that
    /// kills its worker counts.
    /// - Parameter time: The Unix time in seconds; 0 if unknown.
    public mutating func polled(
        _ result: Result<SourceListing, SourceFailure>, target: SourceTarget, time: UInt64, at now: Instant
    ) -> SourceBuild? {
        (earliestPoll, nextPoll) = (now.advanced(by: Self.minPollInterval), now.advanced(by: settings.interval))
        var heads: [SourceHead] = []
        switch result {
        case .failure(let failure):
            backOff(after: failure, at: now)
            return nil
        case .success(.unsettled(let delay)):
            clearFailures()
            nextPoll = max(earliestPoll, now.advanced(by: delay))
            return nil
        case .success(.heads(let listed)): heads = listed
        }
        let head = head(among: heads)
        if let head {
            if !isFetchFailing { clearFailures() }
            if let build = start(head, target: target, time: time, at: now) { return build }
            clearFailures()
        } else {
            let name = settings.branch.isEmpty ? "main or master" : settings.branch
            let advice = "Push it, or change the source's branch."
            backOff(after: SourceFailure(.refused, "The repository has no branch \(name). \(advice)"), at: now)
        }
        let others = heads.filter { other in
            other != head && settings.previews.contains { PreviewQueue.matches(other.branch, $0) }
        }
        previews.update(others, recipe: settings.recipe, home: settings.home)
        return now < earliestPreview ? nil : previews.start(capacity: target.previewCapacity)
    }

    /// Whether to publish the finished build of the branch, given a listing that was made after it.
    public func mayPublish(_ revision: SourceRevision, of build: SourceBuild, listing: SourceListing) -> Bool {
        guard case .heads(let heads) = listing, let head = head(among: heads) else { return false }
        // Another worker was faster, and a person may have rolled that back since.
        let isOvertaken = state.published?.release != build.base
        guard head.id == revision.id else { return outdatedBuilds >= Self.maxOutdatedBuilds && !isOvertaken }
        return !isPublished(revision.id) || !isOvertaken && (head.id == build.head.id || state.demand != .none)
    }

    /// Takes the outcome of a build.
    public mutating func finish(_ build: SourceBuild, _ outcome: SourceBuild.Outcome, time: UInt64, at now: Instant) {
        nextPoll = max(now, earliestPoll)
        guard !build.isPreview else {
            if case .failed(let failure) = outcome, failure.kind == .transient {
                earliestPreview = now.advanced(by: maxBackoff)
            }
            return previews.finish(build.head, outcome)
        }
        let isOwnAttempt = state.attempt?.revision.id == build.head.id
        if isOwnAttempt { state.attempt?.isRunning = false }
        if case .failed(let failure) = outcome, failure.kind == .changed {
            changedBuilds += 1
        } else {
            changedBuilds = 0
        }
        switch outcome {
        case .published(let revision, let release):
            recordPublication(.init(revision: revision, recipe: settings.recipe, release: release, time: time))
            outdatedBuilds = 0
        case .rolledBack(let revision, let release, let reason):
            state.remember([release])
            state.attempt = .init(revision: revision, recipe: settings.recipe, count: Self.maxAttempts, time: time)
            recordBuildProblem(reason)
        case .failed(let failure) where failure.kind == .build:
            guard isOwnAttempt, let count = state.attempt?.count else { break }
            if let revision = failure.revision, revision.id == build.head.id { state.attempt?.revision = revision }
            recordBuildProblem(failure.message, remedy: failure.remedy)
            earliestRetry = now.advanced(by: min(settings.interval, .seconds(60)) * (count > 1 ? 4 : 1))
        case .failed(let failure) where failure.kind != .changed || changedBuilds > Self.toleratedChanges:
            if isOwnAttempt { refundAttempt() }
            isFetchFailing = true
            return backOff(after: failure, at: now)
        case .failed:
            if isOwnAttempt { refundAttempt() }
            // An upload takes a while, and each attempt is written to every card.
            nextPoll = max(earliestPoll, now.advanced(by: min(settings.interval, .seconds(20))))
        case .outdated:
            if isOwnAttempt { refundAttempt() }
            outdatedBuilds += 1
        }
        clearFailures()
    }

    private func head(among heads: [SourceHead]) -> SourceHead? { Self.head(of: settings.branch, among: heads) }

    /// Returns the head that a source with this `branch` setting publishes.
    public static func head(of branch: String, among heads: [SourceHead]) -> SourceHead? {
        let names = branch.isEmpty ? ["main", "master", ""] : [branch]
        return names.compactMap { name in heads.first { $0.branch == name } }.first
    }

    private func isPublished(_ id: String) -> Bool {
        state.published.map { id.hasPrefix($0.revision.id) && $0.recipe == settings.recipe } ?? false
    }

    private mutating func start(_ head: SourceHead, target: SourceTarget, time: UInt64, at now: Instant) -> SourceBuild?
    {
        let isLost = missing.map { $0.since.advanced(by: Self.transferTimeout) <= now } ?? false
        guard !isPublished(head.id) || state.demand != .none || isLost else {
            // A force push may have taken a broken commit back.
            (state.attempt, state.buildProblem) = (nil, nil)
            return nil
        }
        var attempt = SourceState.Attempt(revision: SourceRevision(id: head.id), recipe: settings.recipe)
        if let last = state.attempt, last.revision.id == head.id, last.recipe == settings.recipe {
            attempt = last
        } else {
            // A request that has its result doesn't extend to later commits.
            if state.attempt != nil, state.buildProblem != nil, state.finishedRequest == state.startedRequest,
                state.demand != .none
            {
                state.demand = .none
                return start(head, target: target, time: time, at: now)
            }
            earliestRetry = now
        }
        guard !attempt.isExhausted else {
            if attempt.isRunning {
                state.attempt?.isRunning = false
                recordBuildProblem("The node that built it stopped during the build, maybe for lack of memory.")
            }
            return nil
        }
        guard earliestRetry <= now else {
            nextPoll = max(earliestPoll, min(nextPoll, earliestRetry))
            return nil
        }
        (attempt.count, attempt.isRunning, attempt.time) = (attempt.count + 1, true, time)
        state.attempt = attempt
        state.remember(target.releases.map(\.edition.release))
        // If that release arrives after this build's and replaces it, that is no rollback.
        if let missing { state.forget(missing.release) }
        return SourceBuild(head: head, skipsChecks: state.demand == .rebuildUnchecked, base: state.published?.release)
    }

    /// Takes over a release that a worker has made without leaving it in the state: the worker died in between, or its
    /// state lost against that of another side of a split. Returns whether there was one.
    private mutating func adoptRelease(of target: SourceTarget) -> Bool {
        guard let recipe = state.attempt?.recipe ?? state.published?.recipe else { return false }
        var isAdopted = false
        for release in target.releases.reversed() {
            let id = release.edition.release
            guard let origin = SourceOrigin(release.origin), origin.kind != .preview,
                !state.knownReleases.contains(id.prefix)
            else { continue }
            let publication = SourceState.Publication(
                revision: SourceRevision(id: origin.id, subject: origin.subject), recipe: recipe, release: id,
                time: release.isTimeKnown ? release.time : 0)
            state.remember([id])
            if state.attempt?.revision.id.hasPrefix(origin.id) == true {
                recordPublication(publication)
            } else if id == target.live {
                state.published = publication
            }
            isAdopted = true
        }
        return isAdopted
    }

    private mutating func recordPublication(_ publication: SourceState.Publication) {
        (state.published, state.attempt, state.buildProblem, missing) = (publication, nil, nil, nil)
        (state.demand, state.finishedRequest) = (.none, state.startedRequest)
        state.remember([publication.release])
    }

    private mutating func recordBuildProblem(_ message: String, remedy: SourceRemedy? = nil) {
        state.buildRemedy = remedy
        state.buildProblem = message.truncated(toBytes: SourceFailure.maxMessageSize)
        state.finishedRequest = state.startedRequest
    }

    private mutating func refundAttempt() {
        if let count = state.attempt?.count, count > 0 { state.attempt?.count = count - 1 }
    }

    private var maxBackoff: Duration { max(settings.interval, min(settings.interval * 8, .seconds(300))) }

    private mutating func backOff(after failure: SourceFailure, at now: Instant) {
        failures = min(failures + 1, 16)
        let delay = Backoff(from: min(settings.interval, .seconds(10)), to: maxBackoff).delay(doublings: failures - 1)
        nextPoll = max(earliestPoll, now.advanced(by: delay))
        let isAwaited = state.finishedRequest < state.startedRequest
        guard failure.kind != .changed || changedBuilds > Self.toleratedChanges,
            failure.kind != .transient || failures > Self.toleratedFailures || isAwaited
        else { return }
        state.finishedRequest = state.startedRequest
        // Messages that differ only in a duration or a port would be written to every card after every poll.
        if isAwaited || state.fetchProblem?.filter({ !$0.isNumber }) != failure.message.filter({ !$0.isNumber }) {
            (state.fetchProblem, state.fetchRemedy) = (failure.message, failure.remedy)
        }
    }

    private mutating func clearFailures() { (failures, isFetchFailing, state.fetchProblem) = (0, false, nil) }
}
