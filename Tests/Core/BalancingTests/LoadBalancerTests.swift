import Balancing
import Testing
import Wire

@Suite("Which copy of an app gets a request")
struct LoadBalancerTests {
    private static let nodes = (1...3).map { NodeID(high: $0, low: 0) }
    private static let start = Instant(nanoseconds: 0)

    /// Three healthy upstreams and their requests in flight. The first is the node's own.
    private struct Fixture {
        var balancer: LoadBalancer
        var inFlight = [0, 0, 0]
        var turn = 0

        init(_ balance: LoadBalancingPolicy, own: NodeID = nodes[0], limit: Int = .max) {
            balancer = LoadBalancer(localNode: own, policy: balance, maxInFlight: limit)
            for node in nodes { balancer.record(UpstreamReport(app: "a"), of: node, at: start) }
        }

        /// The index of the upstream that gets the next request; nil if none does now.
        mutating func next(for client: UInt64 = 1, besides tried: [NodeID] = []) -> Int? {
            turn += 1
            let choice = balancer.selectUpstream(for: client, rotation: turn, excluding: tried) { inFlight[$0] }
            guard case .upstream(let index) = choice else { return nil }
            inFlight[index] += 1
            return index
        }
    }

    @Test("a node uses its own copy, and one other for each visitor when that is down or out of service")
    func nearest() {
        var fixture = Fixture(.nearest)
        #expect((1...5).map { _ in fixture.next() } == [0, 0, 0, 0, 0])
        fixture.balancer.record(UpstreamReport(app: "a", isDraining: true), of: Self.nodes[0], at: Self.start)
        let others = (1...4).compactMap { _ in fixture.next() }
        #expect(others == [1, 1, 1, 1] || others == [2, 2, 2, 2])
        for node in Self.nodes[1...] {
            fixture.balancer.record(UpstreamReport(app: "a", problem: .connectionRefused), of: node, at: Self.start)
        }
        #expect(fixture.next() == 0, "out of service is better than nothing")
    }

    @Test("all nodes without a copy fall back to the same one for a visitor, whatever the load")
    func fallback() {
        var (here, there) = (Fixture(.nearest), Fixture(.nearest, own: NodeID(high: 9, low: 0)))
        here.balancer.markFailed(Self.nodes[0], .connectionRefused, at: Self.start)
        there.balancer.markUnreachable(Self.nodes[0], at: Self.start)
        there.inFlight[1] = 50
        let copies = (0..<100).map { here.next(for: $0) }
        #expect(copies == (0..<100).map { there.next(for: $0) })
        #expect(Set(copies) == [1, 2])
    }

    @Test("requests over the limit go to the copy that has least to do in all, whoever gave it that")
    func leastBusy() {
        var fixture = Fixture(.nearest, limit: 10)
        fixture.inFlight[0] = 10
        fixture.balancer.record(UpstreamReport(app: "a", load: 7), of: Self.nodes[1], at: Self.start)
        #expect((1...7).map { _ in fixture.next() } == Array(repeating: 2, count: 7))
        fixture.inFlight[2] -= 1
        fixture.balancer.record(UpstreamReport(app: "a", load: 3), of: Self.nodes[1], at: Self.start)
        #expect(fixture.next() == 1)
    }

    @Test("each gets as many requests as the others")
    func roundRobin() {
        var fixture = Fixture(.roundRobin)
        for _ in 0..<30 { _ = fixture.next() }
        #expect(fixture.inFlight == [10, 10, 10])
    }

    @Test("a visitor keeps to a copy, all nodes choose the same one, and only its visitors move when it is gone")
    func sticky() {
        var (here, there) = (Fixture(.sticky), Fixture(.sticky, own: Self.nodes[2]))
        let before = (0..<300).map { here.next(for: $0) }
        #expect(before == (0..<300).map { there.next(for: $0) })
        #expect(Set(before).count == 3)
        here.balancer.markFailed(Self.nodes[1], .connectionRefused, at: Self.start)
        let after = (0..<300).map { here.next(for: $0) }
        #expect(zip(before, after).allSatisfy { $0 == 1 || $0 == $1 } && !after.contains(1))
    }

    @Test("a copy that has enough to do leaves requests to the others; when all have, the next one waits")
    func limit() {
        var fixture = Fixture(.nearest, limit: 2)
        #expect((1...6).compactMap { _ in fixture.next() }.sorted() == [0, 0, 1, 1, 2, 2])
        #expect(fixture.balancer.selectUpstream(rotation: 1) { fixture.inFlight[$0] } == .allBusy)
        fixture.inFlight[1] = 1
        #expect(fixture.next() == 1)
        fixture = Fixture(.sticky, limit: 1)
        let home = fixture.next(for: 5)
        #expect(home != nil && fixture.next(for: 5) == nil, "it waits for its copy, although others are free")
    }

    @Test("one that has failed gets nothing until it is found well; what its node says counts again after a while")
    func failures() {
        var balancer = Fixture(.roundRobin).balancer
        balancer.markFailed(Self.nodes[1], .timedOut, at: Self.start)
        balancer.markFailed(Self.nodes[0], .connectionRefused, at: Self.start)
        let soon = Self.start.advanced(by: .milliseconds(500))
        for node in Self.nodes { balancer.record(UpstreamReport(app: "a"), of: node, at: soon) }
        #expect(balancer[Self.nodes[0]]?.problem == nil, "this node has looked itself")
        #expect(balancer[Self.nodes[1]]?.problem == .timedOut)
        let later = Self.start.advanced(by: .milliseconds(1500))
        balancer.record(UpstreamReport(app: "a"), of: Self.nodes[1], at: later)
        #expect(balancer[Self.nodes[1]]?.problem == nil && balancer[Self.nodes[1]]?.since == later)
        #expect(balancer.selectUpstream(rotation: 1, excluding: Self.nodes) { _ in 0 } == .unavailable)
        balancer.remove(Self.nodes[1])
        #expect(balancer.upstreams.map(\.node) == [Self.nodes[0], Self.nodes[2]])
    }

    @Test("reports come through as they were, in one datagram")
    func reports() throws {
        let problems: [UpstreamProblem?] = [nil, .connectionRefused, .timedOut, .badStatus(503), .connectionBroken]
        for count in [0, 1, UpstreamReport.maxPerMessage] {
            let sent = (0..<count).map { number in
                UpstreamReport(
                    app: String(repeating: "x", count: 30) + "\(10 + number)",
                    problem: problems[number % problems.count], isDraining: number % 2 == 0, load: UInt16(number))
            }
            let message = UpstreamReport.encodeMessage(of: sent)
            #expect(message.count <= 1150)
            #expect(try UpstreamReport.decode(message[...]) == sent)
        }
        #expect(throws: DecodeError.self) { try UpstreamReport.decode([1, 200]) }
    }
}
