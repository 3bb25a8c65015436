@testable import Wire

/// Deterministic keys, sessions, addresses and encrypted links for numbered nodes.
enum TestNodes {
    static let key = key(1)
    static let start = Instant(nanoseconds: 1_000_000_000_000)

    static func key(_ number: UInt64) -> ClusterKey {
        var random = SeededGenerator(seed: number)
        return ClusterKey(using: &random)
    }

    static func session(_ node: UInt64) -> Session {
        Session(node: NodeID(high: node, low: node), bootCounter: node + 1, salt: node)
    }

    static func address(_ node: UInt64) -> SocketAddress {
        SocketAddress(ip: .v4(0x0A4D_000A + UInt32(node)), port: 7373)
    }

    static func link(_ node: UInt64) -> SealedLink {
        SealedLink(
            session: session(node), sealingKeys: SealingKeys(key), secret: [UInt8](repeating: UInt8(node), count: 32))
    }

    /// The datagrams of a handshake between two nodes: a message, a challenge, a response with a challenge, and a
    /// response. Messages of several sizes follow.
    static let handshakeDatagrams: [[UInt8]] = {
        var (alice, bob) = (link(1), link(2))
        var datagrams: [[UInt8]] = []
        var datagram = try? alice.seal([0x16, 1, 0, 0])
        for round in 0..<4 {
            guard let sent = datagram else { break }
            datagrams.append(sent)
            let received =
                round % 2 == 0
                ? bob.receive(sent, from: address(1), at: start) : alice.receive(sent, from: address(2), at: start)
            datagram = received.replyDatagram
        }
        for count in [1, 300, SealedLink.maxPayloadSize] {
            if let sent = try? alice.seal([UInt8](repeating: 0x10, count: count)) { datagrams.append(sent) }
        }
        return datagrams
    }()

    /// Encrypts `plaintext` with the cluster key, for any session and sequence number.
    static func sealed(_ plaintext: [UInt8], by session: Session, sequence: UInt64) -> [UInt8] {
        let header = DatagramHeader(hint: key.hint, session: session, sequence: sequence).bytes
        return header + (SessionKey(key, session).seal(plaintext, header: header, sequence: sequence) ?? [])
    }
}

extension SealedLink.ReceiveResult {
    /// The datagram to send in reply, if any.
    var replyDatagram: [UInt8]? {
        switch self {
        case .reply(let reply): reply
        case .verified(_, let reply), .duplicateIdentity(_, let reply): reply
        case .message, .dropped: nil
        }
    }
}

extension FuzzTarget {
    /// One datagram to a node without verified peers. The input is tried as it is, behind a valid cleartext header, and
    /// as the plaintext of a correctly encrypted datagram.
    static let datagram = FuzzTarget("datagram", maxLength: 1300) {
        TestNodes.handshakeDatagrams + [PaddedPayload.wrap([0x10, 1, 2, 3])]
            + TestNodes.handshakeDatagrams.prefix(4).compactMap { datagram in
                var cipher = DatagramCipher(
                    session: TestNodes.session(7), sealingKeys: SealingKeys(TestNodes.key), firstSequence: 0)
                guard case .opened(let opened) = cipher.open(datagram) else { return nil }
                return PaddedPayload.wrap(opened.payload)
            }
    } check: { bytes throws(Violation) in
        try checkFromUnknownSender(bytes)
        if DatagramHeader.formatError(in: bytes) == nil {
            let header = try require(try? DatagramHeader(decoding: bytes), "no header, and nothing wrong with it")
            try require(bytes.starts(with: header.bytes), "a header has another encoding than what it was read from")
        }
        if bytes.count >= DatagramHeader.byteCount {
            let cleartextHeader = DatagramHeader(hint: TestNodes.key.hint, session: TestNodes.session(3), sequence: 1)
                .bytes
            try checkFromUnknownSender(cleartextHeader + bytes[DatagramHeader.byteCount...])
        }
        let maxPlaintextSize = DatagramHeader.maxDatagramSize - DatagramHeader.byteCount - SessionKey.tagByteCount
        try checkFromUnknownSender(
            TestNodes.sealed(Array(bytes.prefix(maxPlaintextSize)), by: TestNodes.session(3), sequence: 5))
        if let payload = try? PaddedPayload.unwrap(bytes) {
            try require(payload.count + 2 <= bytes.count, "a payload longer than its datagram")
            try require(
                (try? PaddedPayload.unwrap(PaddedPayload.wrap(payload))) == payload, "a payload changes on the way")
        }
        if let message = try? HandshakeMessage(decoding: bytes) {
            try require(message.encoded == bytes, "a message of the link has another encoding than it was read from")
        }
    }

