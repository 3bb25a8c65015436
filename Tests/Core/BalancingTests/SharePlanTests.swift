import Balancing
import Testing
import Wire

@Suite("Who answers whom at a shared address")
struct SharePlanTests {
    static func member(_ number: Int, weight: UInt8 = 1) -> SharePlan.Member {
        let place = ShareAddress(ipv4: .v4(0x0A00_0000 + UInt32(number)), ipv6: nil)
        return SharePlan.Member(node: NodeID(high: UInt64(number), low: 7), weight: weight, address: place)
    }

    func plan(_ weights: [UInt8], of number: Int = 1) -> SharePlan {
        let members = weights.enumerated().map { Self.member($0.offset + 1, weight: $0.element) }
        return SharePlan(of: NodeID(high: UInt64(number), low: 7), members: members)
    }

    func counts(_ plan: SharePlan) -> [Int] {
        let owners = plan.slotOwners()
        return plan.members.indices.map { index in owners.count { $0 == index } }
    }

    @Test("shares follow the weights", arguments: [[1, 1, 1], [1, 1, 2], [1, 0, 3], [5, 5], [1]] as [[UInt8]])
    func weights(_ weights: [UInt8]) {
        let total = weights.reduce(0) { $0 + Double($1) }
        for (count, weight) in zip(counts(plan(weights)), weights) {
            let wanted = Double(SharePlan.slotCount) * Double(weight) / total
            #expect(abs(Double(count) - wanted) <= 0.12 * wanted)
        }
        #expect(plan(weights).shares() == weights.map { Double($0) / total })
    }

    @Test("who takes no connections keeps what it has, and where nobody takes any, the node itself does")
    func nobody() {
        #expect(counts(plan([0, 0, 0], of: 2)) == [0, SharePlan.slotCount, 0])
        #expect(plan([0, 0, 0], of: 2).shares() == [0, 1, 0])
    }

    @Test("a member without a daemon keeps a service's connections, and gets new ones only if it is the last")
    func uncheckedService() {
        let address = Self.member(1).address
        var dead = SharePlan.Member(node: Self.member(1).node, weight: 0, address: address, services: [5432, 1883])
        dead.checksServices = false
        let alive = SharePlan.Member(node: Self.member(2).node, weight: 1, address: address, services: [1883])
        let plan = SharePlan(of: alive.node, members: [dead, alive])
        #expect(plan.ring(of: 1883) == [0, 1])
        #expect(plan.slotOwners(of: 1883) == [1])
        #expect(plan.slotOwners(of: 5432) == [0])
    }

    @Test("when one goes, only its own slots get another owner")
    func minimalChange() {
        let (before, after) = (plan([1, 1, 1, 1]), plan([1, 1, 0, 1]))
        for (old, new) in zip(before.slotOwners(), after.slotOwners()) where old != 2 { #expect(old == new) }
    }

    /// Passes a packet on until it stays somewhere.
    func way(
        _ plans: [SharePlan], from holder: Int, _ packet: SharePlan.Packet, known: Int? = nil, absent: Set<Int> = []
    ) -> (end: Int, hops: Int) {
        var (place, packet, hops) = (holder, packet, 0)
        while hops < 200 {
            let socketState: SharePlan.SocketState =
                place == known ? .established : absent.contains(place) ? .closed : .listening
            let plan = plans[place - 1]
            guard let next = plan.nextHop(&packet, owners: plan.slotOwners(), socketState: socketState) else { break }
            (place, hops) = (Int(next.node.high), hops + 1)
        }
        return (place, hops)
    }

    @Test("a connection that began anywhere is found from everywhere")
    func found() {
        let plans = (1...5).map { plan([1, 1, 1, 1, 1], of: $0) }
        for slot in [0, 1, 2, 500, 1023] {
            for (holder, owner) in [(1, 1), (1, 2), (3, 2), (5, 1), (4, 4)] {
                let (end, hops) = way(plans, from: holder, .init(slot: slot, opensConnection: false), known: owner)
                #expect(end == owner && hops <= 5)
            }
            // Nobody knows it: the owner of the slot says so.
            let (end, hops) = way(plans, from: 2, .init(slot: slot, opensConnection: false))
            #expect(end == plans[0].slotOwners()[slot] + 1 && (5...6).contains(hops))
        }
    }

    @Test("a holder keeps its own connections, although the others don't have it in their ring yet")
    func newHolder() {
        let plans = [plan([1, 1], of: 1), plan([1, 1], of: 2), plan([1, 1, 1], of: 3)]
        for slot in 0..<50 {
            #expect(way(plans, from: 3, .init(slot: slot, opensConnection: false), known: 3).end == 3)
        }
    }

    @Test("a node whose process is gone passes new connections on")
    func absent() {
        let plans = (1...3).map { plan([1, 1, 1], of: $0) }
        for slot in 0..<50 {
            #expect(way(plans, from: 1, .init(slot: slot, opensConnection: true), absent: [2]).end != 2)
            #expect(way(plans, from: 1, .init(slot: slot, opensConnection: true), absent: [1, 2]).end == 3)
        }
    }

    @Test("nodes that disagree on everything send no packet in circles")
    func disagreement() {
        // Each believes that the next one answers everything.
        let plans = (1...4).map { number in plan((1...4).map { $0 == number % 4 + 1 ? 1 : 0 }, of: number) }
        for holder in 1...4 {
            #expect(way(plans, from: holder, .init(slot: 0, ttl: 255, opensConnection: false)).hops <= 5)
            #expect(way(plans, from: holder, .init(slot: 0, opensConnection: true)).hops <= 1)
        }
    }

    @Test("a note survives its journey, and one that makes no sense is refused")
    func notes() throws {
        let place = ShareAddress(ipv4: IPAddress("10.0.0.7"), ipv6: IPAddress("fe80::7"))
        for note in [
            ShareAnnouncement(isSharing: true, weight: 100, address: place),
            ShareAnnouncement(isSharing: false, weight: 0, address: ShareAddress(ipv4: nil, ipv6: nil)),
        ] {
            #expect(try ShareAnnouncement.decode(note.encoded[...]) == note)
            #expect(try ShareAnnouncement.decode((note.encoded + [1, 2, 3])[...]) == note)
            // Earlier versions end before the two lists of failed peers.
            for count in 0..<note.encoded.count where count != note.encoded.count - 2 {
                #expect(throws: DecodeError.truncated) { try ShareAnnouncement.decode(note.encoded.prefix(count)) }
            }
        }
        #expect(throws: DecodeError.badValue) {
            try ShareAnnouncement.decode(([1, 101] + [UInt8](repeating: 0, count: 20))[...])
        }
    }

    @Test("addresses that no machine has are none", arguments: ["0.0.0.0", "224.0.0.18", "255.255.255.255"])
    func places(_ text: String) {
        #expect(
            ShareAddress(ipv4: IPAddress(text), ipv6: IPAddress("2001:db8::1")) == ShareAddress(ipv4: nil, ipv6: nil))
    }
}
