import Balancing
import Testing
import Wire

@Suite("The lock for taking a copy of an app out of service")
struct RestartLockTests {
    private let nodes = (1...3).map { NodeID(high: 0, low: $0) }
    private let report = ProgramReport(app: "guestbook", release: 1)

    private func time(_ seconds: Int) -> Instant { Instant.zero.advanced(by: .seconds(seconds)) }

    @Test(
        "one node holds it at a time and each gets it, though reports are lost, late and reordered", arguments: 1...20)
    func exclusion(seed: UInt64) throws {
        var state = seed
        func random(_ count: Int) -> Int {
            state = state &* 6_364_136_223_846_793_005 &+ 1
            return Int(state >> 33) % count
        }
        var locks = nodes.map { RestartLock(node: $0) }
        var sent = locks.map { [ProgramReport.encodeMessage(of: [$0.annotate(report)])] }
        var views = nodes.map { own in
            Dictionary(uniqueKeysWithValues: nodes.filter { $0 != own }.map { ($0, locks[0].annotate(report)) })
        }
        var (holders, served) = (Set<Int>(), Set<Int>())
        for second in 0..<1000 {
            let (own, peer) = (random(3), random(3))
            if own != peer {
                let message = sent[peer][max(0, sent[peer].count - 1 - random(8))]
                views[own][nodes[peer]] = try ProgramReport.decode(message[...]).first
                locks[own].observe(views[own], at: time(second))
            } else if holders.remove(own) != nil {
                locks[own].release(for: .rollout)
            } else if locks[own].acquire(for: .rollout, peers: views[own], peerCount: 2, at: time(second)) {
                holders.insert(own)
                served.insert(own)
            }
            sent[own].append(ProgramReport.encodeMessage(of: [locks[own].annotate(report)]))
            try #require(holders.count <= 1)
        }
        #expect(served.count == 3)
    }

    @Test("a backup waits for the node's own rollout, unless that hangs")
    func owners() {
        var lock = RestartLock(node: nodes[0])
        let requests: [(RestartLock.Owner, Int)] = [(.rollout, 0), (.pause(1), 599), (.pause(1), 600)]
        let results = requests.map { lock.acquire(for: $0, peers: [:], peerCount: 0, at: time($1)) }
        #expect(results == [true, false, true])
    }

    @Test("a node of an older version is waited for, and sees the holder as restarting")
    func olderVersion() {
        var (lock, busy) = (RestartLock(node: nodes[0]), report)
        busy.restart = .inProgress
        let results = [(report, 0), (report, 1), (busy, 5), (report, 6)].map {
            lock.acquire(for: .pause(1), peers: [nodes[1]: $0], peerCount: 1, at: time($1))
        }
        #expect(results == [false, false, false, true] && lock.annotate(report).restart == .inProgress)
    }
}
