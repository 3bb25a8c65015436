import Publishing
import Releases
import Testing
import Wire

@testable import Deploying

@Suite("When a source is built and published")
struct SourceSchedulerTests {
    var world = SourceWorld()

    /// Starts the build of a new worker.
    private mutating func start() throws -> (SourceBuild, SourceScheduler) {
        var scheduler = world.makeScheduler()
        let build = world.poll(&scheduler)
        return (try #require(build), scheduler)
    }

    private mutating func expectBuilds(
        _ count: Int, _ outcome: SourceBuild.Outcome? = nil, at location: SourceLocation = #_sourceLocation
    ) {
        let builds = world.settle(outcome: outcome)
        #expect(builds == count, sourceLocation: location)
    }

    @Test("a commit is published once, and polling writes nothing", arguments: ["main", "master", ""])
    mutating func once(branch: String) {
        let id = world.push(branch)
        expectBuilds(1)
        let writes = world.writes
        expectBuilds(0)
        #expect(world.live == id && world.writes == writes)
    }

    @Test("a failed commit gets its subject, and never that of a later one", arguments: [false, true])
    mutating func failedSubject(isLater: Bool) throws {
        world.push()
        var (build, scheduler) = try start()
        let revision = SourceRevision(id: isLater ? "0123456789" : build.head.id, subject: "Break it")
        world.finish(build, .failed(SourceFailure(.build, "hugo has failed.").of(revision)), &scheduler)
        world.settle(&scheduler, outcome: SourceWorld.buildError)
        #expect(world.state.attempt?.revision == SourceRevision(id: build.head.id, subject: isLater ? "" : "Break it"))
    }

    @Test("of ten quick pushes, the last one wins")
    mutating func quickPushes() throws {
        world.push()
        var (build, scheduler) = try start()
        for _ in 0..<9 { world.push() }
        world.succeed(build, &scheduler)
        #expect(world.releases.isEmpty)
        world.settle(&scheduler)
        #expect(world.releases.count == 1 && world.state.published?.revision.id == world.branches["main"])
    }

    @Test("pushes that never stop don't keep the site from changing")
    mutating func steadyPushes() throws {
        var scheduler = world.makeScheduler()
        world.push()
        for _ in 0...SourceScheduler.maxOutdatedBuilds {
            let build = world.poll(&scheduler)
            world.push()
            world.succeed(try #require(build), &scheduler)
        }
        #expect(world.releases.count == 1)
    }

    @Test("a worker that was stuck replaces neither a newer commit nor a rollback", arguments: [false, true])
    mutating func stuckWorker(isRollback: Bool) throws {
        world.deploy()
        world.push()
        var (build, stuck) = try start()
        if !isRollback { world.push() }
        world.settle()
        if isRollback { world.rollBack() }
        let releases = world.releases
        world.succeed(build, &stuck)
        world.settle(&stuck)
        #expect(world.releases == releases)
    }

    @Test("the next worker builds what a dead one has begun")
    mutating func takeover() throws {
        let id = world.push()
        _ = try start()
        expectBuilds(1)
        #expect(world.live == id)
    }

    @Test("a commit isn't published again if its worker died before it stored that", arguments: [false, true])
    mutating func deathAfterPublishing(isRollback: Bool) throws {
        world.deploy()
        let id = world.push()
        _ = try start()
        world.publish(origin: "commit \(id): A change")
        if isRollback { world.rollBack() }
        expectBuilds(0)
        #expect(world.state.attempt == nil && world.state.published?.revision.id == id)
    }

    @Test("a failed build is tried three times, and the next commit ends the failure")
    mutating func boundedRetries() {
        let good = world.deploy()
        world.push()
        expectBuilds(3, SourceWorld.buildError)
        expectBuilds(0)
        #expect(world.live == good && world.state.buildProblem == "hugo has failed.")
        let fixed = world.deploy()
        #expect(world.live == fixed && world.state.buildProblem == nil)
    }

    @Test("a build that kills its workers stops after three of them")
    mutating func lethalBuild() throws {
        world.push()
        for _ in 0..<3 { _ = try start() }
        expectBuilds(0)
        #expect(world.state.buildProblem?.contains("stopped") == true && world.state.attempt?.isRunning == false)
    }

    @Test("a program that the nodes have rolled back isn't tried again")
    mutating func rejectedProgram() throws {
        world.deploy()
        let id = world.push()
        var (build, scheduler) = try start()
        let release = world.publish(origin: "commit \(id)")
        world.rollBack()
        world.finish(build, .rolledBack(SourceRevision(id: build.head.id), release, reason: "No answer."), &scheduler)
        expectBuilds(0)
        #expect(world.state.buildProblem == "No answer.")
    }

    @Test("network errors back off, are reported from the third on with one write, and never end the polling")
    mutating func backoff() {
        let id = world.push()
        var (scheduler, delays, reports) = (world.makeScheduler(), [Int64](), [Bool]())
        for index in 0..<8 {
            world.outage = SourceFailure(.transient, "No answer after \(index) ms.")
            _ = world.poll(&scheduler)
            delays.append(world.now.duration(to: scheduler.nextPoll).components.seconds)
            reports.append(world.state.fetchProblem != nil)
        }
        #expect(delays == [10, 20, 40, 80, 160, 300, 300, 300])
        #expect(reports.firstIndex(of: true) == 2 && world.writes == 1)
        world.outage = nil
        world.settle(&scheduler)
        #expect(world.live == id && world.state.fetchProblem == nil)
    }

    @Test("a fetch that the network ends doesn't count as an attempt")
    mutating func interruptedFetch() {
        world.push()
        expectBuilds(30, .failed(SourceWorld.networkError))
        #expect(world.state.fetchProblem != nil && world.state.buildProblem == nil)
        expectBuilds(1)
    }

    @Test("a bucket that changes during each download is read again after a pause, and reported in the end")
    mutating func changingBucket() {
        world.push("")
        expectBuilds(30, .failed(SourceFailure(.changed, "It has changed.")))
        #expect(world.now >= Instant.zero.advanced(by: .seconds(29 * 20)))
        #expect(world.state.fetchProblem != nil && world.state.buildProblem == nil)
        expectBuilds(1)
        #expect(world.state.fetchProblem == nil)
    }

    @Test("a rollback or another site stays until the next commit, whoever works", arguments: [false, true])
    mutating func rollback(isUpload: Bool) {
        world.deploy()
        world.deploy()
        if isUpload { world.publish(origin: "folder public on oak") } else { world.rollBack() }
        expectBuilds(0)
        world.settings.home = 2
        expectBuilds(0)
        // A home that was away gets only the release that is live.
        world.releases = [world.releases[0]]
        expectBuilds(0)
        let next = world.deploy()
        #expect(world.live == next)
    }

    @Test("a commit whose release never arrives from another home is built again, but not at once")
    mutating func lostRelease() {
        world.deploy()
        let id = world.deploy()
        world.releases.removeFirst()
        var scheduler = world.makeScheduler()
        let early = world.poll(&scheduler)
        #expect(early == nil)
        world.settle(&scheduler)
        #expect(world.live == id && world.releases.count == 2)
    }

    @Test("an older build that wins after a split is replaced", arguments: [false, true])
    mutating func split(isLateTransfer: Bool) throws {
        world.deploy()
        let old = isLateTransfer ? world.deploy() : world.push()
        let late = isLateTransfer ? world.releases.removeFirst() : nil
        let new = world.deploy()
        if let late { world.releases.insert(late, at: 0) } else { world.publish(origin: "commit \(old)") }
        expectBuilds(1)
        #expect(world.live == new)
    }

    @Test("a force push publishes an earlier commit, or takes a broken one back")
    mutating func forcePush() {
        let first = world.deploy()
        let branches = world.branches
        world.deploy()
        world.branches = branches
        expectBuilds(1)
        world.push()
        expectBuilds(3, SourceWorld.buildError)
        world.branches = branches
        expectBuilds(0)
        #expect(world.live == first && world.state.buildProblem == nil)
    }

    @Test("a deleted branch is reported, and the site stays")
    mutating func deletedBranch() {
        world.deploy()
        let branches = world.branches
        world.branches = [:]
        expectBuilds(0)
        #expect(world.state.fetchProblem?.contains("no branch main") == true)
        world.branches = branches
        expectBuilds(0)
        #expect(world.state.fetchProblem == nil)
    }

    @Test("a request ends a rollback and repeats a failed build, and so do other build settings")
    mutating func request() throws {
        world.deploy()
        let id = world.deploy()
        world.rollBack()
        world.request = DeployRequest(number: 1, skipsChecks: true)
        let (build, _) = try start()
        #expect(build.skipsChecks && world.state.finishedRequest == 0)
        expectBuilds(1)
        #expect(world.live == id && world.state.finishedRequest == 1)
        world.settings.recipe = 2
        expectBuilds(3, SourceWorld.buildError)
        world.request = DeployRequest(number: 2, skipsChecks: true)
        expectBuilds(3, SourceWorld.buildError)
        world.push()
        let (later, _) = try start()
        #expect(!later.skipsChecks && world.state.finishedRequest == 2)
    }

    @Test("a request hears of a network error at once, and is carried out later")
    mutating func requestDuringOutage() {
        world.deploy()
        (world.outage, world.request) = (SourceWorld.networkError, DeployRequest(number: 1))
        var scheduler = world.makeScheduler()
        _ = world.poll(&scheduler)
        #expect(world.state.finishedRequest == 1 && world.state.fetchProblem != nil)
        world.outage = nil
        expectBuilds(1)
    }

    @Test("webhooks cause at most one poll a second, and a changing bucket is polled when it says")
    mutating func pollTimes() {
        var scheduler = world.makeScheduler()
        _ = scheduler.polled(.success(.unsettled(pollAfter: .seconds(7))), target: world.target, time: 0, at: .zero)
        #expect(scheduler.nextPoll == Instant.zero.advanced(by: .seconds(7)))
        scheduler.pollSoon(at: .zero)
        #expect(scheduler.nextPoll == Instant.zero.advanced(by: .seconds(1)))
    }
}
