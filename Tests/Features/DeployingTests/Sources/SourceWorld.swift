import Publishing
import Releases
import Wire

@testable import Deploying

/// A repository, a site and the shared state, for schedulers to work on. State passes through its stored form.
struct SourceWorld {
    var now = Instant.zero
    var settings = SourceScheduler.Settings(branch: "", previews: [], interval: .seconds(60), recipe: 1, home: 1)
    var branches: [String: String] = [:]
    var outage: SourceFailure?
    var releases: [PublishedRelease] = []
    var request = DeployRequest(number: 0)
    var state = SourceState()
    var previews = PreviewQueue()
    /// How often the stored state has changed.
    private(set) var writes = 0
    private var counter: UInt64 = 0

    static let networkError = SourceFailure(.transient, "No route to host.")
    static let buildError = SourceBuild.Outcome.failed(SourceFailure(.build, "hugo has failed."))

    var target: SourceTarget { SourceTarget(releases, isMainSite: true) }
    var listing: SourceListing { .heads(branches.sorted { $0.key < $1.key }.map { SourceHead(branch: $0, id: $1) }) }
    /// The abbreviated commit of the live release.
    var live: String? { releases.first { $0.edition.number > 0 }.flatMap { SourceOrigin($0.origin)?.id } }

    func makeScheduler() -> SourceScheduler { SourceScheduler(settings, at: now) }

    /// Pushes a new commit, and returns its abbreviated ID. Later commits have higher IDs.
    @discardableResult
    mutating func push(_ branch: String = "main") -> String {
        counter += 1
        let id = String(0x1000000 + counter, radix: 16)
        branches[branch] = id + "abcdef"
        return id
    }

    /// Lists a release that differs from all others.
    @discardableResult
    mutating func publish(origin: String, isDraft: Bool = false) -> ReleaseID {
        counter += 1
        var writer = ByteWriter()
        for _ in 0..<4 { writer.writeInteger(counter) }
        guard let id = ReleaseID(bytes: writer.bytes) else { preconditionFailure("an ID has 32 bytes") }
        var (release, random) = (entry(id, number: isDraft ? 0 : counter, origin), SeededGenerator(seed: counter))
        release.draftKey = isDraft ? DraftKey(using: &random) : nil
        releases.insert(release, at: 0)
        return id
    }

    mutating func rollBack(to index: Int = 1) {
        counter += 1
        releases.insert(entry(releases[index].edition.release, number: counter, releases[index].origin), at: 0)
    }

    private func entry(_ id: ReleaseID, number: UInt64, _ origin: String) -> PublishedRelease {
        PublishedRelease(Edition(number: number, publisher: NodeID(high: 0, low: 1), release: id), origin: origin)
    }

    /// Lets time pass until the scheduler polls, and returns the build that it starts.
    mutating func poll(_ scheduler: inout SourceScheduler) -> SourceBuild? {
        update(&scheduler) { $0.observe($1.target, request: $1.request, at: $1.now) }
        now = max(now, scheduler.nextPoll)
        return update(&scheduler) { scheduler, world in
            let result: Result<SourceListing, SourceFailure> =
                world.outage.map { .failure($0) } ?? .success(world.listing)
            return scheduler.polled(result, target: world.target, time: 0, at: world.now)
        }
    }

    /// Ends a build that has succeeded, as the daemon does. Returns whether it was published.
    @discardableResult
    mutating func succeed(_ build: SourceBuild, _ scheduler: inout SourceScheduler) -> Bool {
        let revision = SourceRevision(id: build.head.id, subject: "A change")
        scheduler.state = state
        guard build.isPreview || scheduler.mayPublish(revision, of: build, listing: listing) else {
            finish(build, .outdated, &scheduler)
            return false
        }
        releases.removeAll { $0.edition.release == build.replacedDraft }
        let origin = SourceOrigin(build.isPreview ? .preview : .commit, id: revision.id, branch: "b", subject: "s")
        let release = publish(origin: "\(origin)", isDraft: build.isPreview)
        finish(build, .published(revision, release), &scheduler)
        return true
    }

    mutating func finish(_ build: SourceBuild, _ outcome: SourceBuild.Outcome, _ scheduler: inout SourceScheduler) {
        update(&scheduler) { $0.finish(build, outcome, time: 0, at: $1.now) }
    }

    /// Polls 30 times, and returns the number of builds. They succeed, or have this outcome.
    @discardableResult
    mutating func settle(_ scheduler: inout SourceScheduler, outcome: SourceBuild.Outcome? = nil) -> Int {
        var builds = 0
        for _ in 0..<30 {
            guard let build = poll(&scheduler) else { continue }
            builds += 1
            if let outcome { finish(build, outcome, &scheduler) } else { succeed(build, &scheduler) }
        }
        return builds
    }

    /// The same with a new worker.
    @discardableResult
    mutating func settle(outcome: SourceBuild.Outcome? = nil) -> Int {
        var scheduler = makeScheduler()
        return settle(&scheduler, outcome: outcome)
    }

    /// Pushes a commit, and has a new worker publish it.
    @discardableResult
    mutating func deploy() -> String {
        let id = push()
        settle()
        return id
    }

    private mutating func update<Value>(
        _ scheduler: inout SourceScheduler, _ change: (inout SourceScheduler, SourceWorld) -> Value
    ) -> Value {
        (scheduler.state, scheduler.previews) = (state, previews)
        let value = change(&scheduler, self)
        if scheduler.state != state || scheduler.previews != previews { writes += 1 }
        (state, previews) = (SourceState(scheduler.state.bytes), PreviewQueue(scheduler.previews.bytes))
        return value
    }
}
