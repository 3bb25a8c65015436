import Releases
import Testing
import Wire

@testable import BrambleDaemon

@Suite("How a program is changed")
struct RollingUpdateTests {
    private static let releases = ["a", "b", "c"].compactMap { ReleaseID(String(repeating: $0, count: 64)) }

    /// An update and the time, which goes on with each look.
    private struct Desk {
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

    @Test("a node waits for its turn and its last requests, and answers again when the new program has proved itself")
    func changes() {
        let (old, new) = (Self.releases[0], Self.releases[1])
        var desk = Desk(update: RollingUpdate(current: old))
        (desk.view.desired, desk.view.nodesAhead, desk.view.requestsInFlight) = (new, 2, 2)
        #expect(desk.steps(in: 20) == [.unpack(new)])
        desk.view.nodesAhead = 1
        #expect(desk.steps(in: 110).isEmpty, "the others get on")
        desk.view.nodesAhead = 0
        #expect(desk.steps(in: 2) == [.drain])
        desk.view.requestsInFlight = 0
        #expect(desk.steps(in: 2) == [.start(new)])
        (desk.view.isStarted, desk.view.healthySince) = (true, desk.now)
        #expect(desk.steps(in: 2).isEmpty)
        #expect(desk.steps(in: 3) == [.commit(new)] && desk.update.current == new && !desk.update.isBusy)
        desk.view.desired = nil
        #expect(desk.steps(in: 3) == [.uninstall] && desk.update.current == nil)
    }

    @Test("a program that doesn't get well is taken back, and not tried again until another one was wanted")
    func goesBack() {
        let (old, bad) = (Self.releases[0], Self.releases[1])
        var desk = Desk(update: RollingUpdate(current: old))
        (desk.view.desired, desk.view.isStarted) = (bad, true)
        #expect(desk.steps(in: 59) == [.unpack(bad), .drain, .start(bad)])
        #expect(desk.steps(in: 3) == [.rollBack(from: bad, to: old)])
        desk.view.healthySince = desk.now
        #expect(desk.steps(in: 5) == [.commit(old)])
        #expect(desk.steps(in: 60).isEmpty && desk.update.current == old)
        desk.view.desired = old
        _ = desk.steps(in: 1)
        desk.view.desired = bad
        #expect(desk.steps(in: 1).first == .unpack(bad))
    }

    @Test("the first program waits for nobody's last request, and has nothing to go back to")
    func first() {
        var desk = Desk(update: RollingUpdate(current: nil))
        desk.view.desired = Self.releases[2]
        #expect(
            desk.steps(in: 70) == [
                .unpack(Self.releases[2]), .start(Self.releases[2]), .rollBack(from: Self.releases[2], to: nil),
            ])
    }

    @Test("a release that the node before has refused isn't started while it is being taken back")
    func refusedElsewhere() {
        let (old, bad) = (Self.releases[0], Self.releases[1])
        var desk = Desk(update: RollingUpdate(current: old))
        (desk.view.desired, desk.view.nodesAhead) = (bad, 1)
        #expect(desk.steps(in: 60) == [.unpack(bad)])
        (desk.view.nodesAhead, desk.view.isRejectedElsewhere) = (0, true)
        #expect(desk.steps(in: 3).isEmpty)
        desk.view.desired = old
        #expect(desk.steps(in: 10).isEmpty && !desk.update.isBusy)
    }

    @Test("a corrected release doesn't wait until the bad one has had all its time")
    func corrected() {
        let (old, bad) = (Self.releases[0], Self.releases[1])
        var desk = Desk(update: RollingUpdate(current: old))
        desk.view.desired = bad
        #expect(desk.steps(in: 5).last == .start(bad))
        desk.view.desired = Self.releases[2]
        #expect(desk.steps(in: 1) == [.rollBack(from: bad, to: old)])
    }

    @Test("visitors don't wait for a WebSocket's end, and a program that answers in time may finish its proof")
    func shortTimes() {
        let new = Self.releases[1]
        var desk = Desk(update: RollingUpdate(current: Self.releases[0]))
        (desk.view.desired, desk.view.requestsInFlight, desk.view.hasQueuedRequests, desk.view.startTimeout) = (
            new, 1, true, .seconds(2)
        )
        #expect(desk.steps(in: 3).last == .start(new))
        (desk.view.isStarted, desk.view.healthySince) = (true, desk.now)
        #expect(desk.steps(in: 4) == [.commit(new)])
    }

    @Test("a node that never gets ready holds the others up for two minutes at most")
    func patience() {
        var desk = Desk(update: RollingUpdate(current: Self.releases[0]))
        (desk.view.desired, desk.view.nodesAhead) = (Self.releases[1], 1)
        #expect(desk.steps(in: 119).count == 1)
        #expect(desk.steps(in: 3) == [.drain, .start(Self.releases[1])])
    }

    @Test("what is wanted may change while a node waits, and the settings while a program runs")
    func changesOfMind() {
        let (old, second, third) = (Self.releases[0], Self.releases[1], Self.releases[2])
        var desk = Desk(update: RollingUpdate(current: old))
        (desk.view.desired, desk.view.nodesAhead) = (second, 1)
        #expect(desk.steps(in: 1) == [.unpack(second)])
        // All that is to be done is done at once: nobody looks again before something else happens.
        desk.view.desired = third
        #expect(desk.update.nextStep(desk.view, at: desk.now) == .unpack(third))
        desk = Desk(update: RollingUpdate(current: old))
        (desk.view.desired, desk.view.hasStaleEnvironment) = (old, true)
        #expect(desk.steps(in: 1) == [.unpack(old), .drain, .start(old)])
        desk.view.hasStaleEnvironment = false
        #expect(desk.steps(in: 61) == [.commit(old)], "there is nothing to go back to")
    }
}
