import Membership
import NodeCore
import Testing
import Wire

@Suite("What is wrong between a node and others")
struct DiagnosisTests {
    private func together(_ numbers: [UInt64] = [1, 2]) -> Bench {
        var bench = Bench(peers: numbers)
        bench.run(for: .seconds(3))
        _ = bench.take()
        return bench
    }

    private func id(_ bench: Bench, _ index: Int = 0) -> NodeID { bench.peers[index].session.node }

    @Test("among members that hear each other there is nothing to tell")
    func well() {
        var bench = together()
        bench.run(for: .seconds(30))
        #expect(bench.snapshot.problems.isEmpty && bench.take().knocks.isEmpty)
    }

    @Test(
        "a dead member's machine is knocked at, and the answer says what is dead",
        arguments: [
            (
                .refused,
                ": its machine is on, but bramble isn't running there. To see why, run `journalctl -u bramble` there"
            ),
            (.unreachable, ": its machine is off, unplugged or on another network"), (.silent, ""), (nil, ""),
        ] as [(TCPProbeResult?, String)])
    func dead(_ answer: TCPProbeResult?, _ words: String) throws {
        var bench = together()
        bench.peers[0].isSilent = true
        bench.run(for: .seconds(4))
        let peer = LifelinePeer(node: id(bench), address: bench.peers[0].address)
        #expect(bench.take().knocks == [.member(peer)], "and not at the gateway's: the other member is there")
        bench.call { node, now in node.tcpProbeCompleted(.member(peer), answer, at: now) }
        bench.run(for: .seconds(1))
        // Silence says no more than that nobody was asked.
        #expect(bench.snapshot.problems.map(\.problem) == [.dead(id(bench), answer == .silent ? nil : answer)])
        #expect(bench.snapshot.problems.first?.text == "member peer1 doesn't answer" + words)
        #expect(bench.signal == .degradedLeader)
        bench.run(for: .seconds(31))
        #expect(bench.take().knocks == [.member(peer)], "again and again")
        bench.peers[0].isSilent = false
        bench.run(for: .seconds(60))
        #expect(bench.snapshot.problems.isEmpty && bench.signal == .leader)
        let over = bench.take().events.first { if case .problemResolved = $0 { true } else { false } }
        let text = try #require(over?.text)
        #expect(text.hasPrefix("no longer the case: member peer1 doesn't answer"))
        #expect(!text.contains("To see why"), "there is nothing left to do")
    }

    @Test("a member of another version is named, and which of the two is to be updated", arguments: [0, 9])
    func version(_ version: UInt8) throws {
        var bench = together()
        let datagram = try bench.peers[0].link.seal([0x14, version, 0, 0])
        bench.deliver(datagram, from: bench.peers[0].address)
        bench.run(for: .seconds(2))
        #expect(bench.snapshot.problems.map(\.problem) == [.versionMismatch(id(bench), isNewer: version == 9)])
        let text = try #require(bench.snapshot.problems.first?.text)
        #expect(text.contains("peer1") && text.contains(version == 9 ? "on this node" : "there"))
        #expect(bench.signal == .otherVersion)
        bench.run(for: .seconds(61))
        #expect(bench.snapshot.problems.isEmpty)
    }