    /// Checks that no payload from an unverified sender is accepted, and that no reply is longer than its request.
    private static func checkFromUnknownSender(_ bytes: [UInt8]) throws(Violation) {
        var link = TestNodes.link(2)
        let received = link.receive(bytes, from: TestNodes.address(1), at: TestNodes.start)
        try require(
            received.replyDatagram.map { $0.count <= bytes.count } ?? true, "an answer longer than the question")
        try require(link.drops.total <= 1, "one datagram is counted \(link.drops.total) times")
        switch received {
        case .message, .duplicateIdentity: throw Violation(description: "a stranger is listened to: \(received)")
        case .dropped(let reason): try require(link.drops[reason] == 1, "dropped, and not counted as \(reason)")
        case .reply, .verified: break
        }
    }

    /// Two nodes on a hostile network. Each step sends, delivers, replays, delays, truncates or corrupts a datagram, or
    /// spoofs its source.
    static let conversation = FuzzTarget("conversation", maxLength: 600) {
        let handshake: [UInt8] = [0, 0, 1, 0, 1, 1, 1, 2, 1, 3]
        let continuations: [[UInt8]] = [
            [], [0, 1, 0, 2, 1, 4, 1, 4, 2, 4, 9], [3, 100, 0, 0, 1, 4, 3, 255, 1, 4, 2, 0, 3],
            [4, 4, 60, 1, 5, 4, 1, 4, 2, 0, 5],
        ]
        return continuations.map { handshake + $0 }
    } check: { bytes throws(Violation) in
        var input = InputReader(bytes)
        var run = ConversationRun()
        for _ in 0..<200 where !input.isEmpty { try run.step(&input) }
    }

    /// Two nodes' links and their virtual clock, driven by the fuzz input.
    private struct ConversationRun {
        var links = [TestNodes.link(0), TestNodes.link(1)]
        var now = TestNodes.start
        /// Every datagram sent so far, with its sender's index.
        var sentDatagrams: [(from: Int, bytes: [UInt8])] = []
        /// The bytes sent to each spoofed address, minus those received from it. Must never be positive.
        var amplificationBytes: [SocketAddress: Int] = [:]
        /// The payloads that each node has accepted, to detect a successful replay.
        var receivedPayloads: [Set<[UInt8]>] = [[], []]
        var messageCount: UInt32 = 0

        mutating func step(_ input: inout InputReader) throws(Violation) {
            switch input.readNumber(below: 5) {
            case 0:
                messageCount += 1
                var payload = ByteWriter()
                payload.writeInteger(0x1000_0000 | messageCount)
                payload.writeBytes([UInt8](repeating: 7, count: Int(input.readByte()) * 4))
                let from = Int(messageCount) % 2
                sentDatagrams.append(
                    (from, try require(try? links[from].seal(payload.bytes), "a message could not be sealed")))
            case 1:
                guard let sent = pickSentDatagram(&input) else { return }
                try deliver(sent.bytes, from: TestNodes.address(UInt64(sent.from)), to: 1 - sent.from)
            case 2:
                guard let sent = pickSentDatagram(&input) else { return }
                let spoofedSource = TestNodes.address(100 + UInt64(input.readByte() & 3))
                try deliver(sent.bytes, from: spoofedSource, to: input.readNumber(below: 2))
            case 3: now = now.advanced(by: .milliseconds(100 * Int(input.readByte())))
            default:
                guard var sent = pickSentDatagram(&input), !sent.bytes.isEmpty else { return }
                let offset = (Int(input.readByte()) << 2) % sent.bytes.count
                if input.readByte() & 1 == 0 {
                    sent.bytes.removeSubrange(offset...)
                } else {
                    sent.bytes[offset] ^= 0x41
                }
                sentDatagrams.append(sent)
            }
        }

        private mutating func pickSentDatagram(_ input: inout InputReader) -> (from: Int, bytes: [UInt8])? {
            sentDatagrams.isEmpty ? nil : sentDatagrams[input.readNumber(below: sentDatagrams.count)]
        }

        private mutating func deliver(_ bytes: [UInt8], from source: SocketAddress, to receiver: Int) throws(Violation)
        {
            let other = TestNodes.session(UInt64(1 - receiver))
            let wasVerified = links[receiver].isVerified(other, at: source)
            let received = links[receiver].receive(bytes, from: source, at: now)
            if case .message(let sender, let payload) = received {
                try require(wasVerified && sender == other, "an unproven sender is listened to")
                try require(receivedPayloads[receiver].insert(payload).inserted, "the same message twice")
            }
            guard let reply = received.replyDatagram else { return }
            let isFromPeer = source == TestNodes.address(UInt64(1 - receiver))
            try require(reply.count <= bytes.count, "an answer longer than the question")
            if isFromPeer { return sentDatagrams.append((receiver, reply)) }
            amplificationBytes[source, default: 0] += reply.count - bytes.count
            try require(amplificationBytes[source, default: 0] <= 0, "more bytes to \(source) than from there")
        }
    }
}
