import DHCP
import NodeCore
import Testing
import Wire

@Suite("The lease in a network that changes")
struct LeaseNetworkTests {
    private static let old: UInt32 = 0x0A00_0064
    private static let new: UInt32 = 0x0A01_0064
    private static let radio: [UInt8] = [2, 9, 9, 9, 9, 9]
    private var bench = LeaseBench(3)

    init() { bench.run(for: .seconds(6)) }

    /// Moves a node into the subnet of `new`. With `[floating] interface`, it can still hold the old address.
    private mutating func move(_ index: Int, canHold: Bool = false) {
        bench.call(index) { $0.setLeaseLink(LeaseBench.link(subnet: Self.new), at: $1) }
        guard !canHold else { return }
        bench.call(index) { $0.update(health: .healthy, faults: [.v4(Self.old): .cannotClaim("")], release: 1, at: $1) }
    }

    @Test("a new subnet gets a new lease, without a request for the old address", arguments: [false, true])
    mutating func newSubnet(canHold: Bool) {
        bench.server = TestServer(pool: [Self.new])
        for index in 0..<3 { move(index, canHold: canHold) }
        bench.run(for: .seconds(20))
        #expect(bench.holders(Self.new).count == 1 && bench.holders(Self.old).isEmpty)
        #expect(bench.server.heard.first?.messageType == .discover)
    }

    @Test("a lease outside the subnet isn't reported as the cluster's address")
    mutating func newSubnetWithoutServer() {
        bench.server.isSilent = true
        for index in 0..<3 { move(index) }
        bench.run(for: .seconds(20))
        #expect(bench.known == [nil, nil, nil])
        #expect(bench.places[0].node?.addressProblems.first == .notLeased)
    }

    @Test("one node in another subnet doesn't move the address", arguments: 0..<3)
    mutating func strayNode(index: Int) {
        bench.server = TestServer(pool: [Self.new])
        move(index)
        bench.run(for: .seconds(20))
        #expect(bench.holders(Self.old).count == 1)
        #expect(bench.known.count { $0 == Self.old } >= 2)
    }

    @Test("a new server in the same subnet learns of the lease even if it misses the first request")
    mutating func sameSubnet() {
        bench.server = TestServer(isSilent: true)
        for index in 0..<3 {
            bench.call(index) { $0.setLeaseLink(nil, at: $1) }
            bench.call(index) { $0.setLeaseLink(LeaseBench.link(), at: $1) }
        }
        bench.server.isSilent = false
        bench.run(for: .seconds(6))
        #expect(bench.server.heard.map(\.clientAddress) == [Self.old])
    }

    @Test("an address at which a daemon listens isn't declined", arguments: [TCPProbeResult.answered, .accepted])
    mutating func heldWithAnotherKey(result: TCPProbeResult) {
        bench.hasStranger = true
        bench.strangerProbes = [.silent, .refused, result, .silent, .silent]
        bench.restart()
        bench.run(for: .seconds(20))
        #expect(!bench.server.heard.contains { $0.messageType == .decline })
        #expect(bench.known == [Self.old, Self.old, Self.old])
    }

    @Test("an address from which another cluster's node gossips is declined")
    mutating func ownAddressOfNeighbour() throws {
        var random = SeededGenerator(seed: 9)
        var neighbour = SealedLink(
            session: Session(node: NodeID(high: 9, low: 9), bootCounter: 1, salt: 9),
            sealingKeys: SealingKeys(ClusterKey(using: &random)), secret: Array(repeating: 9, count: 32))
        let datagram = try neighbour.seal([0x16])
        (bench.hasStranger, bench.strangerProbes) = (true, [.answered, .answered, .answered])
        bench.restart()
        for index in 0..<3 {
            bench.call(index) { $0.receive(datagram, from: SocketAddress(ip: .v4(Self.old), port: 7373), at: $1) }
        }
        bench.run(for: .seconds(20))
        #expect(bench.server.heard.filter { $0.messageType == .decline }.map(\.options.requestedAddress) == [Self.old])
    }

    @Test("a node whose network comes up late listens for a holder before it uses the lease's MAC address")
    mutating func lateNetwork() {
        bench = LeaseBench(1)
        bench.call(0) { $0.setLeaseLink(nil, at: $1) }
        bench.run(for: .seconds(10))
        bench.call(0) { $0.setLeaseLink(LeaseBench.link(), at: $1) }
        bench.run(for: .milliseconds(900))
        #expect(bench.server.heard.isEmpty)
        bench.run(for: .milliseconds(200))
        #expect(bench.known == [Self.old])
    }

