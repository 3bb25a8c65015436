import Balancing
import FeatureKit
import Releases
import Settings
import Testing
import Wire

@testable import Apps

@Suite("How a program is changed")
struct RollingUpdateTests {
    private static let releases = ["a", "b", "c"].compactMap { ReleaseID(String(repeating: $0, count: 64)) }

    /// An update and the time, which goes on with each look.
    private struct Fixture {
        var update: RollingUpdate
        var view = RollingUpdate.Inputs()
        var now = Instant(nanoseconds: 1)

        /// What is done within so many seconds. A release that is to be unpacked is.
        mutating func steps(in seconds: Int) -> [RollingUpdate.Step] {
            var steps: [RollingUpdate.Step] = []
            for _ in 0..<seconds * 4 {
                while let step = update.nextStep(view, at: now) {
                    steps.append(step)
                    if case .unpack(let release) = step { update.didUnpack(release, at: now) }
                }
                now = now.advanced(by: .milliseconds(250))
            }
            return steps
        }
    }

    @Test("a release that didn't fit is retried with backoff, unless it was replaced", arguments: [false, true])
    func retries(isReplaced: Bool) {
        let (old, new) = (Self.releases[0], Self.releases[1])
        var fixture = Fixture(update: RollingUpdate(current: old))
        (fixture.view.desired, fixture.view.nodesAhead) = (new, 1)
        for seconds in [5, 10, 20] {
            #expect(fixture.update.nextStep(fixture.view, at: fixture.now) == .unpack(new))
            fixture.update.postpone(new, at: fixture.now)
            #expect(fixture.steps(in: seconds).isEmpty && fixture.update.lastRejected == new)
            // The jitter at most doubles the delay.
            fixture.now = fixture.now.advanced(by: .seconds(seconds))
        }
        if isReplaced { fixture.view.desired = old }
        #expect(fixture.steps(in: 1) == (isReplaced ? [] : [.unpack(new)]))
        #expect(fixture.update.retryAt == nil)
    }

    @Test("the backoff grows while a release is unpacked but can't be started, and restarts for the next release")
    func retriesStart() {
        var fixture = Fixture(update: RollingUpdate(current: Self.releases[0]))
        for (index, seconds) in [(1, 5), (1, 10), (1, 20), (2, 5), (2, 10)] {
            let release = Self.releases[index]
            fixture.view.desired = release
            #expect(fixture.steps(in: 2) == [.unpack(release), .drain, .start(release)])
            fixture.update.postpone(release, at: fixture.now)
            #expect(fixture.steps(in: seconds).isEmpty && !fixture.update.needsLock)
            fixture.now = fixture.now.advanced(by: .seconds(seconds))
        }
    }

    @Test("a node waits for its turn and its last requests, and answers again when the new program has proved itself")
    func changes() {
        let (old, new) = (Self.releases[0], Self.releases[1])
        var fixture = Fixture(update: RollingUpdate(current: old))
        (fixture.view.desired, fixture.view.nodesAhead, fixture.view.requestsInFlight) = (new, 2, 2)
        #expect(fixture.steps(in: 20) == [.unpack(new)])
        fixture.view.nodesAhead = 1
        #expect(fixture.steps(in: 110).isEmpty, "the others get on")
        fixture.view.nodesAhead = 0
        #expect(fixture.steps(in: 2) == [.drain])
        fixture.view.requestsInFlight = 0
        #expect(fixture.steps(in: 2) == [.start(new)])
        (fixture.view.isStarted, fixture.view.healthySince) = (true, fixture.now)
        #expect(fixture.steps(in: 2).isEmpty)
        #expect(fixture.steps(in: 3) == [.commit(new)] && fixture.update.current == new && !fixture.update.isBusy)
        fixture.view.desired = nil
        #expect(fixture.steps(in: 3) == [.uninstall] && fixture.update.current == nil)
    }

