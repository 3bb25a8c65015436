import Membership
import Testing
import Wire

@testable import NodeCore

@Suite("Nodes that serve different versions of the site")
struct ReleaseMismatchDetectorTests {
    private let ids = (1...4).map { NodeID(high: 0, low: UInt64($0)) }
    private let start = Instant(nanoseconds: 1_000_000_000)

    private func odd(_ releases: [UInt64], leader: Int? = nil) -> [NodeID] {
        var comparison = ReleaseMismatchDetector()
        let all = Dictionary(uniqueKeysWithValues: zip(ids, releases))
        #expect(comparison.update(all, leader: leader.map { ids[$0] }, at: start) == [], "somebody may be copying it")
        return comparison.update(
            all, leader: leader.map { ids[$0] }, at: start.advanced(by: ReleaseMismatchDetector.gracePeriod))
    }

    @Test("those are named whose version is not that of most, or with two halves not the leader's")
    func names() {
        #expect(odd([7, 7, 7]) == [])
        #expect(odd([7, 8, 7]) == [ids[1]])
        #expect(odd([7, 8, 7], leader: 1) == [ids[1]], "most nodes count for more than the leader")
        #expect(odd([7, 8], leader: 1) == [ids[0]])
        #expect(odd([7, 8]) == [ids[1]])
        #expect(odd([7, 8, 9, 9]) == [ids[0], ids[1]])
    }

    @Test("who copies the site to one node after the other, within a minute, hears nothing")
    func copying() {
        var comparison = ReleaseMismatchDetector()
        let halfway = start.advanced(by: ReleaseMismatchDetector.gracePeriod / 2)
        let later = start.advanced(by: ReleaseMismatchDetector.gracePeriod * 1.2)
        #expect(comparison.update([ids[0]: 7, ids[1]: 8], leader: nil, at: start) == [])
        #expect(comparison.update([ids[0]: 8, ids[1]: 8], leader: nil, at: halfway) == [])
        #expect(comparison.update([ids[0]: 8, ids[1]: 9], leader: nil, at: later) == [])
    }

    @Test("a node tells of it, and shows it on its own lights if it is the one")
    func node() {
        var bench = Bench(peers: [1, 2])
        bench.run(for: .seconds(3))
        bench.serve([1, 2])
        bench.run(for: .seconds(50))
        #expect(bench.snapshot.problems.isEmpty)
        bench.run(for: .seconds(15))
        let second = bench.peers[1].session.node
        #expect(bench.snapshot.problems.map(\.problem) == [.releaseMismatch(second, isOwn: false)])
        #expect(bench.snapshot.problems.first?.text.hasPrefix("member peer2 serves a different version") == true)
        #expect(bench.signal == .leader)
        bench.serve([2, 2])
        bench.run(for: .seconds(3))
        #expect(bench.snapshot.problems.map(\.problem) == [.releaseMismatch(Bench.session.node, isOwn: true)])
        bench.serve([1, 1])
        bench.run(for: .seconds(3))
        #expect(bench.snapshot.problems.isEmpty && bench.signal == .leader)
    }
}

extension Bench {
    /// The peers serve these releases from now on; this node serves 1.
    fileprivate mutating func serve(_ releases: [UInt64]) {
        for (index, release) in releases.enumerated() {
            let info = MemberInfo(name: "peer\(index + 1)", isServing: true, release: release)
            _ = peers[index].swim.update(info, at: now)
        }
    }
}
