import Membership
import VRRP
import Wire

@testable import DHCP
@testable import NodeCore

extension FuzzTarget {
    private static let floating = FloatingAddress(ip: .v4(0x0A4D_00FA), virtualRouterID: 51)
    private static let now = Instant(nanoseconds: 1_000_000_000)

    /// A ring whose key was rotated once.
    private static let rotatedRing: KeyRing? = {
        var random = SeededGenerator(seed: 5)
        let entries = [
            KeyRing.Entry(ClusterKey(using: &random), generation: 1), KeyRing.Entry(TestNodes.key, generation: 0),
        ]
        return KeyRing(entries, dropGeneration: 0)
    }()

    private static let messageSeeds: [[UInt8]] = {
        let node = TestNodes.session(0).node
        let lease = DHCPLease(
            address: 0x0A4D_00C8, prefix: 24, router: 0x0A4D_0001, server: 0x0A4D_0001,
            serverHardwareAddress: [2, 0, 0, 0, 0, 1], duration: .seconds(3600), renewalTime: .seconds(1800),
            rebindingTime: .seconds(3000), obtainedAt: .zero)
        let record = LeaseRecord(version: 3, identity: LANIdentity(of: TestNodes.key), lease: lease, isLive: true)
        let advertisement = Advertisement(virtualRouterID: 51, priority: 200, interval: 2, addresses: [floating.ip])
        return [
            NodeCommand.identify(node, seconds: 60, number: 7).encoded,
            NodeCommand.setDraining(node, true).encoded,
            NodeCommand.setDraining(node, false).encoded,
            AddressConflictReport(ip: floating.ip, macAddress: "02:00:00:00:00:99").encoded,
            AddressConflictReport(ip: .v6(0xFD77 << 48, 7), macAddress: "02:00:00:00:00:99").encoded,
            LeaseMessage(record: record, search: nil).encoded(at: now),
            LeaseMessage(
                record: LeaseRecord(version: 1, identity: record.identity, lease: nil, isLive: false),
                search: .init(unanswered: 3, offerProblem: .outsideSubnet(7))
            ).encoded(at: now),
            [MessageKind.handoverOffer, 51, 4], [MessageKind.handoverComplete, 51, 6], [MessageKind.livenessQuery],
            [MessageKind.advertisement] + advertisement.encoded(checksum: .none),
            NodeCommand.stopIdentify(node, number: 8).encoded,
            NodeCommand.identifyAck(node, number: 7, hasLights: true).encoded,
        ] + [rotatedRing].compactMap { $0 }.map { KeyMessage($0).encoded }
    }()

    /// The messages between nodes must survive a round trip. The first byte is the message kind.
    static let messages = FuzzTarget("messages", maxLength: 300) {
        messageSeeds
    } check: { bytes throws(Violation) in
        switch bytes.first {
        case MessageKind.handoverOffer, MessageKind.handoverComplete:
            guard let reference = try? RouterReference(decoding: bytes) else { return }
            let again = reference.encoded(kind: bytes[0])
            try require((try? RouterReference(decoding: again)) == reference, "an offer changes on the way")
        case MessageKind.command:
            guard case .some(.some(let command)) = try? NodeCommand.decode(bytes) else { return }
            try require((try? NodeCommand.decode(command.encoded)) == command, "a command changes on the way")
        case MessageKind.addressConflict:
            guard let report = try? AddressConflictReport(decoding: bytes) else { return }
            try require(report.macAddress.utf8.count <= 17, "a name of \(report.macAddress.utf8.count) bytes")
            try require((try? AddressConflictReport(decoding: report.encoded)) == report, "a report changes on the way")
        case MessageKind.keys:
            guard let message = try? KeyMessage(decoding: bytes) else { return }
            try require((try? KeyMessage(decoding: message.encoded)) == message, "keys change on the way")
            try require(
                message.ring.isRotated && message.ring.entries.count <= KeyRing.maxKeys, "no ring to be handed on")
        case MessageKind.lease:
            guard let message = try? LeaseMessage(decoding: bytes, at: now) else { return }
            let again = try? LeaseMessage(decoding: message.encoded(at: now), at: now)
            try require(again == message, "a lease changes on the way")
            try require(message.record.version < .max / 2, "a record that nothing can supersede")
            if let lease = message.record.lease {
                try require(
                    lease.renewalTime <= lease.rebindingTime && lease.rebindingTime <= lease.duration,
                    "times out of order")
            }
        default: break
        }
    }

