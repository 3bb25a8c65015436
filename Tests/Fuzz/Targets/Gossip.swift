import Wire

@testable import Membership

extension FuzzTarget {
    private static func info(_ name: String) -> MemberInfo {
        var info = MemberInfo(name: name, httpPort: 80, isServing: true, release: 0x0102_0304_0506_0708)
        info.priority = 200
        return info
    }

    private static func record(_ node: UInt64, _ state: Member.State) -> MemberRecord {
        var record = MemberRecord(session: TestNodes.session(node), counter: 3, state: state, info: info("node\(node)"))
        if node != 1 { record.address = TestNodes.address(node) }
        if node == 4 { record.address = SocketAddress(ip: .v6(0xFE80 << 48, 4), port: 7373) }
        if state == .suspect { record.suspectedBy = [TestNodes.session(2).node, TestNodes.session(9).node] }
        record.info.unknownFields = node == 3 ? [1, 2, 3] : []
        return record
    }

    private static let gossipSeeds: [[UInt8]] = {
        let target = TestNodes.session(0).node
        let bodies: [Message.Body] = [
            .ping(sequence: 7, target: target), .ack(sequence: 7), .nack(sequence: 7), .gossip,
            .pingRequest(sequence: 8, target: TestNodes.session(2).node, timeoutMilliseconds: 80),
            .sync(wantsReply: true),
            .sync(wantsReply: false), .hello, .mtuProbe(sequence: 9),
        ]
        return bodies.enumerated().map { index, body in
            var packet = PacketBuilder(body, version: 1, maxSize: 1100)
            let states = Member.State.allCases
            for node in 1...3 as ClosedRange<UInt64> {
                _ = packet.add(record(node, states[(index + Int(node)) % states.count]).encoded)
            }
            if index == 3 { _ = packet.add(record(0, .suspect).encoded) }
            return packet.bytes
        }
    }()

    /// A SWIM message must respect its size limits and survive a round trip.
    static let gossip = FuzzTarget("gossip", maxLength: 1134) {
        gossipSeeds
    } check: { bytes throws(Violation) in
        guard case .message(let message) = Message.decode(bytes, versions: 1...1) else { return }
        try require(message.records.count <= 64, "\(message.records.count) records in one datagram")
        for record in message.records {
            try require(record.suspectedBy.count <= MemberRecord.maxSuspecters, "\(record.suspectedBy.count) accusers")
            try require(record.info.name.utf8.count <= 255, "a name of \(record.info.name.utf8.count) bytes")
            let encoded = record.encoded
            try require(encoded.count <= 256, "a record of \(encoded.count) bytes")
            var reader = ByteReader(encoded)
            let decoded = try require(try? MemberRecord(from: &reader), "a record cannot be read again")
            try require(reader.readableBytes == 0, "bytes are left of a record")
            try require(decoded.encoded == encoded, "a record changes on the way")
            let isWithinLimits =
                record.suspectedBy.count <= 4 && record.info.name.utf8.count <= 63
                && record.info.unknownFields.count <= 32
            // Only fields that the encoder truncates may differ.
            if isWithinLimits { try require(decoded == record, "a record changes on the way, beyond what is cut") }
        }
        var packet = PacketBuilder(message.body, version: 1, maxSize: 1 << 16)
        for record in message.records { try require(packet.add(record.encoded), "a record does not fit again") }
        guard case .message(let decoded) = Message.decode(packet.bytes, versions: 1...1) else {
            throw Violation(description: "a message cannot be read again")
        }
        try require(decoded.body == message.body, "a message changes on the way")
        try require(decoded.records.count == message.records.count, "records get lost on the way")
    }

    /// The SWIM state machine against arbitrary messages from authenticated peers. Each opcode selects the peer and the
    /// event.
    static let membership = FuzzTarget("membership", maxLength: 3000) {
        let messageSteps = gossipSeeds.map { [UInt8(1)] + InputReader.lengthPrefixed($0) }
        let wait: [UInt8] = [0x80, 50]
        let runs: [[[UInt8]]] = [
            [messageSteps[7], messageSteps[5], wait, messageSteps[0]],
            [messageSteps[5], wait, wait, messageSteps[3], messageSteps[4], wait],
            [messageSteps[6], messageSteps[1], messageSteps[2], wait, [0x40], wait, messageSteps[3]],
            [[0xC0], messageSteps[7], wait, [0xC0], wait],
        ]
        return runs.map { Array($0.joined()) }
    } check: { bytes throws(Violation) in
        var input = InputReader(bytes)
        var run = MembershipRun()
        for _ in 0..<40 where !input.isEmpty { try run.step(&input) }
    }

    /// A SWIM instance and its virtual clock, driven by the fuzz input.
    private struct MembershipRun {
        static let maxMembers = 6
        var now = TestNodes.start
        var swim: SWIM

        init() {
            var configuration = SWIM.Configuration.lan
            configuration.maxMembers = Self.maxMembers
            swim = SWIM(
                session: TestNodes.session(0), info: info("here"), configuration: configuration,
                known: [KnownPeer(id: TestNodes.session(5).node, lastAddress: TestNodes.address(5), name: "old")],
                seeds: [TestNodes.address(6)], random: SeededGenerator(seed: 1), at: now)
        }

        mutating func step(_ input: inout InputReader) throws(Violation) {
            let opcode = input.readByte()
            let peer = UInt64(opcode & 7)
            let source = opcode & 8 == 0 ? TestNodes.address(peer) : TestNodes.address(peer + 50)
            switch opcode & 0xC0 {
            case 0x00:
                try checkActions(
                    swim.receive(input.readLengthPrefixed(), from: source, sender: TestNodes.session(peer), at: now))
            case 0x40: try checkActions(swim.handleVerifiedPeer(TestNodes.session(peer), from: source, at: now))
            case 0x80: try advanceTime(by: .milliseconds(Int(input.readByte()) * 10))
            default:
                if opcode & 0x20 != 0 { return try checkActions(swim.leave(at: now)) }
                try checkActions(swim.update(info("renamed\(opcode)"), at: now))
            }
        }

        /// Advances the clock, firing each deadline on the way.
        private mutating func advanceTime(by duration: Duration) throws(Violation) {
            let end = now.advanced(by: duration)
            var stalledDeadlines = 0
            while swim.nextDeadline <= end {
                stalledDeadlines = swim.nextDeadline > now ? 0 : stalledDeadlines + 1
                try require(stalledDeadlines < 100, "a hundred deadlines, and no time passes")
                now = max(now, swim.nextDeadline)
                try checkActions(swim.deadlineReached(at: now))
            }
            now = end
        }

        /// Checks that the output is decodable and bounded, and that the member list is consistent.
        private func checkActions(_ actions: [SWIM.Action]) throws(Violation) {
            var sent = 0
            for action in actions {
                switch action {
                case .send(let payload, _), .broadcast(let payload):
                    sent += 1
                    try require(payload.count <= 1134, "a payload of \(payload.count) bytes")
                    guard case .message = Message.decode(payload, versions: 1...1) else {
                        throw Violation(description: "a payload that nobody can read")
                    }
                case .store(let peers): try require(peers.count <= Self.maxMembers, "\(peers.count) peers are stored")
                case .changed, .ignored: break
                }
            }
            try require(sent <= 48, "\(sent) datagrams at once")
            let members = swim.members
            try require(members.count <= Self.maxMembers, "\(members.count) members")
            try require(Set(members.map(\.id)).count == members.count, "a member is there twice")
            try require(members.contains { $0.session == swim.session }, "we are no member of our own cluster")
        }
    }
}
