import Membership
import NodeCore
import Testing
import Wire

@Suite("Which node is which")
struct NodeIdentifyTests {
    /// A node that has met one peer; without a floating address, whose advertisements would make an hour long.
    private func bench() -> Bench {
        let configuration = Node.Configuration(
            name: "node", httpPort: 80, sealingKeys: SealingKeys(Bench.key), floatingAddresses: [], priority: 100,
            interval: 2)
        var bench = Bench(peers: [1], configuration: configuration)
        bench.run(for: .seconds(2))
        _ = bench.take()
        return bench
    }

    /// What goes over the wire: kind, code, the node that is meant, body.
    private func command(_ code: UInt8, _ node: NodeID, _ body: [UInt8]) -> [UInt8] {
        var writer = ByteWriter()
        writer.writeBytes([0x30, code])
        writer.writeNodeID(node)
        writer.writeBytes(body)
        return writer.bytes
    }

    private func identify(_ bench: inout Bench, _ node: NodeID?, seconds: UInt16 = 30) -> UInt32? {
        var number: UInt32?
        bench.call { node_, now in
            let request = node_.identify(node, seconds: seconds, at: now)
            number = request?.number
            return request?.actions ?? []
        }
        return number
    }

    @Test(
        "a node that is asked to shows itself for as long as was asked for, or until it is asked no more",
        arguments: [30, 1, 3600])
    func here(seconds: UInt16) {
        var bench = bench()
        let before = bench.signal
        _ = identify(&bench, nil, seconds: seconds)
        #expect(bench.signal == .identify)
        bench.run(for: .milliseconds(Int64(seconds) * 1000 - 100))
        #expect(bench.signal == .identify)
        bench.run(for: .milliseconds(200))
        #expect(bench.signal == before)
        _ = identify(&bench, Bench.session.node, seconds: seconds)
        _ = identify(&bench, nil, seconds: 0)
        #expect(bench.signal == before)
    }

    @Test("no request makes the lights show it for longer than an hour")
    func bounded() throws {
        var bench = bench()
        try bench.say(command(1, Bench.session.node, [0xFF, 0xFF, 0, 0, 0, 7]))
        bench.run(for: .seconds(3601))
        #expect(bench.signal != .identify)
    }

    @Test("a node that another member asks to shows itself and answers, unless another node was meant")
    func byCommand() throws {
        var bench = bench()
        let (own, peer) = (Bench.session.node, bench.peers[0].session.node)
        try bench.say(command(1, peer, [0, 60, 0, 0, 0, 7]))
        #expect(bench.ignored("command for another node") == 1 && bench.signal != .identify)
        try bench.say(command(1, own, [0, 60, 0, 0, 0, 7]))
        #expect(bench.signal == .identify)
        #expect(bench.peers[0].heard.last == command(5, peer, [0, 0, 0, 7, 1]))
        // A copy is answered, for the answer may have got lost, and changes nothing.
        bench.run(for: .seconds(2))
        try bench.say(command(1, own, [0, 60, 0, 0, 0, 7]))
        #expect(bench.peers[0].heard.count { $0.first == 0x30 } == 2)
        bench.run(for: .milliseconds(58_100))
        #expect(bench.signal != .identify)
        try bench.say(command(1, own, [0, 60, 0, 0, 0, 8]))
        #expect(bench.signal == .identify)
        try bench.say(command(4, own, [0, 0, 0, 9]))
        #expect(bench.signal != .identify)
        #expect(bench.peers[0].heard.last == command(5, peer, [0, 0, 0, 9, 1]))
    }

    @Test("an older version's request is obeyed for half a minute, and not answered")
    func byOlder() throws {
        var bench = bench()
        for _ in 0..<3 { try bench.say(command(1, Bench.session.node, [])) }
        #expect(bench.signal == .identify && !bench.peers[0].heard.contains { $0.first == 0x30 })
        #expect(bench.take().events.count { if case .identify = $0 { true } else { false } } == 1)
        bench.run(for: .milliseconds(30_100))
        #expect(bench.signal != .identify)
    }

    @Test("a node without lights says so")
    func dark() throws {
        var bench = bench()
        bench.call { node, _ in
            node.hasLights = false
            return []
        }
        try bench.say(command(1, Bench.session.node, [0, 60, 0, 0, 0, 7]))
        #expect(bench.peers[0].heard.last == command(5, bench.peers[0].session.node, [0, 0, 0, 7, 0]))
    }

