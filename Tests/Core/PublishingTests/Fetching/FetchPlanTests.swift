import Releases
import Testing
import Wire

@testable import Publishing

struct FetchPlanTests {
    private let nodes = (1...4).map { NodeID(high: $0, low: $0) }
    private let first = NodeID(high: 90, low: 0)
    private let second = NodeID(high: 91, low: 0)
    private let unlimited = UInt64.max

    /// So many objects of 10,000 bytes, in order, and one of 95,000 that travels in ten pieces.
    private func items(_ count: Int) -> [ReleaseTransfer.MissingObject] {
        let small = (0..<count).map {
            ReleaseTransfer.MissingObject(id: ObjectID(hashing: [UInt8($0 % 256), UInt8($0 / 256)]), size: 10_000)
        }
        return (small + [ReleaseTransfer.MissingObject(id: ObjectID(hashing: [1, 2, 3]), size: 95_000)]).sorted {
            $0.id < $1.id
        }
    }

    private func plan(_ count: Int, own: Int = 0, sources: [NodeID]? = nil, alone: Bool = false) -> FetchPlan {
        var settings = FetchPlan.Settings()
        settings.chunkBytes = 10_000
        settings.maxChunksPerRequest = 10_000
        return FetchPlan(
            missing: items(count), localNode: nodes[own], sources: sources ?? [first],
            receivers: alone ? [] : nodes.filter { $0 != nodes[own] }, settings: settings, at: .zero)
    }

    private func after(_ duration: Duration) -> Instant { Instant.zero.advanced(by: duration) }

    @Test("each piece has one first receiver, which all compute alike, and nobody has much more than others")
    func shares() {
        var taken: [Int] = []
        for own in nodes.indices {
            var plan = plan(1000, own: own)
            let share = plan.startRequest(to: first, budget: unlimited, at: .zero)
            #expect(share.count > 180 && share.count < 330)
            taken += share
            for other in nodes.indices where other != own {
                var theirs = self.plan(1000, own: other)
                #expect(
                    plan.startRequest(to: nodes[other], budget: unlimited, at: .zero)
                        == theirs.startRequest(to: first, budget: unlimited, at: .zero))
            }
        }
        #expect(taken.sorted() == Array(0..<1010))
    }

    @Test("when a node leaves, only its own pieces change hands")
    func rendezvous() {
        let pieces = FetchChunk.split(items(500), atMost: 10_000)
        for piece in pieces {
            let before = nodes[piece.relayIndex(among: nodes)]
            let after = nodes[piece.relayIndex(among: Array(nodes.dropLast()))]
            #expect(before == after || before == nodes[3])
        }
    }

    @Test("little is fetched from the sources without sharing")
    func little() {
        var plan = plan(10)
        #expect(plan.startRequest(to: first, budget: unlimited, at: .zero).count == 20)
    }

    @Test("what others don't pass on in time comes from the sources, the last pieces first")
    func late() {
        var plan = plan(1000)
        for piece in plan.startRequest(to: first, budget: unlimited, at: .zero) { _ = plan.markReceived(piece) }
        plan.finishRequest(first)
        let theirs = plan.startRequest(to: nodes[1], budget: unlimited, at: .zero)
        #expect(plan.startRequest(to: first, budget: unlimited, at: after(.milliseconds(10))).isEmpty)
        let late = plan.startRequest(to: first, budget: unlimited, at: after(.milliseconds(400)))
        #expect(late == late.sorted(by: >))
        #expect(Set(late).isSuperset(of: theirs))
        // What two were asked for is asked of nobody else.
        #expect(plan.startRequest(to: nodes[1], budget: unlimited, at: after(.seconds(9))).isEmpty)
    }

    @Test("the share of a node that is gone falls to the sources at once")
    func gone() {
        var plan = plan(1000)
        let own = plan.startRequest(to: first, budget: unlimited, at: .zero)
        plan.finishRequest(first)
        let theirs = plan.startRequest(to: nodes[2], budget: unlimited, at: .zero)
        plan.removePeer(nodes[2])
        #expect(plan.startRequest(to: first, budget: unlimited, at: .zero) == (own + theirs).sorted())
    }

    @Test("when the last source is gone, others are asked for whatever they have")
    func orphaned() {
        var plan = plan(1000)
        let own = plan.startRequest(to: first, budget: unlimited, at: .zero)
        plan.removePeer(first)
        #expect(!plan.hasSources)
        #expect(Set(plan.startRequest(to: nodes[1], budget: unlimited, at: .zero)).isSuperset(of: own))
    }

    @Test("who is still sending is not passed over")
    func slow() {
        var plan = plan(1000)
        for piece in plan.startRequest(to: first, budget: unlimited, at: .zero) { _ = plan.markReceived(piece) }
        plan.finishRequest(first)
        let theirs = plan.startRequest(to: nodes[1], budget: unlimited, at: .zero)
        #expect(plan.startRequest(to: first, budget: 0, at: .zero).isEmpty)
        plan.recordActivity(from: nodes[1], at: after(.milliseconds(350)))
        let late = plan.startRequest(to: first, budget: unlimited, at: after(.milliseconds(400)))
        #expect(!late.isEmpty && Set(late).isDisjoint(with: theirs))
    }

    @Test("a request is as large as its budget, and two sources share the work")
    func budget() {
        var plan = plan(1000, sources: [first, second], alone: true)
        let (one, two) = (
            plan.startRequest(to: first, budget: 100_000, at: .zero),
            plan.startRequest(to: second, budget: 50_000, at: .zero)
        )
        #expect(one.count >= 10 && one.count <= 11)
        #expect(Set(one).isDisjoint(with: two))
    }

    @Test("what every source refuses is lost")
    func lost() {
        var plan = plan(100, sources: [first, second], alone: true)
        plan.markFailed(7, by: first)
        #expect(plan.unavailableObject == nil)
        #expect(!plan.startRequest(to: first, budget: unlimited, at: .zero).contains(7))
        plan.removePeer(second)
        #expect(plan.unavailableObject == plan.chunks[7].object)
    }

    @Test("an object whose pieces don't fit together comes from one source after the other")
    func misfit() throws {
        var plan = plan(100, sources: [first, second], alone: true)
        let large = plan.chunks.indices.filter { !plan.chunks[$0].isWholeObject }
        let total = plan.missingBytes
        for source in [first, second] {
            #expect(large.map { plan.markReceived($0) } == Array(repeating: false, count: 9) + [true])
            plan.reject(objectOf: large[4])
            #expect(plan.missingBytes == total)
            let other = source == first ? second : first
            #expect(Set(plan.startRequest(to: other, budget: unlimited, at: .zero)).isDisjoint(with: large))
            plan.finishRequest(other)
            #expect(Set(plan.startRequest(to: source, budget: unlimited, at: .zero)).isSuperset(of: large))
            plan.finishRequest(source)
            #expect(plan.unavailableObject == nil)
        }
        for piece in large { _ = plan.markReceived(piece) }
        plan.reject(objectOf: large[0])
        #expect(plan.unavailableObject == plan.chunks[large[0]].object)
    }

    @Test("it is complete when everything has come and was checked")
    func complete() {
        var plan = plan(5, alone: true)
        for piece in plan.chunks.indices where plan.markReceived(piece) { plan.markVerified(piece) }
        #expect(plan.isComplete)
        #expect(plan.missingBytes == 0)
    }
}
