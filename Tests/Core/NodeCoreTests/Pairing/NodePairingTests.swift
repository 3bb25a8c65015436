import ClusterState
import Membership
import NodeCore
import Testing
import Wire

@Suite("A node and those without its key")
struct NodePairingTests {
    /// A node that gathers or whose key is in its file, and a member.
    private static func bench(isOpen: Bool = false, peers: [UInt64] = [1], known: [KnownPeer] = []) throws -> Bench {
        var configuration = Node.Configuration(
            name: "node", httpPort: 80, sealingKeys: SealingKeys(Bench.key), floatingAddresses: [Bench.floating],
            interval: 2)
        let identity = try #require(PairingIdentity(bytes: [UInt8](repeating: 7, count: 32)))
        let nonces: @Sendable () -> PairingNonce = { Self.nonce }
        let record = PairingRecord(group: 7, key: Bench.key, state: .open)
        configuration.pairing =
            isOpen
            ? PairingSetup(identity: identity, record: record, makeNonce: nonces)
            : PairingSetup(identity: identity, key: Bench.key, makeNonce: nonces)
        return Bench(peers: peers, configuration: configuration, known: known)
    }

    @Test(
        "a newcomer that asks to be admitted is not also reported as another cluster, at any of its addresses",
        arguments: [(false, [1]), (false, []), (true, [])] as [(Bool, [UInt64])])
    func oneWarning(isKeyless: Bool, peers: [UInt64]) throws {
        var bench = try Self.bench(isOpen: isKeyless, peers: peers)
        bench.run(for: .seconds(isKeyless ? 200 : 10))
        var newcomer = try Stranger(seed: 1)
        let announcement = newcomer.announcement(.init(group: 99, isOpen: true, requestsAdmission: true, name: "new"))
        for number: UInt32 in [1, 2] {
            bench.deliver(announcement, from: SocketAddress(ip: .v4(0x0A09_0900 + number), port: 7373))
            try bench.hearStranger(from: number)
        }
        bench.run(for: .seconds(2))
        #expect(bench.snapshot.pairing?.awaitingAdmission.count == 1)
        #expect(bench.snapshot.problems.isEmpty)
        try bench.hearStranger(from: 3)
        bench.run(for: .seconds(2))
        #expect(bench.snapshot.problems.map(\.problem) == [.unreadable(.otherKey)], "a host that doesn't ask")
    }

    @Test("a node that asks to be admitted says whether it has private pages", arguments: [true, false])
    func privatePages(hasSome: Bool) throws {
        var newcomer = try Self.bench(isOpen: true, peers: [])
        newcomer.call { $0.setPrivatePagesFingerprint(hasSome ? 1 : nil, at: $1) }
        newcomer.run(for: .seconds(3))
        var announcements: [PairingMessage.Announcement] = []
        for case .send(let bytes, _) in newcomer.take() {
            if case .announce(let body)? = try? PairingMessage(decoding: bytes).body { announcements.append(body) }
        }
        var announcement = try #require(announcements.last)
        announcement.group = 99
        var (bench, stranger) = (try Self.bench(), try Stranger(seed: 1))
        bench.deliver(stranger.announcement(announcement), from: SocketAddress(ip: .v4(0x0A09_0901), port: 7373))
        #expect(bench.snapshot.pairing?.awaitingAdmission.map(\.hasPrivatePages) == [hasSome])
    }

    @Test("a newcomer that hears a cluster says how it is admitted, also after its window", arguments: [10, 200])
    func newcomerWaits(seconds: Int) throws {
        var bench = try Self.bench(isOpen: true, peers: [])
        bench.run(for: .seconds(seconds))
        #expect(bench.snapshot.pairing?.isWaitingForAdmission == false)
        try bench.hearStranger(from: 1)
        bench.run(for: .seconds(2))
        let pairing = try #require(bench.snapshot.pairing)
        let text = try #require(bench.snapshot.problems.first).text
        #expect(pairing.isWaitingForAdmission)
        #expect(bench.snapshot.problems.count == 1)
        #expect(text.hasPrefix("this node waits to be admitted to the cluster at 10.9.9.1."))
        #expect(text.hasSuffix("`sudo bramble admit \(pairing.fingerprint)` on one of its nodes"))
    }

    @Test(
        "a group in which a person has chosen the admin password gives way to no other, and stays open",
        arguments: [DashboardPassword.Source.firstInBrowser, .owner, .newCard])
    func adminPassword(source: DashboardPassword.Source) throws {
        var (bench, random) = (try Self.bench(isOpen: true), SeededGenerator(seed: 1))
        let password = DashboardPassword(hash: "hash", using: &random)
        bench.call { node, now in
            node.updateRecords(at: now) { _ = $0.setPassword(password, for: .admin, source: source) }
        }
        #expect(bench.node.pairingRecord?.isEstablished == (source != .newCard))
        #expect(bench.snapshot.pairing?.state == .open)
    }

    @Test("a lone node stops asking for admission once a person has chosen the admin password")
    func adminPasswordAfterWindow() throws {
        var (bench, random) = (try Self.bench(isOpen: true, peers: []), SeededGenerator(seed: 1))
        bench.run(for: .seconds(200))
        #expect(bench.node.pairingRecord?.state == .alone)
        let password = DashboardPassword(hash: "hash", using: &random)
        bench.call { node, now in
            node.updateRecords(at: now) { _ = $0.setPassword(password, for: .admin, source: .owner) }
        }
        #expect(bench.node.pairingRecord?.state == .closed)
    }