    @Test("another node is asked until it answers", arguments: [true, false])
    func there(hasLights: Bool) throws {
        var bench = bench()
        let peer = bench.peers[0].session.node
        let number = try #require(identify(&bench, peer, seconds: 60))
        bench.run(for: .milliseconds(600))
        let asked = bench.peers[0].heard.filter { $0.first == 0x30 }
        #expect(asked.count == 3 && asked.allSatisfy { $0 == command(1, peer, [0, 60, 0, 0, 0, 1]) })
        #expect(bench.node.identifyRequest(number)?.outcome == .pending && bench.signal != .identify)
        // An acknowledgement for another request, or from another node, is ignored.
        try bench.say(command(5, Bench.session.node, [0, 0, 0, 9, 1]))
        try bench.say(command(5, peer, [0, 0, 0, 1, 1]))
        #expect(bench.node.identifyRequest(number)?.outcome == .pending)
        try bench.say(command(5, Bench.session.node, [0, 0, 0, 1, hasLights ? 1 : 0]))
        #expect(bench.node.identifyRequest(number)?.outcome == .acknowledged(hasLights: hasLights))
        bench.run(for: .seconds(5))
        #expect(bench.peers[0].heard.count { $0.first == 0x30 } == 3)
        let end = try #require(identify(&bench, peer, seconds: 0))
        #expect(bench.peers[0].heard.last == command(4, peer, [0, 0, 0, 2]) && end != number)
    }

    @Test("one that does not answer, as an older version does not, is given up")
    func unanswered() throws {
        var bench = bench()
        let number = try #require(identify(&bench, bench.peers[0].session.node))
        bench.run(for: IdentifyRequest.timeout - .milliseconds(1))
        #expect(bench.node.identifyRequest(number)?.outcome == .pending)
        bench.run(for: .milliseconds(1))
        #expect(bench.node.identifyRequest(number)?.outcome == .timedOut)
        let count = bench.peers[0].heard.count { $0.first == 0x30 }
        bench.run(for: .seconds(5))
        #expect(bench.peers[0].heard.count { $0.first == 0x30 } == count && count == 12)
    }

    @Test("a newer request ends an older one that has no answer yet, so that it is not undone")
    func overtaken() throws {
        var bench = bench()
        let peer = bench.peers[0].session.node
        let first = try #require(identify(&bench, peer, seconds: 60))
        let second = try #require(identify(&bench, peer, seconds: 0))
        #expect(bench.node.identifyRequest(first)?.outcome == .superseded)
        // The first one's answer comes after all.
        try bench.say(command(5, Bench.session.node, [0, 0, 0, 1, 1]))
        #expect(bench.node.identifyRequest(first)?.outcome == .superseded)
        let count = bench.peers[0].heard.count
        bench.run(for: .milliseconds(600))
        let told = bench.peers[0].heard.dropFirst(count).filter { $0.first == 0x30 }
        #expect(told.count == 2 && told.allSatisfy { $0 == command(4, peer, [0, 0, 0, 2]) })
        #expect(bench.node.identifyRequest(second)?.outcome == .pending)
    }

    @Test("an older request of the same sender that comes late is passed over, and one of another node is not")
    func late() throws {
        var bench = bench()
        let own = Bench.session.node
        try bench.say(command(4, own, [0, 0, 0, 8]))
        try bench.say(command(1, own, [0, 60, 0, 0, 0, 7]))
        #expect(bench.signal != .identify)
        #expect(bench.peers[0].heard.count { $0.first == 0x30 } == 1)
        try bench.say(command(1, own, [0, 60, 0, 0, 0, 9]))
        #expect(bench.signal == .identify)
        var other = Bench(peers: [1, 2])
        other.run(for: .seconds(2))
        try other.say(command(4, own, [0, 0, 0, 8]))
        try other.say(command(1, own, [0, 60, 0, 0, 0, 7]), from: 1)
        #expect(other.signal == .identify)
    }

    @Test("requests are forgotten, the oldest first")
    func forgets() throws {
        var bench = bench()
        let peer = bench.peers[0].session.node
        let numbers = (0..<20).compactMap { _ in identify(&bench, peer) }
        #expect(Set(numbers).count == 20)
        #expect(bench.node.identifyRequest(numbers[0]) == nil && bench.node.identifyRequest(numbers[19]) != nil)
    }

    @Test("it is refused for a member that is dead, has left, or is not known", arguments: [true, false])
    func gone(_ hasLeft: Bool) {
        var bench = Bench(peers: [1])
        bench.run(for: .seconds(2))
        let peer = bench.peers[0].session.node
        if hasLeft { bench.leave(0) }
        bench.peers[0].isSilent = true
        bench.run(for: .seconds(15))
        #expect(bench.snapshot.members.first { $0.id == peer }?.state == (hasLeft ? .left : .dead))
        for node in [peer, NodeID(high: 77, low: 77)] { #expect(identify(&bench, node) == nil) }
    }
}
