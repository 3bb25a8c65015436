import NodeCore
import Testing
import Wire

/// Nodes on one network that pass only pairing datagrams.
private struct Shelf {
    var benches: [Bench] = []
    private(set) var events: [[ButtonEvent]] = []
    private var unplugged: Set<Int> = []

    /// Adds a node whose key is in its file, or one without a key. Returns its index.
    mutating func add(isMember: Bool) throws -> Int {
        let number = UInt8(benches.count + 1)
        var random = SeededGenerator(seed: UInt64(number) + 100)
        let record = PairingRecord(group: UInt64(number), key: ClusterKey(using: &random), state: .open)
        let identity = try #require(PairingIdentity(bytes: [UInt8](repeating: number, count: 32)))
        let nonce = PairingNonce(using: &random)
        var configuration = Node.Configuration(
            name: "pi\(number)", httpPort: 80, sealingKeys: SealingKeys(isMember ? Bench.key : record.key),
            floatingAddresses: [])
        configuration.pairing =
            isMember
            ? PairingSetup(identity: identity, key: Bench.key) { nonce }
            : PairingSetup(identity: identity, record: record) { nonce }
        benches.append(Bench(configuration: configuration))
        events.append([])
        return benches.count - 1
    }

    /// Adds a node whose pairing window has closed without finding another.
    mutating func addLone() throws -> Int {
        let index = try add(isMember: false)
        benches[index].run(for: .seconds(200))
        _ = benches[index].take()
        return index
    }

    mutating func unplug(_ index: Int) { unplugged.insert(index) }

    mutating func press(_ index: Int) { benches[index].call { $0.handleButton(.press, at: $1).actions } }

    mutating func run(seconds: Int) {
        for _ in 0..<seconds * 10 {
            for index in benches.indices {
                benches[index].run(for: .milliseconds(100))
                for action in benches[index].take() { perform(action, of: index) }
            }
        }
    }

    private mutating func perform(_ action: Action, of index: Int) {
        switch action {
        case .send(let bytes, _) where PairingMessage.hasMagicPrefix(bytes) && !unplugged.contains(index):
            for other in benches.indices where other != index && !unplugged.contains(other) {
                benches[other].deliver(bytes, from: PairingNetwork.address(index))
            }
        case .storePairing(let record): benches[index].call { node, _ in node.pairingStored(record) }
        case .log(.button(let event)): events[index].append(event)
        default: break
        }
    }

    func key(_ index: Int) -> ClusterKey? { benches[index].node.pairingRecord?.key }
}

@Suite("A node's button")
struct NodeButtonTests {
    @Test(
        "presses on a member and a new node within 30 seconds admit it, in either order",
        arguments: [(true, true), (true, false), (false, true), (false, false)], [0, 29, 31])
    func twoPresses(example: (isMemberFirst: Bool, isLone: Bool), gap: Int) throws {
        var shelf = Shelf()
        let member = try shelf.add(isMember: true)
        let new = try example.isLone ? shelf.addLone() : shelf.add(isMember: false)
        shelf.run(seconds: 10)
        let (first, second) = example.isMemberFirst ? (member, new) : (new, member)
        shelf.press(first)
        #expect(shelf.benches[first].signal == .buttonPressed)
        shelf.run(seconds: gap)
        #expect(shelf.key(new) != Bench.key, "one press isn't enough")
        shelf.press(second)
        shelf.run(seconds: 2)
        #expect((shelf.key(new) == Bench.key) == (gap < 30))
        guard gap < 30 else {
            #expect(shelf.events[first] == [.pressed, .expired])
            #expect(shelf.benches[first].signal == .buttonRefused)
            return
        }
        #expect(shelf.benches.allSatisfy { $0.signal > .buttonPressed })
        shelf.run(seconds: 40)
        #expect(shelf.events[new] == [.pressed])
        #expect(shelf.events[member].count == 2)
        #expect(shelf.events[member].last?.text(node: "pi1").hasPrefix("The button of pi1 has let in pi2 (") == true)
    }

    @Test("one press on the member admits one node")
    func once() throws {
        var shelf = Shelf()
        let (member, new) = (try shelf.add(isMember: true), try shelf.addLone())
        shelf.press(member)
        shelf.press(new)
        shelf.run(seconds: 17)
        let late = try shelf.addLone()
        shelf.press(late)
        shelf.run(seconds: 40)
        #expect(shelf.key(new) == Bench.key && shelf.key(late) != Bench.key)
    }

    @Test("nobody is admitted while several ask, and the button works again once the other is off")
    func several() throws {
        var shelf = Shelf()
        let (member, new, other) = (try shelf.add(isMember: true), try shelf.addLone(), try shelf.addLone())
        shelf.run(seconds: 10)
        shelf.press(new)
        shelf.press(member)
        shelf.run(seconds: 1)
        #expect(shelf.events[member] == [.pressed, .severalAsking])
        #expect(shelf.benches[member].signal == .buttonRefused)
        shelf.unplug(other)
        shelf.run(seconds: 20)
        #expect(shelf.key(new) != Bench.key && shelf.key(other) != Bench.key, "a refusal closes the window")
        #expect(shelf.benches[member].signal > .buttonPressed)
        shelf.press(member)
        shelf.run(seconds: 1)
        #expect(shelf.key(new) == Bench.key)
    }

