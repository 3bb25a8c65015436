import Testing
import Wire

@testable import Membership

/// What each rule says, tried on one instance with hand-made messages.
struct RuleTests {
    // MARK: Who overrides whom

    struct Override: Sendable, CustomTestStringConvertible {
        let held: (state: Member.State, counter: UInt32, boot: UInt64)
        let heard: (state: Member.State, counter: UInt32, boot: UInt64)
        let wins: Bool
        var testDescription: String { "\(heard) over \(held)" }
    }

    @Test(
        "a statement overrides one that is older or milder",
        arguments: [
            Override(held: (.alive, 1, 1), heard: (.alive, 2, 1), wins: true),
            Override(held: (.alive, 1, 1), heard: (.suspect, 1, 1), wins: true),
            Override(held: (.alive, 1, 1), heard: (.dead, 1, 1), wins: true),
            Override(held: (.alive, 2, 1), heard: (.dead, 1, 1), wins: false),
            Override(held: (.suspect, 1, 1), heard: (.alive, 1, 1), wins: false),
            Override(held: (.suspect, 1, 1), heard: (.alive, 2, 1), wins: true),
            Override(held: (.dead, 1, 1), heard: (.alive, 1, 1), wins: false),
            Override(held: (.dead, 1, 1), heard: (.alive, 2, 1), wins: true),
            Override(held: (.dead, 9, 1), heard: (.alive, 0, 2), wins: true),
            Override(held: (.left, 9, 1), heard: (.suspect, 9, 1), wins: false),
            Override(held: (.alive, 0, 2), heard: (.dead, 9, 1), wins: false),
        ])
    func overrides(row: Override) {
        var fixture = Fixture(members: 1...1)
        func third(_ part: (state: Member.State, counter: UInt32, boot: UInt64)) -> MemberRecord {
            Self.record(2, part.state, boot: part.boot, counter: part.counter, address: Self.address(2))
        }
        _ = fixture.hear(.gossip, [third(row.held)], from: Self.session(1))
        #expect(fixture.member(2)?.state == row.held.state)
        let actions = fixture.hear(.gossip, [third(row.heard)], from: Self.session(1))
        let expected = row.wins ? row.heard : row.held
        #expect(fixture.member(2)?.state == expected.state)
        #expect(
            fixture.member(2)?.incarnation
                == Incarnation(bootCounter: expected.boot, salt: 1, counter: expected.counter))
        #expect(Self.ignored(actions) == (row.wins ? [] : [.outdated]))
    }

    @Test("what the other side of a split believes is a suspicion here, when it comes with everything else")
    func deadInSync() {
        var fixture = Fixture(members: 1...2)
        _ = fixture.hear(.sync(wantsReply: false), [Self.record(2, .dead)], from: Self.session(1))
        #expect(fixture.member(2)?.state == .suspect)
    }

    // MARK: Ourselves

    @Test("who is accused answers with a newer statement", arguments: [Member.State.suspect, .dead, .left])
    func refute(state: Member.State) {
        var fixture = Fixture(members: 1...1)
        let ping = Message.Body.ping(sequence: 4, target: Self.own.node)
        let actions = fixture.hear(ping, [Self.ownRecord(state, counter: 6)], from: Self.session(1))
        let answer = Self.messages(actions).first { $0.message.body == .ack(sequence: 4) }
        #expect(answer?.to == Self.address(1))
        #expect(
            answer?.message.records.first
                == MemberRecord(session: Self.own, counter: 7, state: .alive, info: MemberInfo(name: "own")))
        #expect(fixture.swim.localHealthScore == 1)
    }

    @Test("an old accusation is answered with the statement that refuted it, and not again")
    func oldAccusation() {
        var fixture = Fixture(members: 1...1)
        _ = fixture.hear(.gossip, [Self.ownRecord(.suspect)], from: Self.session(1))
        let ping = Message.Body.ping(sequence: 0, target: Self.own.node)
        let actions = fixture.hear(ping, [Self.ownRecord(.suspect)], from: Self.session(1))
        #expect(Self.messages(actions).first?.message.records.first?.counter == 1)
        #expect(fixture.swim.localHealthScore == 1)
    }

    @Test("two machines with one ID do not quarrel: the higher run wins, and it is counted")
    func clones() {
        var fixture = Fixture(members: 1...2)
        let higher = Self.ownRecord(.alive, counter: 50, salt: 31)
        #expect(Self.ignored(fixture.hear(.gossip, [higher], from: Self.session(1))) == [.duplicateIdentity])
        #expect(fixture.swim.members.first { $0.id == Self.own.node }?.incarnation.counter == 0)
        let clone = Self.record(2, salt: 9, address: Self.address(3))
        for _ in 0..<5 {
            #expect(
                Self.ignored(fixture.hear(.gossip, [clone], from: Self.session(1))).allSatisfy {
                    $0 == .duplicateIdentity
                }
            )
            #expect(fixture.member(2)?.session.salt == 9)
            let lower = fixture.hear(.gossip, [Self.record(2)], from: Self.session(2))
            #expect(Self.ignored(lower) == [.duplicateIdentity])
            #expect(fixture.member(2)?.session.salt == 9)
        }
    }

    // MARK: Addresses

    @Test("hearsay does not override an address that a member was heard from")
    func hearsay() {
        var fixture = Fixture(members: 1...2)
        _ = fixture.hear(.gossip, [Self.record(2, counter: 1, address: Self.address(9))], from: Self.session(1))
        #expect(fixture.member(2)?.address == Self.address(2))
        #expect(fixture.member(2)?.incarnation.counter == 1)
    }

    @Test("a member with two addresses is not followed to and fro, one that moved is followed")
    func twoAddresses() {
        var fixture = Fixture(members: 1...1)
        _ = fixture.hear(.ack(sequence: 0), from: Self.session(1), at: 77)
        #expect(fixture.member(1)?.address == Self.address(1))
        fixture.now = fixture.now.advanced(by: .milliseconds(1100))
        let actions = fixture.hear(.ack(sequence: 0), from: Self.session(1), at: 77)
        #expect(fixture.member(1)?.address == Self.address(77))
        #expect(actions.contains { if case .changed(let member, .alive) = $0 { member.id.low == 1 } else { false } })
    }

    @Test("that a member is dead is only a suspicion where it was heard a moment ago", arguments: [300, 500])
    func justHeard(milliseconds: Int64) {
        var fixture = Fixture(members: 1...2)
        fixture.now = fixture.now.advanced(by: .milliseconds(milliseconds))
        _ = fixture.hear(.gossip, [Self.record(2, .dead)], from: Self.session(1))
        #expect(fixture.member(2)?.state == (milliseconds < 400 ? .suspect : .dead))
    }

    // MARK: Probing

    @Test("a silent member is probed again with help; the helper's no spares our health")
    func indirect() {
        var fixture = Fixture(members: 1...3)
        _ = fixture.hear(.gossip, [Self.record(2, counter: 1)], from: Self.session(2))
        var requests: [(Message, SocketAddress?)] = []
        for _ in 0..<100 {
            for (message, address) in Self.messages(fixture.wait(.milliseconds(10))) {
                switch message.body {
                case .ping(let sequence, let target) where target.low != 2:
                    _ = fixture.hear(.ack(sequence: sequence), from: Self.session(target.low))
                case .pingRequest(let sequence, let target, let timeoutMilliseconds):
                    requests.append((message, address))
                    #expect(target.low == 2)
                    #expect(timeoutMilliseconds == 80)
                    _ = fixture.hear(.nack(sequence: sequence), from: Self.session(UInt64(address?.ip.bytes[3] ?? 0)))
                default: break
                }
            }
        }
        #expect(Set(requests.compactMap(\.1)) == [Self.address(1), Self.address(3)])
        #expect(fixture.member(2)?.state == .suspect)
        #expect(fixture.swim.localHealthScore == 0)
    }

    @Test("a suspect is told so by the next ping")
    func buddy() {
        var fixture = Fixture(members: 1...2)
        _ = fixture.hear(.gossip, [Self.record(2, .suspect, accusers: [Self.session(1).node])], from: Self.session(1))
        let pings = Self.messages(fixture.wait(.milliseconds(250))).filter {
            if case .ping(_, let target) = $0.message.body { target.low == 2 } else { false }
        }
        #expect(!pings.isEmpty)
        #expect(
            pings.allSatisfy { $0.message.records.first?.state == .suspect && $0.message.records.first?.node.low == 2 })
    }

    @Test("who stood still itself accuses nobody, and gives suspects the missed time back", arguments: [false, true])
    func ownPause(datagramFirst: Bool) {
        var fixture = Fixture(members: 1...3)
        _ = fixture.hear(.gossip, [Self.record(2, .suspect, accusers: [Self.session(1).node])], from: Self.session(1))
        let asked = Self.messages(fixture.wait(.milliseconds(250))).contains { $0.message.body.kind == 0x10 }
        #expect(asked)
        let before = fixture.swim.members.map(\.state)
        let health = fixture.swim.localHealthScore
        fixture.now = fixture.now.advanced(by: .seconds(30))
        if datagramFirst { _ = fixture.hear(.gossip, from: Self.session(3)) }
        let actions = fixture.swim.deadlineReached(at: fixture.now)
        #expect(fixture.swim.members.map(\.state) == before)
        #expect(fixture.swim.localHealthScore == health + 1)
        #expect(!actions.isEmpty)
        _ = fixture.wait(.seconds(10))
        #expect(fixture.member(2)?.state == .dead, "silence after the pause counts")
    }

    @Test("a helper pings, passes the answer on, and says no in time")
    func relay() {
        var fixture = Fixture(members: 1...2)
        let request = Message.Body.pingRequest(sequence: 70, target: Self.session(2).node, timeoutMilliseconds: 80)
        let asked = Self.messages(fixture.hear(request, from: Self.session(1)))
        guard case .ping(let sequence, _)? = asked.first?.message.body else {
            Issue.record("no ping")
            return
        }
        #expect(asked.first?.to == Self.address(2))
        let nacks = Self.messages(fixture.wait(.milliseconds(81))).filter { $0.message.body == .nack(sequence: 70) }
        #expect(nacks.map(\.to) == [Self.address(1)])
        let passed = Self.messages(fixture.hear(.ack(sequence: sequence), from: Self.session(2)))
        let answer = passed.first { $0.message.body == .ack(sequence: 70) && $0.to == Self.address(1) }
        #expect(answer?.message.records.first { $0.node == Self.session(2).node }?.address == Self.address(2))
    }

    @Test(
        "a member that answers through a helper alone is followed where the helper heard it, from the second time on",
        arguments: [("at the helper's word", 1, 77), ("not at a third one's word", 3, 2)] as [(String, UInt64, UInt32)])
    func detour(_: String, teller: UInt64, expected: UInt32) {
        var fixture = Fixture(members: 1...3)
        var detours = 0
        while detours < 2, fixture.now < Instant(nanoseconds: 10_000_000_000) {
            for (message, address) in Self.messages(fixture.wait(.milliseconds(10))) {
                switch message.body {
                case .ping(let sequence, let target) where target.low != 2:
                    _ = fixture.hear(.ack(sequence: sequence), from: Self.session(target.low))
                case .pingRequest(let sequence, let target, _) where target.low == 2 && address == Self.address(1):
                    let moved = Self.record(2, address: Self.address(77))
                    if teller != 1 { _ = fixture.hear(.gossip, [moved], from: Self.session(teller)) }
                    #expect(fixture.member(2)?.address == Self.address(2), "once may be chance")
                    _ = fixture.hear(.ack(sequence: sequence), teller == 1 ? [moved] : [], from: Self.session(1))
                    detours += 1
                default: break
                }
            }
        }
        #expect(detours == 2)
        #expect(fixture.member(2)?.address == Self.address(expected))
        #expect(fixture.member(2)?.state == .alive)
    }

    // MARK: What is ignored

    @Test("whatever is ignored has a reason")
    func reasons() {
        var fixture = Fixture(members: 1...1)
        let one = Self.session(1)
        let elsewhere = NodeID(high: 5, low: 5)
        #expect(Self.ignored(fixture.hear(.ping(sequence: 1, target: elsewhere), from: one)) == [.notForUs])
        #expect(Self.ignored(fixture.hear(.ack(sequence: 999), from: one)) == [.lateAnswer])
        #expect(Self.ignored(fixture.hear(.nack(sequence: 999), from: one)) == [.lateAnswer])
        #expect(Self.ignored(fixture.hear(.hello, from: Self.own)) == [.ownMessage])
        #expect(Self.ignored(fixture.hear(.hello, from: Self.session(100, boot: 3, salt: 1))) == [.duplicateIdentity])
        #expect(Self.ignored(fixture.hear(.hello, from: Self.session(1, boot: 0))) == [.olderSession])
        #expect(Self.ignored(fixture.hear(.gossip, [Self.record(8)], from: one)) == [.noAddress])
        let request = Message.Body.pingRequest(sequence: 1, target: elsewhere, timeoutMilliseconds: 1)
        #expect(Self.ignored(fixture.hear(request, from: one)) == [.unknownTarget])
        #expect(Self.ignored(fixture.hear(request, from: Self.session(9))) == [.notAMember])
        #expect(
            Self.ignored(fixture.swim.receive([0x1F, 1], from: Self.address(1), sender: one, at: .zero)) == [
                .unknownKind
            ])
        #expect(
            Self.ignored(fixture.swim.receive([0x10], from: Self.address(1), sender: one, at: .zero)) == [.malformed])
        #expect(
            Self.ignored(fixture.swim.receive([0x14, 9, 0, 0], from: Self.address(1), sender: one, at: .zero)) == [
                .protocolVersion
            ])
    }

    // MARK: Calls

    @Test("known peers, configured addresses and everybody are called for ever, ever more slowly")
    func calls() {
        let known = KnownPeer(id: NodeID(high: 0, low: 5), lastAddress: Self.address(5), name: "five")
        var fixture = Fixture(known: [known], seeds: [Self.address(6)])
        func helloTargets(_ actions: [SWIM.Action]) -> [SocketAddress?] {
            Self.messages(actions).filter { $0.message.body == .hello }.map(\.to)
        }
        let early = helloTargets(fixture.wait(.seconds(1)))
        for target in [Self.address(5), Self.address(6), nil] {
            #expect((3...5).contains(early.count { $0 == target }))
        }
        _ = fixture.wait(.seconds(200))
        let late = helloTargets(fixture.wait(.seconds(300)))
        #expect((23...41).contains(late.count { $0 == nil }))
        #expect((23...41).contains(late.count { $0 == Self.address(6) }))
        #expect((7...14).contains(late.count { $0 == Self.address(5) }))
        fixture.swim.restartDiscovery(at: fixture.now)
        let again = helloTargets(fixture.wait(.seconds(1)))
        for target in [Self.address(5), Self.address(6), nil] {
            #expect((3...5).contains(again.count { $0 == target }), "as at the start")
        }
    }

    @Test("a peer that has just been proven is told everything at once, and asked for the same")
    func proven() {
        var fixture = Fixture(members: 1...1)
        let actions = fixture.swim.handleVerifiedPeer(Self.session(2), from: Self.address(2), at: fixture.now)
        let sent = Self.messages(actions)
        #expect(sent.map(\.message.body) == [.sync(wantsReply: true)])
        #expect(sent.first?.to == Self.address(2))
        #expect(sent.first?.message.records.map(\.node) == [Self.own.node, Self.session(1).node])
        #expect(
            fixture.swim.handleVerifiedPeer(Self.session(1), from: Self.address(1), at: fixture.now).isEmpty,
            "a member needs none")
    }
}
