import Balancing
import DHCP
import Membership
import Testing
import VRRP
import Wire

@testable import NodeCore

private let other = IPAddress.v4(0x0A00_00FC)

extension Node {
    /// Changes some of the settings.
    fileprivate mutating func change(at now: Instant, _ edit: (inout LiveSettings) -> Void) -> [Action] {
        var settings = liveSettings
        edit(&settings)
        return reconfigure(settings, at: now)
    }
}

extension [Action] {
    fileprivate var claimed: Set<IPAddress> { Set(compactMap { if case .claim(let it) = $0 { it.ip } else { nil } }) }
    fileprivate var released: [IPAddress] { compactMap { if case .release(let it) = $0 { it.ip } else { nil } } }
    fileprivate var mismatches: Int { events.count { if case .configurationMismatch = $0 { true } else { false } } }
}

@Suite("A running node gets new settings")
struct NodeReconfigurationTests {
    private func leader() -> Bench {
        var bench = Bench(peers: [1])
        bench.run(for: .seconds(2))
        _ = bench.take()
        bench.peers[0].heard = []
        return bench
    }

    @Test("unchanged settings do nothing")
    func unchanged() {
        var bench = leader()
        bench.call { $0.change(at: $1) { _ in } }
        #expect(bench.take().isEmpty)
    }

