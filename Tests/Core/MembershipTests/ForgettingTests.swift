import Testing
import Wire

@testable import Membership

@Suite("Members that will not come back")
struct ForgettingTests {
    private static func record(
        _ low: UInt64, _ state: Member.State = .alive, named name: String, boot: UInt64 = 1, counter: UInt32 = 0
    ) -> MemberRecord {
        var record = RuleTests.record(low, state, boot: boot, counter: counter, address: RuleTests.address(UInt32(low)))
        record.info.name = name
        return record
    }

    /// A node that has seen member 2, called `name`, come and die, with member 1 as its witness.
    private func bereaved(of name: String = "oak") -> RuleTests.Fixture {
        var fixture = RuleTests.Fixture(members: 1...1)
        _ = fixture.hear(.gossip, [Self.record(2, named: name)], from: RuleTests.session(1))
        fixture.now = fixture.now.advanced(by: .seconds(1))
        _ = fixture.hear(.gossip, [Self.record(2, .dead, named: name)], from: RuleTests.session(1))
        #expect(fixture.member(2)?.state == .dead)
        fixture.now = fixture.now.advanced(by: .seconds(1))
        return fixture
    }

    private func forgotten(_ actions: [SWIM.Action]) -> [UInt64] {
        actions.compactMap { action in
            if case .changed(let member, _) = action, member.info.isForgotten { member.id.low } else { nil }
        }
    }

    @Test("a member whose name comes back on another node after its end has been replaced, and everybody is told")
    func replaced() throws {
        var fixture = bereaved()
        let actions = fixture.hear(.hello, [Self.record(3, named: "oak")], from: RuleTests.session(3))
        #expect(forgotten(actions) == [2])
        #expect(fixture.member(2) == nil && fixture.member(3)?.state == .alive)
        let told = RuleTests.messages(fixture.wait(.seconds(1))).flatMap { $0.message.records }
            .first { $0.node.low == 2 }
        #expect(told?.state == .left, "an earlier version takes it for one that has left")
        #expect(told?.isForgotten == true)
    }

