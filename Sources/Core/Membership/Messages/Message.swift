import Wire

/// A membership message: a body with a few fields, and piggybacked member records.
struct Message: Equatable, Sendable {
    enum Body: Equatable, Sendable {
        /// Probes `target`. With sequence 0 the sender awaits no ack and only delivers the records.
        case ping(sequence: UInt32, target: NodeID)
        /// Acknowledges a ping or an MTU probe, or forwards the target's ack for a ping request.
        case ack(sequence: UInt32)
        /// SWIM's ping-req: asks the receiver to ping `target`, and to send a nack if no ack arrives within the
        /// timeout.
        case pingRequest(sequence: UInt32, target: NodeID, timeoutMilliseconds: UInt16)
        /// Lifeguard's nack: the helper is reachable, but the target of the ping request has not responded.
        case nack(sequence: UInt32)
        /// Carries only member records.
        case gossip
        /// One chunk of the sender's full state. The last chunk may request the receiver's state in return.
        case sync(wantsReply: Bool)
        /// A ping padded to the maximum payload size, to detect a path MTU that is too small.
        case mtuProbe(sequence: UInt32)
        /// Announces the sender for discovery. Broadcast, and sent to seeds and to peers that may have come back.
        case hello
    }

    var body: Body
    var records: [MemberRecord]
}

extension Message.Body {
    var kind: UInt8 {
        switch self {
        case .ping: 0x10
        case .ack: 0x11
        case .pingRequest: 0x12
        case .nack: 0x13
        case .gossip: 0x14
        case .sync: 0x15
        case .hello: 0x16
        case .mtuProbe: 0x17
        }
    }

    var isSync: Bool { if case .sync = self { true } else { false } }
}
