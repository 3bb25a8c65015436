import Testing
import VRRP
import Wire

@Suite("A Backup that asks for signs of life")
struct SignOfLifeTests {
    let start = Fixture.start
    let down = Fixture.unanswered

    /// Drives a Backup by its deadlines until it takes over; answers when, after `begin`, and why. `answers` says whether
    /// the machine gives the sign.
    private func takeOver(
        _ router: inout VirtualRouter, after begin: Instant, answers: Bool
    ) -> (after: Duration, reason: TransitionReason)? {
        while let deadline = router.nextDeadline, deadline < begin + .seconds(60) {
            let actions = router.deadlineReached(at: deadline)
            if answers, actions.contains(.sendLivenessProbe) { router.handleProbeAnswer() }
            if case .transition(_, to: .active, let reason)? = actions.last {
                return (begin.duration(to: deadline), reason)
            }
        }
        return nil
    }

    /// A Backup that heard the Active node at `start`, then so much too late, then in time so often; and when last.
    private func backup(
        late: Duration, thenInTime count: Int = 0, from sender: TieBreaker = Fixture.higher
    ) -> (VirtualRouter, Instant) {
        var router = Fixture.allowing()
        var now = start
        for step in 0...count {
            now = now + .seconds(1) + (step == 0 ? late : .zero)
            _ = router.receive(Fixture.advertisement(200), from: sender, at: now)
        }
        return (router, now)
    }

    @Test("without a sign it takes over early, with one the allowance later, and says so", arguments: [false, true])
    func takesOver(_ answers: Bool) throws {
        var router = Fixture.allowing()
        let found = try #require(takeOver(&router, after: start, answers: answers))
        #expect(found.after == (answers ? down + Fixture.allowance : down))
        #expect(found.reason == (answers ? .activeHung : .activeSilent))
    }

    @Test("on a steady link, only a silent machine is replaced sooner", arguments: [false, true])
    func steady(_ answers: Bool) throws {
        var (router, last) = backup(late: .zero, thenInTime: 50)
        #expect(router.nextDeadline == last + .milliseconds(1250))
        let found = try #require(takeOver(&router, after: last, answers: answers))
        #expect(found.after == (answers ? down + Fixture.allowance : .milliseconds(1500) + Fixture.skew / 2))
    }

    @Test("after a lost advertisement, a link is steady again after 500 punctual ones", arguments: [499, 500])
    func unsteady(_ count: Int) throws {
        var (router, last) = backup(late: .seconds(1), thenInTime: count)
        let found = try #require(takeOver(&router, after: last, answers: false))
        #expect((found.after == down) == (count < 500))
    }

    @Test("it allows for the lateness that it saw, in steps of half an allowance")
    func learns() throws {
        for (late, allowed) in [(100, 2000), (1500, 2000), (2001, 3000), (4000, 4000), (6900, 7000)] {
            var (router, last) = backup(late: .milliseconds(late))
            let found = try #require(takeOver(&router, after: last, answers: true))
            #expect(found.after == down + .milliseconds(allowed), "late by \(late) ms")
        }
    }

    @Test("it allows for five allowances at most, and remembers no more")
    func bounded() throws {
        var router = Fixture.initialize(allowance: .milliseconds(100))
        _ = router.startup(at: start)
        _ = router.receive(Fixture.advertisement(200), from: Fixture.higher, at: start)
        let last = start + .seconds(3)
        _ = router.receive(Fixture.advertisement(200), from: Fixture.higher, at: last)
        #expect(router.peakJitter == .milliseconds(500))
        let found = try #require(takeOver(&router, after: last, answers: true))
        #expect(found.after == down + .milliseconds(500))
    }

    @Test("what a Backup that looked too late missed is not the leader's lateness, and another leader begins anew")
    func own() {
        var router = Fixture.allowing()
        _ = router.deadlineReached(at: start + .seconds(20))
        _ = router.receive(Fixture.advertisement(200), from: Fixture.higher, at: start + .seconds(20))
        #expect(router.peakJitter == .zero)
        _ = router.receive(Fixture.advertisement(200), from: Fixture.higher, at: start + .seconds(22))
        #expect(router.peakJitter == .seconds(1))
        _ = router.receive(Fixture.advertisement(200), from: Fixture.lower, at: start + .seconds(23))
        #expect(router.peakJitter == .zero)
    }

    @Test("a leader of lower priority that is to be replaced is not asked about, and may resign")
    func preempted() {
        var router = Fixture.initialize(preempt: true, delay: .seconds(5), allowance: Fixture.allowance)
        _ = router.startup(at: start)
        _ = router.receive(Fixture.advertisement(50), from: Fixture.lower, at: start + .seconds(4))
        #expect(router.nextDeadline == start + .seconds(4) + down - .seconds(1))
        let ignored = router.receive(Fixture.advertisement(50), from: Fixture.lower, at: start + .seconds(5))
        #expect(ignored == [.ignored(.lowerPriority)])
        #expect(router.nextDeadline == start + .seconds(4) + Fixture.activeDown)
        _ = router.receive(Fixture.advertisement(0), from: Fixture.lower, at: start + .seconds(6))
        #expect(router.nextDeadline == start + .seconds(6) + Fixture.skew)
    }

    @Test("lateness is forgotten with time")
    func forgets() throws {
        var (router, last) = backup(late: .milliseconds(4000), thenInTime: 5000)
        let found = try #require(takeOver(&router, after: last, answers: true))
        #expect(found.after == down + Fixture.allowance)
    }

    @Test("the time between the last word of one and the first of another is nobody's lateness")
    func otherSender() throws {
        var (router, last) = backup(late: .milliseconds(4000), from: Fixture.lower)
        let found = try #require(takeOver(&router, after: last, answers: true))
        #expect(found.after == down + Fixture.allowance)
    }