    @Test(
        "a dead member that listens on TCP is there: UDP is blocked, or it hangs if it would answer and does not",
        arguments: [
            (false, .accepted, .udpBlocked, "or bramble hangs there"),
            (true, .answered, .udpBlocked, "answers over TCP"),
            (true, .accepted, .degradedLeader, "hangs: its machine answers"),
        ] as [(Bool, TCPProbeResult, Signal, String)])
    func blocked(answersKnocks: Bool, _ answer: TCPProbeResult, _ signal: Signal, _ words: String) throws {
        var bench = Bench(peers: [1])
        bench.peers[0].tell(answersKnocks: answersKnocks, at: bench.now)
        bench.run(for: .seconds(3))
        _ = bench.take()
        bench.peers[0].isSilent = true
        bench.run(for: .seconds(4))
        let peer = LifelinePeer(node: id(bench), address: bench.peers[0].address)
        bench.call { node, now in node.tcpProbeCompleted(.member(peer), answer, at: now) }
        bench.run(for: .seconds(1))
        let isHung = signal != .udpBlocked
        #expect(
            bench.snapshot.problems.map(\.problem)
                == [isHung ? .hung(id(bench)) : .udpBlocked(id(bench), hasAnswered: answer == .answered)])
        #expect(bench.signal == signal)
        let told = bench.take().events.filter { $0.level == .warning && $0.text.contains(words) }
        #expect(told.count == 1 && told.allSatisfy { $0.text.contains("blocks UDP") == !isHung })
    }

    @Test("a daemon that hangs is knocked at ever more rarely, for its queue is short")
    func rareKnocks() {
        // An advertisement a second: an hour of more takes long.
        var bench = Bench(
            peers: [1],
            configuration: Node.Configuration(
                name: "node", httpPort: 80, sealingKeys: SealingKeys(Bench.key), floatingAddresses: [Bench.floating],
                interval: 100))
        bench.run(for: .seconds(3))
        bench.peers[0].isSilent = true
        let peer = LifelinePeer(node: id(bench), address: bench.peers[0].address)
        var knocks = 0
        for _ in 0..<3600 {
            bench.run(for: .seconds(1))
            for case .member(peer) in bench.take().knocks {
                knocks += 1
                bench.call { node, now in node.tcpProbeCompleted(.member(peer), .accepted, at: now) }
            }
        }
        #expect((6...10).contains(knocks))
    }

    @Test("members that are dead are told of in the order of their names, and by ID where they have one name")
    func names() throws {
        var bench = Bench(peers: [1, 2, 3, 4])
        for (index, name) in ["node-10", "node-2", "pi", "pi"].enumerated() {
            bench.peers[index].tell(name: name, at: bench.now)
        }
        bench.run(for: .seconds(3))
        for index in bench.peers.indices { bench.peers[index].isSilent = true }
        bench.run(for: .seconds(10))
        let dead = bench.snapshot.problems.filter { $0.problem.name == "member_dead" }.map(\.text)
        #expect(dead.count == 4)
        for (text, name) in zip(dead, ["node-2", "node-10", "pi (", "pi ("]) {
            #expect(text.hasPrefix("member \(name)"))
        }
    }

    @Test(
        "who hears nobody asks the gateway, and is isolated only if nobody is there",
        arguments: [(nil, true), (.unreachable, true), (.refused, false), (.silent, false)] as [(TCPProbeResult?, Bool)]
    )
    func gateway(_ answer: TCPProbeResult?, _ isIsolated: Bool) {
        var bench = together()
        for index in bench.peers.indices { bench.peers[index].isSilent = true }
        bench.run(for: .seconds(5))
        #expect(bench.signal == .isolated, "as long as nothing else is known")
        #expect(bench.take().knocks.contains(.gateway))
        bench.call { node, now in node.tcpProbeCompleted(.gateway, answer, at: now) }
        bench.run(for: .seconds(1))
        #expect(bench.signal == (isIsolated ? .isolated : .degradedLeader))
        #expect(bench.snapshot.problems.contains { $0.problem == .isolated } == isIsolated)
    }

    @Test(
        "a stranger's cluster is told of, and shown on the lights only by a node that is alone", arguments: [[], [1]])
    func otherKey(_ peers: [UInt64]) throws {
        var bench = Bench(peers: peers)
        bench.run(for: .seconds(10))
        _ = bench.take()
        let count = 7
        for number in 0..<count { try bench.hearStranger(from: UInt32(number % 6 + 1)) }
        bench.run(for: .seconds(1))
        let found = try #require(bench.snapshot.problems.first)
        #expect(found.problem == .unreadable(.otherKey))
        #expect(found.text.contains("7 datagrams from 10.9.9.1, ") && !found.text.contains("10.9.9.5"))
        #expect(bench.signal == (peers.isEmpty ? .otherKey : .leader))
        #expect(bench.take().events.map(\.level).allSatisfy { $0 != .warning })
        bench.run(for: .seconds(70))
        #expect(bench.snapshot.problems.isEmpty)
    }

    @Test("a single datagram without the key that names another version changes no light and tells nobody")
    func anybody() {
        var bench = together()
        let before = bench.signal
        bench.deliver(Array("BRM".utf8) + [2], from: SocketAddress(ip: .v4(0x0A09_0901), port: 7373))
        bench.run(for: .seconds(5))
        #expect(bench.signal == before && bench.snapshot.problems.isEmpty)
        for _ in 0..<10 {
            bench.deliver(Array("BRM".utf8) + [2], from: SocketAddress(ip: .v4(0x0A09_0901), port: 7373))
            bench.run(for: .seconds(1))
        }
        #expect(bench.signal == before, "nor do many, as long as members are there")
        #expect(bench.snapshot.problems.map(\.problem) == [.unreadable(.otherVersion)])
    }

    @Test("of two, the one whose peer's process died is not called isolated first")
    func notIsolatedFirst() throws {
        var bench = together([1])
        bench.peers[0].isSilent = true
        var signals: [Signal] = []
        let peer = LifelinePeer(node: id(bench), address: bench.peers[0].address)
        for _ in 0..<60 {
            bench.run(for: .milliseconds(100))
            if bench.take().knocks.contains(.member(peer)) {
                bench.call { node, now in node.tcpProbeCompleted(.member(peer), .refused, at: now) }
            }
            signals.append(bench.signal)
        }
        #expect(!signals.contains(.isolated))
        #expect(bench.signal == .degradedLeader)
    }

    @Test("what was heard of a machine before does not hide that this node is cut off now")
    func staleKnock() throws {
        var bench = together()
        bench.peers[0].isSilent = true
        bench.run(for: .seconds(4))
        let peer = LifelinePeer(node: id(bench), address: bench.peers[0].address)
        bench.call { node, now in node.tcpProbeCompleted(.member(peer), .refused, at: now) }
        bench.peers[1].isSilent = true
        bench.run(for: .seconds(6))
        #expect(bench.signal == .isolated)
    }

    @Test("a death is told once, and what a knock adds is no end of it")
    func toldOnce() throws {
        var bench = together()
        bench.peers[0].isSilent = true
        bench.run(for: .seconds(4))
        let peer = LifelinePeer(node: id(bench), address: bench.peers[0].address)
        for answer in [TCPProbeResult.refused, .silent, .refused, .silent] {
            bench.call { node, now in node.tcpProbeCompleted(.member(peer), answer, at: now) }
            bench.run(for: .seconds(2))
        }
        let events = bench.take().events
        #expect(!events.contains { if case .problemResolved = $0 { true } else { false } })
        #expect(
            events.count { if case .problemDetected = $0 { true } else { false } } == 2,
            "that it is dead, and what is dead")
    }

    @Test("what can't be read does not take the place of what is known: a dead member is told of beside it")
    func partedBesideDead() throws {
        var bench = together()
        let member = id(bench)
        bench.peers[0].isSilent = true
        bench.run(for: .seconds(4))
        for _ in 0..<6 {
            // From two addresses of the one machine.
            for number in [1, 2] as [UInt32] { try bench.hearStranger(from: number, as: member) }
            bench.run(for: .seconds(1))
        }
        let troubles = bench.snapshot.problems
        #expect(troubles.map(\.problem) == [.keyMismatch(member, isDropped: false), .dead(member, nil)])
        #expect(troubles.first?.text.contains("at 10.9.9.1, 10.9.9.2 uses a key") == true, "one node, told once")
        let peer = LifelinePeer(node: member, address: bench.peers[0].address)
        bench.call { node, now in node.tcpProbeCompleted(.member(peer), .accepted, at: now) }
        bench.run(for: .seconds(1))
        #expect(bench.snapshot.problems.last?.text.contains("though bramble is running there") == true)
    }

    @Test("a thousand addresses of strangers are one trouble, told once")
    func flood() throws {
        var bench = together([1])
        for number in 0..<1000 {
            try bench.hearStranger(from: UInt32(number))
            bench.run(for: .milliseconds(5))
        }
        #expect(bench.snapshot.problems.count == 1)
        #expect(bench.take().events.count { if case .problemDetected = $0 { true } else { false } } == 1)
    }

    @Test("a node of this cluster that is heard and never answers is told of")
    func unanswered() throws {
        var bench = together([1])
        let mute = Bench(peers: [7]).peers[0]
        var link = mute.link
        for _ in 0..<10 {
            bench.deliver(try link.seal([0x16, 1, 0, 0]), from: mute.address)
            bench.run(for: .milliseconds(600))
        }
        #expect(bench.snapshot.problems.map(\.problem) == [.unanswered])
        #expect(bench.snapshot.problems.first?.text.contains("10.0.0.7") == true)
        #expect(bench.signal == .oneWay)
    }

    @Test("copies of a member's datagrams from another address are no fault")
    func copies() throws {
        var bench = together([1])
        let elsewhere = Bench(peers: [7]).peers[0].address
        for _ in 0..<10 {
            let datagram = try bench.peers[0].link.seal([0x16, 1, 0, 0])
            bench.deliver(datagram, from: elsewhere)
            bench.run(for: .milliseconds(600))
        }
        #expect(bench.snapshot.problems.isEmpty)
    }

    @Test("without a link, that is all that is wrong: nobody can be heard")
    func unplugged() {
        var bench = Bench(peers: [50])
        bench.run(for: .seconds(2))
        bench.call { node, now in node.update(health: Health([.linkDown("no cable")]), release: 1, at: now) }
        bench.peers[0].isSilent = true
        bench.run(for: .seconds(30))
        #expect(bench.signal == .isolated)
        #expect(bench.snapshot.problems.isEmpty)
    }
}

extension [Action] {
    fileprivate var knocks: [TCPProbeTarget] {
        compactMap { if case .probeTCP(let target) = $0 { target } else { nil } }
    }
}

extension Bench.Peer {
    /// Says this of itself from now on.
    fileprivate mutating func tell(name: String? = nil, answersKnocks: Bool = false, at now: Instant) {
        var info = MemberInfo(name: name ?? "peer1", isServing: true)
        info.answersTCPProbes = answersKnocks
        _ = swim.update(info, at: now)
    }
}

extension Bench {
    /// A datagram of another cluster comes from 10.9.9.x, or beyond.
    mutating func hearStranger(from number: UInt32, as node: NodeID? = nil) throws {
        var random = SeededGenerator(seed: 99)
        var link = SealedLink(
            session: Session(node: node ?? NodeID(high: 5, low: UInt64(number)), bootCounter: 1, salt: 1),
            sealingKeys: SealingKeys(ClusterKey(using: &random)), secret: Array(repeating: 9, count: 32))
        deliver(try link.seal([0x16, 1, 0, 0]), from: SocketAddress(ip: .v4(0x0A09_0900 + number), port: 7373))
    }
}
