import Membership
import Testing
import Wire

@testable import NodeCore

@Suite("Which keys seal, and who is given them")
struct KeyRotationTests {
    private static let own = NodeID(high: 5, low: 0)
    private static let now = Instant(nanoseconds: 1_000_000_000)

    private static func address(_ number: UInt64) -> SocketAddress {
        SocketAddress(ip: .v4(0x0A00_0000 + UInt32(number)), port: 7373)
    }

    private static func member(
        _ number: UInt64, _ keys: MemberKeyState?, state: Member.State = .alive, boot: UInt64 = 1
    ) -> Member {
        var info = MemberInfo(name: "n\(number)")
        info.keys = keys
        let session = Session(node: NodeID(high: number, low: 0), bootCounter: boot, salt: 1)
        return Member(
            session: session, address: address(number), state: state,
            incarnation: Incarnation(bootCounter: boot, salt: 1, counter: 1), info: info, since: now)
    }

    private static let old = KeyRing(SealingKeys(key(1))).summary(sealsWithNewest: true)
    private static func new(_ sealing: Bool = true) throws -> MemberKeyState {
        try ring([(2, 1), (1, 0)]).summary(sealsWithNewest: sealing)
    }

    @Test("what is said to all is sealed with the newest key that all present have")
    func group() throws {
        var rotation = KeyRotation(try ring([(2, 1), (1, 0)]))
        func conclude(_ members: [Member]) {
            rotation.update(members, localNode: Self.own, at: Self.now)
        }
        conclude([Self.member(1, try Self.new()), Self.member(2, Self.old)])
        #expect(rotation.groupKey == key(1) && !rotation.isConverged && !rotation.summary.sealsWithNewest)
        #expect(rotation.outdatedPeers == [Self.address(2)])
        conclude([Self.member(1, try Self.new()), Self.member(2, Self.old, state: .suspect)])
        #expect(rotation.groupKey == key(1), "a suspect is present")
        conclude([Self.member(1, try Self.new(false)), Self.member(2, Self.old, state: .dead)])
        #expect(rotation.groupKey == key(2) && rotation.outdatedPeers.isEmpty)
        #expect(!rotation.isConverged, "another one does not use it yet")
        conclude([Self.member(1, try Self.new()), Self.member(2, Self.old, state: .dead)])
        #expect(rotation.isConverged && rotation.summary.sealsWithNewest)
        conclude([Self.member(1, nil)])
        #expect(rotation.groupKey == key(1) && rotation.outdatedPeers.isEmpty, "an old version cannot be given keys")
    }

    @Test("to one member it is sealed with the newest key that this member has")
    func unicast() throws {
        var rotation = KeyRotation(try ring([(2, 1), (1, 0)]))
        rotation.update([Self.member(1, try Self.new()), Self.member(2, Self.old)], localNode: Self.own, at: Self.now)
        #expect(rotation.keys(for: Self.address(1), lastSeen: nil) == [key(2)])
        #expect(rotation.keys(for: Self.address(2), lastSeen: nil) == [key(1)])
        let same = Session(node: NodeID(high: 2, low: 0), bootCounter: 1, salt: 1)
        #expect(rotation.keys(for: Self.address(2), lastSeen: .init(session: same, key: key(2))) == [key(2)])
        // The node has lost its disk and is another run now: what it said before does not count.
        let later = Session(node: NodeID(high: 1, low: 0), bootCounter: 2, salt: 1)
        let stranger = Session(node: NodeID(high: 9, low: 0), bootCounter: 1, salt: 1)
        for session in [later, stranger] {
            #expect(rotation.keys(for: Self.address(1), lastSeen: .init(session: session, key: key(1))) == [key(1)])
        }
        let earlier = Session(node: NodeID(high: 1, low: 0), bootCounter: 0, salt: 1)
        #expect(rotation.keys(for: Self.address(1), lastSeen: .init(session: earlier, key: key(1))) == [key(2)])
        #expect(rotation.keys(for: Self.address(7), lastSeen: nil) == [key(2), key(1)], "nobody knows")
        #expect(rotation.broadcastKeys == [key(2), key(1)])
        let groups = (0..<8).map { _ in rotation.nextMulticastKey() }
        #expect(Set(groups) == [key(1), key(2)], "by turns")
    }