    @Test("the leader stays, and advertises the new VRID, interval and priority at once")
    func keepsLeading() throws {
        var bench = leader()
        bench.call { node, now in
            node.change(at: now) {
                $0.floatingAddresses = [FloatingAddress(ip: Bench.floating.ip, virtualRouterID: 60)]
                ($0.interval, $0.priority, $0.httpPort) = (30, 120, 8080)
            }
        }
        let sent = try Advertisement.decode(sealed: try #require(bench.peers[0].advertisements.last).dropFirst())
        #expect(sent == Advertisement(virtualRouterID: 60, priority: 120, interval: 30, addresses: [Bench.floating.ip]))
        bench.run(for: .seconds(2))
        #expect(bench.state == .active && bench.history.count == 2 && bench.take().releases == 0)
        #expect(bench.snapshot.members.first { $0.id == Bench.session.node }?.info.httpPort == 8080)
    }

    @Test("a removed address is released at once, and a new one waits for its conflict probe")
    func replacesAddress() {
        var bench = leader()
        bench.call { $0.change(at: $1) { $0.floatingAddresses = [FloatingAddress(ip: other, virtualRouterID: 51)] } }
        #expect(bench.take().released == [Bench.floating.ip])
        bench.run(for: .seconds(1))
        #expect(bench.state == .initialize && bench.take().claimed.isEmpty)
        bench.call { $0.update(health: .healthy, release: 1, at: $1) }
        bench.run(for: .seconds(1))
        #expect(bench.take().claimed == [other])
    }

    @Test("its successor has them, even if they came after it stopped", arguments: [false, true])
    func successor(isStopped: Bool) {
        var bench = leader()
        if isStopped { bench.call { $0.stopNow(at: $1) } }
        bench.call { $0.change(at: $1) { $0.interval = 30 } }
        #expect(bench.node.successorConfiguration.live.interval == 30)
    }

    @Test("a leader with other settings is logged once, and only if that outlasts a change")
    func mismatch() throws {
        var bench = Bench(peers: [1])
        bench.call { $0.change(at: $1) { $0.interval = 30 } }
        for expected in [0, 1, 0] {
            for _ in 0..<100 {
                bench.run(for: .milliseconds(20))
                try bench.advertise(100)
            }
            #expect(bench.take().mismatches == expected)
        }
    }

    @Test("in standard mode a new address joins its group once it is probed, and a bad one never")
    func joinsGroup() {
        var bench = StandardBench()
        bench.run(for: .seconds(2))
        bench.call { $0.change(at: $1) { $0.floatingAddresses.insert(.init(ip: other, virtualRouterID: 51), at: 0) } }
        bench.call { $0.update(health: .healthy, faults: [other: .cannotClaim("no network")], release: 1, at: $1) }
        _ = bench.take()
        bench.run(for: .seconds(1))
        #expect(bench.state() == .active && bench.state(other) == .initialize)
        #expect(!bench.take().advertisements.contains { $0.addresses.contains(other) })
        bench.call { $0.update(health: .healthy, release: 1, at: $1) }
        let actions = bench.take()
        #expect(actions.claimed == [other] && actions.released.isEmpty && bench.state(other) == .active)
        #expect(actions.advertisements.first?.addresses == [other, StandardBench.address4, StandardBench.second4])
    }

    @Test("in standard mode a removed address leaves the others in place")
    func leavesGroup() {
        var bench = StandardBench()
        bench.run(for: .seconds(2))
        _ = bench.take()
        bench.call { $0.change(at: $1) { $0.floatingAddresses.removeAll { $0.ip == StandardBench.second4 } } }
        let actions = bench.take()
        #expect(actions.released == [StandardBench.second4] && bench.state() == .active)
        #expect(actions.advertisements.map(\.priority) == [100])
    }

    @Test("a Backup that leaves standard mode waits for the leader to follow, but not for ever")
    func holdsOff() {
        var bench = StandardBench()
        bench.run(for: .milliseconds(550))
        bench.hear(100)
        bench.call { $0.change(at: $1) { $0.mode = .sealed } }
        bench.run(for: Node.settlingPeriod - .milliseconds(1))
        #expect(bench.state() == .backup && bench.floating()?.isHeld == true)
        bench.run(for: .seconds(1))
        #expect(bench.state() == .active)
    }

    @Test("the share plan outlasts load sharing for as long as a node has forwarded connections")
    func windsDown() throws {
        var bench = leader()
        let address = ShareAddress(ipv4: Bench.ownAddress.ip, ipv6: nil)
        var announcement = ShareAnnouncement(
            isSharing: true, weight: 0, address: ShareAddress(ipv4: bench.peers[0].address.ip, ipv6: nil))
        (announcement.distributesConnections, announcement.needsForwarding) = (false, true)
        try bench.say([MessageKind.shareAnnouncement] + announcement.encoded)
        bench.call { $0.setShareCapability(ShareCapability(address: address, weight: nil), at: $1) }
        #expect(bench.node.sharing.plan != nil)
        announcement.needsForwarding = false
        try bench.say([MessageKind.shareAnnouncement] + announcement.encoded)
        #expect(bench.node.sharing.plan == nil)
    }

    // MARK: DHCP

    private static let leased: UInt32 = 0x0A00_0064

    private func leasedBench() -> LeaseBench {
        var bench = LeaseBench(2)
        bench.run(for: .seconds(15))
        #expect(bench.holders(Self.leased).count == 1)
        return bench
    }

    private func setAddresses(_ fixed: [IPAddress], usesDHCP: Bool, in bench: inout LeaseBench) {
        for index in bench.places.indices {
            bench.call(index) { node, now in
                node.change(at: now) {
                    $0.floatingAddresses = fixed.map { FloatingAddress(ip: $0, virtualRouterID: 51) }
                    $0.leasedRouterID = usesDHCP ? 51 + UInt8(fixed.count) : nil
                    // A node that gets two addresses would hand one over on purpose.
                    $0.rebalancesAddresses = false
                }
            }
            bench.call(index) { $0.setLeaseLink(LeaseBench.link(), at: $1) }
            bench.run(for: .milliseconds(300))
        }
    }

    @Test("a leased address that becomes a fixed one, and a leased one again, never leaves its node")
    func pinsLease() {
        var bench = leasedBench()
        for index in bench.places.indices { bench.places[index].events = [] }
        setAddresses([.v4(Self.leased)], usesDHCP: false, in: &bench)
        setAddresses([], usesDHCP: true, in: &bench)
        setAddresses([other], usesDHCP: true, in: &bench)
        bench.run(for: .seconds(10))
        #expect(bench.holders(Self.leased).count == 1)
        let events = bench.places.flatMap(\.events)
        for case .transition(let address, _, _, _) in events { #expect(address.ip == other, "\(events.map(\.text))") }
    }

    @Test("without DHCP the leased address goes, and the server hears nothing more")
    func stopsClient() {
        var bench = leasedBench()
        setAddresses([other], usesDHCP: false, in: &bench)
        let asked = bench.server.heard.count
        #expect(bench.holders(Self.leased).isEmpty)
        bench.run(for: .seconds(120))
        #expect(bench.server.heard.count == asked && bench.status(0) == nil)
        #expect(bench.places.count { $0.held == [other] } == 1)
        setAddresses([], usesDHCP: true, in: &bench)
        bench.run(for: .seconds(15))
        #expect(bench.holders(Self.leased).count == 1)
    }

    @Test("a blank node that gets fixed addresses at its start never asks a DHCP server")
    func blankNode() {
        var bench = LeaseBench(1)
        bench.run(for: .milliseconds(100))
        setAddresses([other], usesDHCP: false, in: &bench)
        bench.run(for: .seconds(10))
        #expect(bench.places[0].asked == 0 && bench.places[0].stored == nil && bench.places[0].held == [other])
    }
}