    @Test("a card that was changed while the death was still only suspected is told apart, too")
    func replacedQuickly() {
        var fixture = RuleTests.Fixture(members: 1...1)
        _ = fixture.hear(.gossip, [Self.record(2, named: "oak")], from: RuleTests.session(1))
        let suspect = Self.record(2, .suspect, named: "oak")
        _ = fixture.hear(.gossip, [suspect], from: RuleTests.session(1))
        fixture.now = fixture.now.advanced(by: .milliseconds(100))
        _ = fixture.hear(.hello, [Self.record(3, named: "oak")], from: RuleTests.session(3))
        #expect(fixture.member(2)?.state == .suspect)
        #expect(
            forgotten(fixture.hear(.gossip, [Self.record(2, .dead, named: "oak")], from: RuleTests.session(1))) == [2])
    }

    @Test("a name that two had at once says nothing, whoever of them is gone")
    func sharedName() {
        var fixture = RuleTests.Fixture(members: 1...1)
        for low in [2, 3] as [UInt64] {
            _ = fixture.hear(.gossip, [Self.record(low, named: "raspberrypi")], from: RuleTests.session(1))
        }
        fixture.now = fixture.now.advanced(by: .seconds(1))
        _ = fixture.hear(.gossip, [Self.record(2, .dead, named: "raspberrypi")], from: RuleTests.session(1))
        fixture.now = fixture.now.advanced(by: .seconds(1))
        _ = fixture.hear(.hello, [Self.record(4, named: "raspberrypi")], from: RuleTests.session(4))
        #expect(
            fixture.member(2)?.state == .dead && fixture.member(3)?.state == .alive
                && fixture.member(4)?.state == .alive)
    }

    @Test("neither does our own name, nor none", arguments: ["own", ""])
    func ownName(name: String) {
        var fixture = bereaved(of: name)
        _ = fixture.hear(.hello, [Self.record(3, named: name)], from: RuleTests.session(3))
        #expect(fixture.member(2)?.state == .dead)
    }

    @Test(
        "who began to run later does not take one that was there before for an heir",
        arguments: [(1, false), (70, true)] as [(Int64, Bool)])
    func hearsay(seconds: Int64, isReplaced: Bool) {
        var fixture = RuleTests.Fixture(members: 1...1)
        _ = fixture.hear(.sync(wantsReply: false), [Self.record(2, .dead, named: "oak")], from: RuleTests.session(1))
        fixture.now = fixture.now.advanced(by: .seconds(seconds))
        _ = fixture.hear(.hello, [Self.record(3, named: "oak")], from: RuleTests.session(3))
        #expect((fixture.member(2) == nil) == isReplaced)
    }

    @Test("one card after the other: each takes the place of the one before")
    func chain() {
        var fixture = bereaved()
        for low in [3, 4] as [UInt64] {
            _ = fixture.hear(.hello, [Self.record(low, named: "oak")], from: RuleTests.session(low))
            fixture.now = fixture.now.advanced(by: .seconds(1))
            _ = fixture.hear(.gossip, [Self.record(low, .dead, named: "oak")], from: RuleTests.session(1))
            fixture.now = fixture.now.advanced(by: .seconds(1))
        }
        #expect(fixture.swim.members.map(\.id.low) == [1, 4, 100])
    }

    @Test("only one that is gone can be forgotten, and only once")
    func refusals() {
        var fixture = bereaved()
        #expect(fixture.swim.forget(RuleTests.session(1).node, at: fixture.now) == nil, "it is alive")
        #expect(fixture.swim.forget(RuleTests.own.node, at: fixture.now) == nil)
        #expect(fixture.swim.forget(RuleTests.session(9).node, at: fixture.now) == nil, "nobody knows it")
        #expect(forgotten(fixture.swim.forget(RuleTests.session(2).node, at: fixture.now) ?? []) == [2])
        #expect(fixture.swim.forget(RuleTests.session(2).node, at: fixture.now) == nil)
    }

    @Test(
        "what others still say does not bring it back, its own word does",
        arguments: [(Member.State.suspect, 0, false), (.dead, 0, false), (.left, 0, false), (.alive, 1, true)]
            as [(Member.State, UInt32, Bool)])
    func comesBack(state: Member.State, counter: UInt32, isBack: Bool) {
        var fixture = bereaved()
        _ = fixture.swim.forget(RuleTests.session(2).node, at: fixture.now)
        let reported = Self.record(2, state, named: "oak", counter: counter)
        _ = fixture.hear(.sync(wantsReply: false), [reported], from: RuleTests.session(1))
        #expect((fixture.member(2)?.state == .alive) == isBack)
        #expect((fixture.member(2) == nil) == !isBack)
    }

    @Test("one that lives, and was forgotten beyond a split, hears of it as soon as it calls")
    func calls() {
        var fixture = bereaved()
        _ = fixture.swim.forget(RuleTests.session(2).node, at: fixture.now)
        let answer = RuleTests.messages(
            fixture.hear(.hello, [Self.record(2, named: "oak")], from: RuleTests.session(2)))
        #expect(answer.contains { $0.to == RuleTests.address(2) && $0.message.records.contains { $0.node.low == 2 } })
    }

    @Test("a member that is well here is only suspected when the other side of a split has forgotten it")
    func beyondSplit() {
        var fixture = RuleTests.Fixture(members: 1...2)
        fixture.now = fixture.now.advanced(by: .seconds(5))
        var record = Self.record(2, .left, named: "n2")
        record.info.isForgotten = true
        _ = fixture.hear(.gossip, [record], from: RuleTests.session(1))
        #expect(fixture.member(2)?.state == .suspect && fixture.member(2)?.info.isForgotten == false)
    }

    @Test("what is forgotten is kept on the disk, and stays so after a start")
    func kept() throws {
        var fixture = bereaved()
        let actions = fixture.swim.forget(RuleTests.session(2).node, at: fixture.now) ?? []
        let lists = actions.compactMap { if case .store(let peers) = $0 { peers } else { nil } }
        let lines = try #require(lists.last).map(\.line)
        #expect(lines.count == 2 && lines[1].hasPrefix("forgotten 1.1.0 "))
        var next = RuleTests.Fixture(known: lines.compactMap { KnownPeer(line: $0) })
        #expect(next.swim.unseenPeers.map(\.id.low) == [1])
        let called = RuleTests.messages(next.wait(.seconds(1))).compactMap { $0.to }
        #expect(Set(called) == [RuleTests.address(1)], "nobody calls it any more")
        _ = next.hear(.sync(wantsReply: false), [Self.record(2, .dead, named: "oak")], from: RuleTests.session(1))
        #expect(next.member(2) == nil, "one who was away still has it for dead")
    }

    @Test("a peer of an earlier run that nobody has heard since can be forgotten")
    func unseen() {
        let peer = KnownPeer(id: RuleTests.session(5).node, lastAddress: RuleTests.address(5), name: "old")
        var fixture = RuleTests.Fixture(members: 1...1, known: [peer])
        #expect(fixture.swim.unseenPeers == [peer])
        #expect(fixture.swim.forget(peer.id, at: fixture.now) != nil)
        #expect(fixture.swim.unseenPeers.isEmpty && fixture.member(5) == nil)
        _ = fixture.hear(.hello, [Self.record(5, named: "old")], from: RuleTests.session(5))
        #expect(fixture.member(5)?.state == .alive)
    }
}