    @Test("nobody is asked where nobody was heard, has resigned or has ended, or where nothing is allowed for")
    func asksNobody() {
        var unheard = Fixture.initialize(allowance: Fixture.allowance)
        _ = unheard.startup(at: start)
        #expect(unheard.nextDeadline == start + Fixture.activeDown)
        var resigned = Fixture.allowing()
        _ = resigned.receive(Fixture.advertisement(0), from: Fixture.higher, at: start)
        #expect(resigned.nextDeadline == start + Fixture.skew)
        var ended = Fixture.allowing()
        ended.handleActiveExit(at: start)
        #expect(ended.nextDeadline == start)
        var plain = Fixture.backup()
        _ = plain.receive(Fixture.advertisement(200), from: Fixture.higher, at: start)
        #expect(plain.nextDeadline == start + Fixture.activeDown)
    }

    @Test("one that can't be asked is waited for as ever", arguments: [false, true])
    func unaskable(_ isAsked: Bool) throws {
        var router = Fixture.allowing(askedAt: isAsked ? start + down - .seconds(1) : nil)
        router.handleProbeUnavailable()
        router.handleProbeUnavailable()
        let found = try #require(takeOver(&router, after: start, answers: false))
        #expect(found.after == Fixture.activeDown)
        #expect(found.reason == .activeSilent)
    }

    @Test("that it can't be asked means nothing once it has answered, resigned or ended")
    func unaskableLater() {
        var answered = Fixture.allowing(askedAt: start + down - .seconds(1))
        answered.handleProbeAnswer()
        answered.handleProbeUnavailable()
        #expect(answered.nextDeadline == start + down + Fixture.allowance)
        var resigned = Fixture.allowing()
        _ = resigned.receive(Fixture.advertisement(0), from: Fixture.higher, at: start)
        resigned.handleProbeUnavailable()
        #expect(resigned.nextDeadline == start + Fixture.skew)
        var ended = Fixture.allowing()
        ended.handleActiveExit(at: start)
        ended.handleProbeUnavailable()
        #expect(ended.nextDeadline == start)
    }

    @Test("a Backup of high priority does not ask about an advertisement that is only a little late")
    func highPriority() {
        var router = VirtualRouter(Fixture.allowing().configuration, priority: 254, tieBreaker: Fixture.own)
        _ = router.startup(at: start)
        _ = router.receive(Fixture.advertisement(255), from: Fixture.higher, at: start)
        #expect(router.nextDeadline == start + .milliseconds(1500))
    }

    @Test("an Active node that slept for as long as Backups wait for an answer asks whether another leads")
    func overslept() {
        var router = Fixture.initialize(stallTolerance: .milliseconds(9900), allowance: Fixture.allowance)
        _ = router.startup(at: start.advanced(by: .zero - Fixture.activeDown))
        _ = router.deadlineReached(at: start)
        #expect(router.state == .active && !router.isConfirmingLeadership)
        _ = router.deadlineReached(at: start + down - .milliseconds(1))
        #expect(!router.isConfirmingLeadership)
        _ = router.deadlineReached(at: start + down + down)
        #expect(router.isConfirmingLeadership)
    }

    @Test("it asks four times, until it is answered")
    func asksAgain() {
        var router = Fixture.allowing()
        var asked: [Duration] = []
        while let deadline = router.nextDeadline, deadline < start + down {
            if router.deadlineReached(at: deadline) == [.sendLivenessProbe] {
                asked.append(start.duration(to: deadline))
            }
        }
        #expect(asked == (0..<4).map { down - .seconds(1) + .milliseconds(250 * $0) })
        var answered = Fixture.allowing(askedAt: start + down - .seconds(1))
        answered.handleProbeAnswer()
        #expect(answered.nextDeadline == start + down + Fixture.allowance)
    }

    @Test("an advertisement ends the matter, and the next silence is asked about anew")
    func heardAgain() {
        var router = Fixture.allowing(askedAt: start + down - .seconds(1))
        router.handleProbeAnswer()
        let again = start + down
        _ = router.receive(Fixture.advertisement(200), from: Fixture.higher, at: again)
        #expect(router.nextDeadline == again + down - .seconds(1))
        #expect(router.deadlineReached(at: again + down - .seconds(1)) == [.sendLivenessProbe])
    }

    @Test("one that ends after it gave a sign is replaced at once")
    func endsAfterSign() {
        var router = Fixture.allowing(askedAt: start + down - .seconds(1))
        router.handleProbeAnswer()
        router.handleActiveExit(at: start + down)
        let actions = router.deadlineReached(at: start + down)
        #expect(actions.last == .transition(from: .backup, to: .active, reason: .activeExited))
    }

    @Test("a margin separates the ranks, however the Active node goes", arguments: ["silent", "resigned", "exited"])
    func marginPerRank(_ departure: String) throws {
        func wait(rank: Int, margin: Duration) throws -> Duration {
            var router = Fixture.allowing()
            router.setRank(rank)
            router.linkMargin = margin
            _ = router.receive(
                Fixture.advertisement(departure == "resigned" ? 0 : 200), from: Fixture.higher, at: start)
            if departure == "exited" { router.handleActiveExit(at: start) }
            let found = takeOver(&router, after: start, answers: false)
            return try #require(found).after
        }
        for (rank, skew) in [0, 100, 200, 200].enumerated() {
            let extra = try wait(rank: rank, margin: .milliseconds(200)) - wait(rank: rank, margin: .zero)
            #expect(extra == .milliseconds(departure == "silent" ? 200 + skew : skew))
        }
    }
}