    @Test("a member whose table of candidates is full admits nobody, because it may have missed a node")
    func fullTable() throws {
        var shelf = Shelf()
        let (member, new) = (try shelf.add(isMember: true), try shelf.addLone())
        shelf.press(new)
        shelf.run(seconds: 1)
        for seed in 0..<63 {
            var stranger = try Stranger(seed: UInt64(seed))
            let announcement = stranger.announcement(.init(group: 99, isOpen: true, name: "other"))
            shelf.benches[member].deliver(announcement, from: PairingNetwork.address(seed + 10))
        }
        shelf.press(member)
        shelf.run(seconds: 2)
        #expect(shelf.events[member] == [.pressed, .severalAsking] && shelf.key(new) != Bench.key)
    }

    @Test(
        "of two lone nodes, the one that has finished pairing admits, or else the lower group",
        arguments: [true, false])
    func loneNodes(isFirstStillPairing: Bool) throws {
        var shelf = Shelf()
        let first = try isFirstStillPairing ? shelf.add(isMember: false) : shelf.addLone()
        let second = try shelf.addLone()
        let kept = shelf.key(isFirstStillPairing ? second : first)
        shelf.run(seconds: 10)
        shelf.press(second)
        shelf.press(first)
        shelf.run(seconds: 2)
        #expect(shelf.key(first) == kept && shelf.key(second) == kept)
    }

    @Test("a cluster that waits for a named node after `pair join` isn't admitted by the button")
    func pairJoin() throws {
        var shelf = Shelf()
        let (member, other) = (try shelf.add(isMember: true), try shelf.addLone())
        let fingerprint = try #require(shelf.benches[member].snapshot.pairing).fingerprint
        shelf.benches[other].call { (try? $0.requestAdmission(by: fingerprint, at: $1)) ?? [] }
        shelf.press(other)
        shelf.press(member)
        shelf.run(seconds: 31)
        #expect(shelf.benches[member].snapshot.pairing?.awaitingAdmission.count == 1)
        #expect(shelf.events[member] == [.pressed, .expired] && shelf.key(other) != Bench.key)
    }

    @Test("the mark changes only padding of an announcement, even with the longest name")
    func compatibility() throws {
        var shelf = Shelf()
        let new = try shelf.addLone()
        shelf.press(new)
        shelf.benches[new].run(for: .milliseconds(100))
        var datagrams: [[UInt8]] = []
        for case .send(let bytes, _) in shelf.benches[new].take() where PairingMessage.hasMagicPrefix(bytes) {
            datagrams.append(bytes)
        }
        let marked = try #require(datagrams.first)
        var message = try PairingMessage(decoding: marked)
        #expect(marked == message.encoded.dropLast() + [1])
        message.body = .announce(.init(group: .max, isOpen: true, name: String(repeating: "o", count: 300)))
        #expect(message.encoded.last == 0)
    }

    @Test("with pairing off, a press is refused")
    func disabled() {
        var bench = Bench()
        bench.call { $0.handleButton(.press, at: $1).actions }
        #expect(bench.take().events.contains(.button(.pairingDisabled)) && bench.signal == .buttonRefused)
    }

    /// Passes a gesture, and returns whether the machine is to be switched off.
    private func switchesOff(_ bench: inout Bench, _ gesture: ButtonGestures.Gesture, isClusterUpdating: Bool = false)
        -> Bool
    {
        var result = false
        bench.call { node, now in
            let (actions, switchesOff) = node.handleButton(gesture, isClusterUpdating: isClusterUpdating, at: now)
            result = switchesOff
            return actions
        }
        return result
    }

    @Test(
        "a hold shows on the lights, and only its release switches off",
        arguments: [ButtonGestures.Gesture.holdEnded, .holdCancelled, .stuck])
    func hold(end: ButtonGestures.Gesture) {
        var bench = Bench()
        #expect(!switchesOff(&bench, .holdBegan))
        #expect(bench.signal == .buttonHeld)
        #expect(switchesOff(&bench, end) == (end == .holdEnded))
        #expect(bench.signal != .buttonHeld)
    }

    @Test(
        "an update of this node or another, at either end of a hold, keeps the machine on",
        arguments: [true, false], [ButtonGestures.Gesture.holdBegan, .holdEnded])
    func update(isOwn: Bool, during: ButtonGestures.Gesture) {
        var bench = Bench()
        for gesture in [ButtonGestures.Gesture.holdBegan, .holdEnded] {
            bench.call { $0.setUpdating(isOwn && gesture == during, at: $1) }
            #expect(!switchesOff(&bench, gesture, isClusterUpdating: !isOwn && gesture == during))
        }
        #expect(bench.take().events.count { $0 == .button(.heldDuringUpdate) } == 1)
        #expect(bench.signal == .buttonRefused)
        bench.run(for: .seconds(5))
        #expect(bench.signal != .buttonRefused)
    }
}
