import Membership
import Testing
import VRRP
import Wire

@testable import NodeCore

@Suite("A node reports what is really held and served")
struct AddressProblemTests {
    private let ip = Bench.floating.ip
    private let other = IPAddress.v4(0x0A00_00FC)

    /// Runs for two seconds, in which the peer advertises this address under the node's VRID.
    private func run(_ bench: inout Bench, hearing address: IPAddress) throws {
        for _ in 0..<100 {
            bench.run(for: .milliseconds(20))
            try bench.advertise(200, address: address)
        }
    }

    @Test("it takes its address beside a node that has another, under a VRID that earlier versions ignore")
    func takesUnheldAddress() throws {
        var bench = Bench(peers: [1])
        try run(&bench, hearing: other)
        #expect(bench.state == .active && bench.node.addressProblems.isEmpty)
        func routerIDs() -> Set<UInt8> { Set(bench.peers[0].advertisements.map { $0[2] }) }
        #expect(routerIDs() == [0])
        bench.run(for: .seconds(2))
        #expect(routerIDs() == [0, 51], "the other node has gone silent")
    }

    @Test("if it can't take the address, it names no holder, and says what the other node has")
    func namesRival() throws {
        var bench = Bench(peers: [1])
        bench.call { $0.setDraining(true, at: $1) }
        try run(&bench, hearing: other)
        #expect(bench.snapshot.floatingAddresses.first?.isHeld == false)
        let text = try #require(bench.snapshot.addressProblems.first).text(names: [bench.peers[0].session.node: "n4"])
        #expect(text.hasPrefix("No node has 10.0.0.250, so visitors get nothing there: n4 has 10.0.0.252 instead"))
    }

    @Test("in standard mode the leader is named only for the addresses that it advertises")
    func partialGroup() {
        var bench = StandardBench()
        bench.run(for: .milliseconds(550))
        bench.hear(100, addresses: [StandardBench.address4])
        #expect(bench.floating()?.isHeld == true && bench.floating(StandardBench.second4)?.isHeld == false)
        #expect(bench.node.addressProblems.compactMap(\.address).filter(\.isIPv4) == [StandardBench.second4])
    }

    @Test("a holder that doesn't serve, or serves on another port, is a problem")
    func holderInfo() throws {
        var bench = Bench(peers: [1])
        let holder = bench.peers[0].session.node
        let cases: [(MemberInfo, [AddressProblem])] = [
            (MemberInfo(name: "peer1", httpPort: 80, isServing: true), []),
            (MemberInfo(name: "peer1", httpPort: 80), [.holderNotServing(ip, holder)]),
            (MemberInfo(name: "peer1", httpPort: 81, isServing: true), [.holderUsesOtherPort(ip, holder, port: 81)]),
        ]
        for (info, expected) in cases {
            let now = bench.now
            _ = bench.peers[0].swim.update(info, at: now)
            try run(&bench, hearing: ip)
            #expect(bench.node.addressProblems == expected)
        }
    }

    @Test("a cluster without its lease has a problem, even before a request has gone unanswered")
    func notLeased() {
        var bench = LeaseBench(1)
        #expect(bench.places[0].node?.addressProblems == [.notLeased])
        bench.run(for: .seconds(10))
        #expect(bench.places[0].node?.addressProblems == [])
    }
}