    @Test("of one who rotated apart only the newest and the oldest key are sure")
    func apart() throws {
        var rotation = KeyRotation(try ring([(2, 1), (1, 0)]))
        let other = try ring([(3, 1), (1, 0)]).summary(sealsWithNewest: true)
        rotation.update([Self.member(1, other), Self.member(2, try Self.new())], localNode: Self.own, at: Self.now)
        #expect(rotation.keys(for: Self.address(1), lastSeen: nil) == [key(1)])
        #expect(rotation.groupKey == key(1))
    }

    @Test("a ring counts once it is on the disk, and not before")
    func storing() throws {
        var rotation = KeyRotation(KeyRing(SealingKeys(key(1))))
        let next = try ring([(2, 1), (1, 0)])
        var toStore = [rotation.receive(next, from: Self.address(1))]
        #expect(rotation.ring == KeyRing(SealingKeys(key(1))) && rotation.summary.newestHint == key(1).hint)
        toStore.append(rotation.receive(next, from: Self.address(2)))
        #expect(toStore == [next, nil], "it is on its way to the disk already")
        rotation.discardPending(next)
        toStore = [rotation.receive(next, from: Self.address(2))]
        #expect(toStore == [next], "it is tried anew")
        let isOther = rotation.commit(KeyRing(SealingKeys(key(3))), at: Self.now)
        let isStored = rotation.commit(next, at: Self.now)
        #expect(!isOther && isStored && rotation.summary.newestHint == key(2).hint)
        toStore = [rotation.receive(next, from: Self.address(2))]
        #expect(toStore == [nil], "a copy changes nothing")
    }

    @Test("whoever lacks what others brought is answered with the whole ring")
    func replies() throws {
        var rotation = KeyRotation(try ring([(2, 1), (1, 0)]))
        let received = rotation.receive(try ring([(3, 1), (1, 0)]), from: Self.address(1))
        let merged = try #require(received)
        var replies = [rotation.takeReplyRecipients()]
        let isStored = rotation.commit(merged, at: Self.now)
        #expect(isStored)
        replies.append(rotation.takeReplyRecipients())
        #expect(replies == [[], [Self.address(1)]], "once it is on the disk")
        _ = rotation.receive(merged, from: Self.address(1))
        replies = [rotation.takeReplyRecipients()]
        #expect(replies == [[]])
    }

    @Test("keys that were dropped open for a while, those of another cluster not at all", arguments: [true, false])
    func fading(isSameCluster: Bool) throws {
        var rotation = KeyRotation(try ring([(2, 1), (1, 0)]))
        let next = isSameCluster ? try #require(rotation.ring.droppingOldKeys()) : try ring([(9, 1)])
        _ = rotation.stage(next)
        let isStored = rotation.commit(next, at: Self.now)
        #expect(isStored && rotation.sealingKeys.keys.count == (isSameCluster ? 2 : 1))
        guard isSameCluster else { return }
        let before = Self.now.advanced(by: .seconds(9))
        let end = Self.now.advanced(by: .seconds(10))
        let fades = [rotation.expireRetiringKeys(at: before), rotation.expireRetiringKeys(at: end)]
        #expect(fades == [false, true] && rotation.nextDeadline == nil)
        #expect(rotation.sealingKeys.keys == [key(2)] && rotation.sealingKeys.droppedHints == [key(1).hint])
    }

    @Test("the ring is handed out again and again, ever more slowly, until nobody lacks it")
    func backoff() throws {
        var rotation = KeyRotation(try ring([(2, 1), (1, 0)]))
        rotation.update([Self.member(1, Self.old)], localNode: Self.own, at: Self.now)
        var times: [Int64] = []
        while let due = rotation.sendAt, times.count < 8 {
            let told = rotation.takeDueRecipients(at: due)
            #expect(told == [Self.address(1)])
            times.append(Self.now.duration(to: due).wholeNanoseconds / 1_000_000)
        }
        #expect(times == [0, 500, 1500, 3500, 7500, 15500, 23500, 31500])
        rotation.update([Self.member(1, try Self.new())], localNode: Self.own, at: Self.now)
        #expect(rotation.sendAt == nil)
    }
}