    @Test("a group asks to join only a cluster that it has heard in its first window", arguments: [true, false])
    func provisional(isHeardEarly: Bool) throws {
        var bench = try Self.bench(isOpen: true)
        bench.run(for: .seconds(2))
        if isHeardEarly { try bench.hearStranger(from: 1) }
        bench.run(for: .seconds(2))
        try bench.say([0x41, 2])
        #expect(bench.snapshot.pairing?.state == .closed)
        try bench.hearStranger(from: 1)
        bench.run(for: .seconds(2))
        #expect(bench.snapshot.pairing?.isWaitingForAdmission == isHeardEarly)
        try bench.say([0x41, 0])
        #expect(bench.snapshot.pairing?.isWaitingForAdmission == false, "a member has confirmed the group")
    }

    @Test("a member that still gathers is told that its cluster is complete, and a stranger is told nothing")
    func complete() throws {
        var bench = try Self.bench()
        bench.run(for: .seconds(2))
        _ = bench.take()
        var stranger = try Stranger(seed: 1)
        let announcement = stranger.announcement(.init(group: UInt64(Bench.key.hint), isOpen: true, name: "x"))
        bench.deliver(announcement, from: Self.elsewhere)
        #expect(bench.take().sends == 0)
        bench.deliver(announcement, from: bench.peers[0].address)
        func told() -> Int { bench.peers[0].heard.count { $0 == [0x41, 0] } }
        #expect(told() == 1)
        for _ in 0..<90 {
            bench.deliver(announcement, from: bench.peers[0].address)
            bench.run(for: .milliseconds(100))
        }
        #expect(told() == 1, "it is not said as often as somebody provokes it")
        bench.run(for: .seconds(2))
        bench.deliver(announcement, from: bench.peers[0].address)
        #expect(told() == 2)
    }

    @Test(
        "whoever gathers does so no more when a member is complete, but where a person has said so",
        arguments: [true, false])
    func told(byPerson: Bool) throws {
        var bench = try Self.bench(isOpen: !byPerson)
        bench.run(for: .seconds(2))
        if byPerson { bench.call { node, now in (try? node.openPairing(at: now)) ?? [] } }
        #expect(bench.snapshot.pairing?.state == .open)
        #expect(bench.snapshot.pairing?.groupSize == 2, "members count")
        try bench.say([0x41, 0])
        #expect(bench.snapshot.pairing?.state == (byPerson ? .open : .closed))
        // What a person says on one node holds for all.
        try bench.say([0x41, 1])
        #expect(bench.snapshot.pairing?.state == .closed)
    }

    @Test("who is told to gather no more tells all members that a person has said so")
    func closes() throws {
        var bench = try Self.bench(isOpen: true)
        bench.run(for: .seconds(2))
        bench.call { node, now in (try? node.closePairing(at: now)) ?? [] }
        #expect(bench.peers[0].heard.contains([0x41, 1]))
    }

    @Test("whom it knew before it began anew is not its group: it asks, and is no cluster")
    func beginsAnew() throws {
        let known = KnownPeer(id: NodeID(high: 9, low: 0), lastAddress: Self.elsewhere, name: "old")
        var bench = try Self.bench(isOpen: true, known: [known])
        bench.peers[0].isSilent = true
        bench.run(for: .seconds(2))
        let announced = Self.announced(bench.take())
        #expect(!announced.isEmpty)
        #expect(announced.allSatisfy { $0.requestsAdmission && !$0.isEstablished })
    }

    @Test("who was taken in shows itself in the new group when its disk knows of it")
    func shows() throws {
        var bench = try Self.bench(isOpen: true)
        bench.peers[0].isSilent = true
        bench.run(for: .seconds(2))
        let (own, nonce) = (try #require(bench.snapshot.pairing).publicKey, Self.nonce)
        var stranger = try Stranger(seed: 1)
        bench.deliver(
            try stranger.offer(group: 1, isAdmission: false, isEstablished: false, to: own, announced: nonce),
            from: Self.elsewhere)
        bench.run(for: .seconds(4))
        let wanted = bench.take()
        let record = try #require(
            wanted.compactMap { if case .storePairing(let record) = $0 { record } else { nil } }.last)
        #expect(record.group == 1)
        #expect(!Self.announced(wanted).contains { $0.group == 1 })
        bench.call { node, _ in node.pairingStored(record) }
        bench.run(for: .seconds(4))
        #expect(Self.announced(bench.take()).contains { $0.group == 1 && $0.isOpen })
    }

    private static let nonce: PairingNonce = {
        var random = SeededGenerator(seed: 1)
        return PairingNonce(using: &random)
    }()

    private static func announced(_ actions: [Action]) -> [PairingMessage.Announcement] {
        actions.compactMap { action in
            guard case .send(let bytes, .broadcast) = action,
                case .announce(let announcement)? = (try? PairingMessage(decoding: bytes))?.body
            else { return nil }
            return announcement
        }
    }

    private static let elsewhere = SocketAddress(ip: .v4(0x0A00_00C1), port: 7373)
}