    /// The node's state machine against arbitrary messages from authenticated peers, arbitrary datagrams from unknown
    /// senders, and the passing of time.
    static let node = FuzzTarget("node", maxLength: 3000) {
        let messageSteps = messageSeeds.map { [UInt8(0)] + InputReader.lengthPrefixed($0) }
        let wait: [UInt8] = [4, 100]
        let unknownSenderSteps = TestNodes.handshakeDatagrams.map { [UInt8(3)] + InputReader.lengthPrefixed($0) }
        let runs: [[[UInt8]]] = [
            [messageSteps[10], wait, messageSteps[7], wait, messageSteps[8], wait],
            [wait, messageSteps[0], messageSteps[3], wait, messageSteps[9]],
            [messageSteps[5], wait, messageSteps[6], wait, messageSteps[1], wait, messageSteps[2], wait],
            [unknownSenderSteps[0], unknownSenderSteps[1], wait, unknownSenderSteps[2]],
            [wait, [5], wait, messageSteps[7], [6], wait], [wait, messageSteps[messageSteps.count - 1], wait],
        ]
        return runs.map { Array($0.joined()) }
    } check: { bytes throws(Violation) in
        var input = InputReader(bytes)
        var run = NodeRun()
        for _ in 0..<40 where !input.isEmpty { try run.step(&input) }
    }

    /// A node and its virtual clock, driven by the fuzz input.
    private struct NodeRun {
        var now = FuzzTarget.now
        var node: Node
        /// The bytes that may still be sent to each unknown sender: no more than it sent, to rule out amplification.
        var sendBudget: [SocketAddress: Int] = [:]

        init() {
            var configuration = Node.Configuration(
                name: "here", httpPort: 80, sealingKeys: SealingKeys(TestNodes.key), floatingAddresses: [floating],
                interval: 100)
            configuration.live.leasedRouterID = 52
            node = Node(
                configuration, session: TestNodes.session(0), linkSecret: [UInt8](repeating: 1, count: 32), known: [],
                random: SeededGenerator(seed: 1), at: now)
            _ = node.update(health: .healthy, release: 1, at: now)
        }

        mutating func step(_ input: inout InputReader) throws(Violation) {
            let opcode = UInt64(input.readByte())
            switch opcode & 7 {
            case 0...2:
                // Bypass the handshake, as for an authenticated peer.
                var actions: [Action] = []
                let sender = 1 + (opcode & 3)
                node.dispatch(
                    input.readLengthPrefixed(), from: TestNodes.address(sender), sender: TestNodes.session(sender),
                    at: now,
                    into: &actions)
                node.reconcile(at: now, into: &actions)
                try checkActions(actions)
            case 3:
                let bytes = input.readLengthPrefixed()
                let source = TestNodes.address(100 + opcode)
                sendBudget[source, default: 0] += bytes.count
                try checkActions(node.receive(bytes, from: source, at: now))
            case 4: try advanceTime(by: .milliseconds(Int(input.readByte()) * 10))
            case 5: try checkActions(node.setDraining(opcode & 8 == 0, at: now))
            case 6:
                try checkActions(node.update(health: opcode & 8 == 0 ? .healthy : .starting, release: opcode, at: now))
            default: try checkActions(node.addressProbeAnswered(floating.ip, by: "02:00:00:00:00:99", at: now))
            }
        }

        /// Advances the clock, firing each deadline on the way.
        private mutating func advanceTime(by duration: Duration) throws(Violation) {
            let end = now.advanced(by: duration)
            var stalledDeadlines = 0
            while node.nextDeadline <= end {
                stalledDeadlines = node.nextDeadline > now ? 0 : stalledDeadlines + 1
                try require(stalledDeadlines < 100, "a hundred deadlines, and no time passes")
                now = max(now, node.nextDeadline)
                try checkActions(node.deadlineReached(at: now))
            }
            now = end
        }

        /// Checks that the output is bounded and stays within `sendBudget`.
        private mutating func checkActions(_ actions: [Action]) throws(Violation) {
            try require(actions.count <= 200, "\(actions.count) actions at once")
            for case .send(let bytes, let destination) in actions {
                try require(bytes.count <= 1200, "a datagram of \(bytes.count) bytes")
                guard case .address(let address) = destination, let budget = sendBudget[address] else { continue }
                sendBudget[address] = budget - bytes.count
                try require(budget >= bytes.count, "more bytes to \(address) than from there")
            }
            try require(node.snapshot.ignored.sorted.count <= 100, "reasons without end")
        }
    }
}
