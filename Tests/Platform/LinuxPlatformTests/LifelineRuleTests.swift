import Testing
import Wire

@testable import LinuxPlatform

@Suite("The rules of lifelines")
struct LifelineRuleTests {
    private let start = Instant(nanoseconds: 1_000_000_000)

    private func at(_ milliseconds: Int) -> Instant { start.advanced(by: .milliseconds(milliseconds)) }

    /// The pauses of attempts that all fail in the same way, in milliseconds.
    private func pauses(_ count: Int, of schedule: inout LifelineBackoff) -> [Int64] {
        (0..<count).map { _ in
            guard case .wait(let due) = schedule.handleFailure(at: start) else { return -1 }
            return start.duration(to: due).wholeNanoseconds / 1_000_000
        }
    }

    @Test("attempts that fail come at ever longer intervals, up to five seconds")
    func backOff() {
        var schedule = LifelineBackoff()
        #expect(schedule.startAttempt(at: start) == .connect(until: at(3000)))
        #expect(pauses(8, of: &schedule) == [100, 200, 400, 800, 1600, 3200, 5000, 5000])
        #expect(!schedule.isFastRetrying)
    }

    @Test("after an end a few attempts follow closely, each with a longer timeout, and then no more")
    func closeAttempts() {
        var schedule = LifelineBackoff()
        #expect(schedule.handleDisconnect(connectedAt: start, at: at(60_000)) == .connect(until: at(60_004)))
        for timeout in [8, 16, 32, 64] {
            #expect(schedule.isFastRetrying)
            #expect(schedule.handleTimeout(at: at(61_000)) == .connect(until: at(61_000 + timeout)))
        }
        #expect(schedule.handleTimeout(at: at(62_000)) == .wait(until: at(62_100)))
        #expect(!schedule.isFastRetrying)
        #expect(schedule.startAttempt(at: at(62_100)) == .connect(until: at(65_100)))
    }

    @Test("a refusal right after an end is the last close attempt")
    func refusal() {
        var schedule = LifelineBackoff()
        _ = schedule.handleDisconnect(connectedAt: start, at: at(5000))
        #expect(schedule.handleFailure(at: at(5001)) == .wait(until: at(5101)))
        #expect(!schedule.isFastRetrying)
    }

    @Test("connections that end as soon as they are made bring about a bounded number of attempts")
    func flapping() {
        var schedule = LifelineBackoff()
        var calls = 0
        var now = start
        var next = schedule.startAttempt(at: now)
        while start.duration(to: now) < .seconds(60) {
            switch next {
            case .connect:
                calls += 1
                now = now.advanced(by: .milliseconds(1))
                next = schedule.handleDisconnect(connectedAt: now, at: now)
            case .wait(let due):
                now = due
                next = schedule.startAttempt(at: now)
            }
        }
        // Six at each end of a pause, and seventeen pauses in a minute.
        #expect(calls <= 17 * 6)
    }

    @Test("a connection that has stood begins anew with the shortest pause")
    func recovers() {
        var schedule = LifelineBackoff()
        _ = pauses(7, of: &schedule)
        _ = schedule.handleDisconnect(connectedAt: start, at: at(1000))
        #expect(schedule.handleFailure(at: at(1000)) == .wait(until: at(1100)))
    }

    // MARK: Places

    private func stranger(_ number: Int) -> IPAddress { .v4(0x0A4D_0000 + UInt32(number)) }

    @Test("one address has four places, which it gets back as its connections end")
    func placesOfOneAddress() {
        var places = LifelineConnectionLimiter()
        let entered = [1, 1, 1, 1, 1, 2].map { places.acquire(stranger($0)) }
        #expect(entered == [true, true, true, true, false, true])
        places.release(stranger(1))
        let after = [1, 1].map { places.acquire(stranger($0)) }
        #expect(after == [true, false])
        #expect(places.connectionCounts == [stranger(1): 4, stranger(2): 1])
    }

    @Test("strangers cannot take the places of members, and members not more than there are")
    func placesOfMembers() {
        var places = LifelineConnectionLimiter()
        let strangers = (0..<100).filter { places.acquire(stranger($0)) }
        #expect(strangers.count == LifelineConnectionLimiter.maxNonMembers)
        places.members = Set((1000..<1100).map(stranger))
        let members = (0..<4).flatMap { _ in (1000..<1100).filter { places.acquire(stranger($0)) } }
        #expect(members.count == LifelineConnectionLimiter.maxConnections - LifelineConnectionLimiter.maxNonMembers)
        let more = [1000, 0].map { places.acquire(stranger($0)) }
        #expect(more == [false, false])
    }

    @Test("a stranger who becomes a member gives a stranger's place back")
    func strangerBecomesMember() {
        var places = LifelineConnectionLimiter()
        let entered = (0...64).filter { places.acquire(stranger($0)) }
        #expect(entered == Array(0..<64))
        places.members = [stranger(3)]
        let enters = places.acquire(stranger(64))
        #expect(enters)
    }

    @Test("an address that never came in cannot leave")
    func leavesTwice() {
        var places = LifelineConnectionLimiter()
        _ = places.acquire(stranger(1))
        places.release(stranger(1))
        places.release(stranger(1))
        places.release(stranger(2))
        #expect(places.connectionCounts.isEmpty)
    }
}