    @Test("a blank node that gets the lease first doesn't change its cluster's MAC address", arguments: [false, true])
    mutating func blankNodeFirst(isNewCluster: Bool) {
        for index in 0..<3 {
            bench.kill(index)
            bench.places[index].stored?.prefersLeaseMAC = isNewCluster
        }
        bench.places[0].stored = nil
        bench.start(0)
        bench.run(for: .seconds(7))
        #expect(bench.places[0].stored?.prefersLeaseMAC == true)
        for index in 1..<3 { bench.start(index) }
        bench.run(for: .seconds(7))
        #expect(bench.places.allSatisfy { $0.stored?.prefersLeaseMAC == isNewCluster })
        #expect(bench.known == [Self.old, Self.old, Self.old])
    }

    @Test("a blank node that is still searching asks for its cluster's address", arguments: [false, true])
    mutating func blankNodeSearching(rotatesKey: Bool) {
        let client = bench.server.heard.last?.options.clientIdentifier
        bench.server = TestServer(pool: [Self.old + 1, Self.old], isSilent: true)
        bench.startBlankAlone(2, rotatesKey: rotatesKey)
        bench.run(for: .seconds(7))
        for index in 0..<2 { bench.start(index) }
        bench.run(for: .seconds(3))
        bench.server.isSilent = false
        bench.run(for: .seconds(20))
        #expect(bench.known == [Self.old, Self.old, Self.old])
        #expect(bench.server.heard.allSatisfy { $0.options.clientIdentifier == client })
    }

    @Test(
        "a blank node with a rotated key gives up its lease, unless it has long had it", arguments: [0, 2], [7, 200])
    mutating func blankNodeWithRotatedKey(blank: Int, seconds: Int) {
        bench.startBlankAlone(blank)
        bench.run(for: .seconds(seconds))
        #expect(bench.known == [Self.old + 1])
        for index in 0..<3 where index != blank { bench.start(index) }
        bench.run(for: .seconds(20))
        let address = seconds == 7 ? Self.old : Self.old + 1
        #expect(bench.known == [address, address, address])
        #expect(bench.places.flatMap(\.held) == [.v4(address)])
    }

    @Test("an old card doesn't move a cluster whose cards were flashed with the rotated key")
    mutating func oldCardWithRotatedKey() {
        bench.startBlankAlone(0)
        bench.places[1].stored = nil
        bench.start(1)
        bench.run(for: .seconds(12))
        bench.start(2)
        bench.run(for: .seconds(20))
        #expect(bench.known == [Self.old + 1, Self.old + 1, Self.old + 1])
    }

    @Test("a takeover on Wi-Fi that the server refuses keeps the lease until its renewal")
    mutating func refusedTakeover() throws {
        bench = LeaseBench(2)
        bench.server.seconds = 600
        bench.kill(0)
        bench.run(for: .seconds(10))
        bench.start(0, link: LeaseBench.link(hardware: Self.radio))
        bench.run(for: .seconds(6))
        bench.server.reservedFor = try #require(bench.places[1].stored).identity.hardwareAddress
        bench.server.onlyClient = Self.radio
        bench.kill(1)
        bench.run(for: .seconds(120))
        #expect(bench.server.heard.last?.hardwareAddress == Self.radio)
        #expect(bench.holders(Self.old) == [0])
        bench.run(for: .seconds(440))
        #expect(bench.holders(Self.old + 1) == [0])
    }

    private mutating func startOnWiFi() {
        bench = LeaseBench(1)
        bench.call(0) { $0.setLeaseLink(LeaseBench.link(hardware: Self.radio), at: $1) }
        bench.run(for: .seconds(6))
    }

    @Test("on Wi-Fi, a reservation for either MAC address outlasts renewals and expiry", arguments: [false, true])
    mutating func reservation(isForNode: Bool) throws {
        startOnWiFi()
        let cluster = try #require(bench.places[0].stored).identity.hardwareAddress
        bench.server.reservedFor = isForNode ? Self.radio : cluster
        bench.run(for: .seconds(100))
        #expect(!bench.leaseEvents(0).contains { if case .lost = $0 { true } else { false } })
        bench.server.isSilent = true
        bench.run(for: .seconds(90))
        bench.server.isSilent = false
        bench.run(for: .seconds(70))
        #expect(bench.holders(Self.old) == [0])
    }

    @Test("on Wi-Fi, a revoked address is replaced under the node's MAC address", arguments: [false, true])
    mutating func revokedOnWiFi(hasSnooping: Bool) {
        startOnWiFi()
        bench.server = TestServer(pool: [Self.old + 1], onlyClient: hasSnooping ? Self.radio : nil)
        bench.run(for: .seconds(70))
        #expect(bench.holders(Self.old + 1) == [0])
        #expect(bench.server.heard.last { $0.clientAddress == 0 }?.hardwareAddress == Self.radio)
    }
}