    @Test("a program that doesn't get well is taken back, and not tried again until another one was wanted")
    func goesBack() {
        let (old, bad) = (Self.releases[0], Self.releases[1])
        var fixture = Fixture(update: RollingUpdate(current: old))
        (fixture.view.desired, fixture.view.isStarted) = (bad, true)
        #expect(fixture.steps(in: 59) == [.unpack(bad), .drain, .start(bad)])
        #expect(fixture.steps(in: 3) == [.rollBack(from: bad, to: old)])
        fixture.view.healthySince = fixture.now
        #expect(fixture.steps(in: 5) == [.commit(old)])
        #expect(fixture.steps(in: 60).isEmpty && fixture.update.current == old)
        fixture.view.desired = old
        _ = fixture.steps(in: 1)
        fixture.view.desired = bad
        #expect(fixture.steps(in: 1).first == .unpack(bad))
    }

    @Test("the first program waits for nobody's last request, and has nothing to go back to")
    func first() {
        var fixture = Fixture(update: RollingUpdate(current: nil))
        fixture.view.desired = Self.releases[2]
        #expect(
            fixture.steps(in: 70) == [
                .unpack(Self.releases[2]), .start(Self.releases[2]), .rollBack(from: Self.releases[2], to: nil),
            ])
    }

    @Test("a release that the node before has refused isn't started while it is being taken back")
    func refusedElsewhere() {
        let (old, bad) = (Self.releases[0], Self.releases[1])
        var fixture = Fixture(update: RollingUpdate(current: old))
        (fixture.view.desired, fixture.view.nodesAhead) = (bad, 1)
        #expect(fixture.steps(in: 60) == [.unpack(bad)])
        (fixture.view.nodesAhead, fixture.view.isRejectedElsewhere) = (0, true)
        #expect(fixture.steps(in: 3).isEmpty)
        fixture.view.desired = old
        #expect(fixture.steps(in: 10).isEmpty && !fixture.update.isBusy)
    }

    @Test("a corrected release doesn't wait until the bad one has had all its time")
    func corrected() {
        let (old, bad) = (Self.releases[0], Self.releases[1])
        var fixture = Fixture(update: RollingUpdate(current: old))
        fixture.view.desired = bad
        #expect(fixture.steps(in: 5).last == .start(bad))
        fixture.view.desired = Self.releases[2]
        #expect(fixture.steps(in: 1) == [.rollBack(from: bad, to: old)])
    }

    @Test("visitors don't wait for a WebSocket's end, and a program that answers in time may finish its proof")
    func shortTimes() {
        let new = Self.releases[1]
        var fixture = Fixture(update: RollingUpdate(current: Self.releases[0]))
        (
            fixture.view.desired, fixture.view.requestsInFlight, fixture.view.hasQueuedRequests,
            fixture.view.startTimeout
        ) = (
            new, 1, true, .seconds(2)
        )
        #expect(fixture.steps(in: 3).last == .start(new))
        (fixture.view.isStarted, fixture.view.healthySince) = (true, fixture.now)
        #expect(fixture.steps(in: 4) == [.commit(new)])
    }

    @Test("a node that never gets ready holds the others up for two minutes at most")
    func maxWait() {
        var fixture = Fixture(update: RollingUpdate(current: Self.releases[0]))
        (fixture.view.desired, fixture.view.nodesAhead) = (Self.releases[1], 1)
        #expect(fixture.steps(in: 119).count == 1)
        #expect(fixture.steps(in: 3) == [.drain, .start(Self.releases[1])])
    }

    @Test("what is wanted may change while a node waits, and the settings while a program runs")
    func changesOfMind() {
        let (old, second, third) = (Self.releases[0], Self.releases[1], Self.releases[2])
        var fixture = Fixture(update: RollingUpdate(current: old))
        (fixture.view.desired, fixture.view.nodesAhead) = (second, 1)
        #expect(fixture.steps(in: 1) == [.unpack(second)])
        // All that is to be done is done at once: nobody looks again before something else happens.
        fixture.view.desired = third
        #expect(fixture.update.nextStep(fixture.view, at: fixture.now) == .unpack(third))
        fixture = Fixture(update: RollingUpdate(current: old))
        (fixture.view.desired, fixture.view.hasStaleEnvironment) = (old, true)
        #expect(fixture.steps(in: 2) == [.unpack(old), .drain, .start(old)])
        fixture.view.hasStaleEnvironment = false
        #expect(fixture.steps(in: 61) == [.commit(old)], "there is nothing to go back to")
    }

    @Test("a running program is only drained under the lock, which is kept through a second release's rollback")
    func lock() {
        let (old, second, third) = (Self.releases[0], Self.releases[1], Self.releases[2])
        var fixture = Fixture(update: RollingUpdate(current: old))
        (fixture.view.desired, fixture.view.lacksLock) = (second, true)
        #expect(fixture.steps(in: 300) == [.unpack(second)] && fixture.update.needsLock)
        fixture.view.lacksLock = false
        #expect(fixture.steps(in: 2) == [.drain, .start(second)])
        (fixture.view.desired, fixture.view.nodesAhead) = (third, 1)
        #expect(fixture.steps(in: 2) == [.rollBack(from: second, to: old)] && fixture.update.needsLock)
        (fixture.view.isStarted, fixture.view.healthySince) = (true, fixture.now)
        #expect(fixture.steps(in: 5) == [.commit(old), .unpack(third)] && !fixture.update.needsLock)
    }

    private static func environment(_ value: String) -> ProgramEnvironment {
        var app = Configuration.App()
        app.environment = ["A": value]
        return ProgramEnvironment(app)
    }

    /// A healthy program whose settings have just changed.
    private static func withNewSettings() -> Fixture {
        var fixture = Fixture(update: RollingUpdate(current: releases[0]))
        (fixture.view.desired, fixture.view.environment) = (releases[0], environment("new"))
        (fixture.view.hasStaleEnvironment, fixture.view.isStarted, fixture.view.healthySince) = (
            true, true, fixture.now
        )
        return fixture
    }

    @Test("new settings wait for the other nodes, and for ever if they have failed there")
    func settingsTakeTurns() {
        var fixture = Self.withNewSettings()
        let release = Self.releases[0]
        fixture.update.didUnpack(release, at: fixture.now)
        #expect(fixture.update.nextStep(fixture.view, at: fixture.now) == nil, "the others haven't reported yet")
        #expect(fixture.update.restart == .waiting)
        (fixture.view.nodesAhead, fixture.view.isEnvironmentRejectedElsewhere) = (1, true)
        #expect(fixture.steps(in: 600).isEmpty)
        fixture.view.isEnvironmentRejectedElsewhere = false
        #expect(fixture.steps(in: 60).isEmpty)
        var undone = fixture
        undone.view.hasStaleEnvironment = false
        #expect(undone.steps(in: 1).isEmpty && undone.update.restart == .idle)
        fixture.view.nodesAhead = 0
        #expect(fixture.steps(in: 2) == [.drain, .start(release)] && fixture.update.restart == .inProgress)
        fixture.view.hasStaleEnvironment = false
        #expect(fixture.steps(in: 4) == [.commit(release)] && fixture.update.restart == .idle)
    }

    @Test("settings that break a healthy program are taken back, and not tried again until they change")
    func badSettings() {
        var fixture = Self.withNewSettings()
        let release = Self.releases[0]
        #expect(fixture.steps(in: 2) == [.unpack(release), .drain, .start(release)])
        (fixture.view.hasStaleEnvironment, fixture.view.healthySince) = (false, nil)
        var corrected = fixture
        corrected.view.environment = Self.environment("better")
        #expect(corrected.steps(in: 1) == [.rollBack(from: release, to: release)])
        #expect(corrected.update.restart == .inProgress)

        #expect(fixture.steps(in: 61) == [.rollBack(from: release, to: release)])
        (fixture.view.hasStaleEnvironment, fixture.view.healthySince) = (true, fixture.now)
        #expect(fixture.steps(in: 600) == [.commit(release)])
        #expect(fixture.update.restart == .failed && fixture.update.lastRejected == nil)
        fixture.view.environment = Self.environment("better")
        #expect(fixture.steps(in: 2) == [.unpack(release), .drain, .start(release)])
    }
}
