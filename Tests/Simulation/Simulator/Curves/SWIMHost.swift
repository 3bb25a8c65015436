import Membership
import Wire

/// A host that runs only the membership protocol, and counts the traffic that it would cause on a real network.
///
/// As with sealed (encrypted) datagrams, an unknown peer's first datagram is dropped and answered with a challenge, and
/// the peer is accepted once it responds. The encryption is skipped to make a thousand nodes feasible; only its size
/// overhead is counted.
struct SWIMHost: SimulatedHost {
    /// What all hosts of a network share.
    struct Setup: Sendable {
        var configuration: SWIM.Configuration
        /// Whether unknown peers are accepted without a challenge, for preformed clusters.
        var skipsChallenge = false
    }

    private enum MessageType {
        static let payload: UInt8 = 0
        static let challenge: UInt8 = 1
        static let response: UInt8 = 2
    }

    let session: Session
    private(set) var swim: SWIM
    private let setup: Setup
    private var verifiedPeers: Set<Session> = []
    /// The last reported state of each peer.
    private(set) var states: [NodeID: Member.State] = [:]
    /// The number of peers that it considers alive.
    private(set) var aliveCount = 0
    /// The peers' state changes while `isRecording`, in order.
    private(set) var changes: [Change] = []
    private(set) var traffic = Traffic()
    var isRecording = false

    struct Change: Sendable {
        let at: Instant
        let node: NodeID
        let state: Member.State
    }

    init(_ boot: HostBoot, _ setup: Setup) {
        var random = boot.random
        session = Session(node: Self.node(boot.id), bootCounter: UInt64(boot.bootCount), salt: random.next())
        self.setup = setup
        swim = SWIM(
            session: session, info: MemberInfo(name: boot.id.description, httpPort: 80, isServing: true),
            configuration: setup.configuration, known: [], seeds: [], random: random, at: boot.now)
    }

    /// The ID of the node on this host.
    static func node(_ id: HostID) -> NodeID { NodeID(high: UInt64(id.index), low: 7) }

    // MARK: - Events

    mutating func start(at now: Instant) -> [HostAction] { [] }
    mutating func stop(at now: Instant) -> [HostAction] { [] }
    mutating func deadlineReached(at now: Instant) -> [HostAction] { execute(swim.deadlineReached(at: now), at: now) }

    mutating func receive(_ bytes: [UInt8], from source: SocketAddress, at now: Instant) -> [HostAction] {
        guard let (messageType, sender, payload) = open(bytes) else { return [] }
        switch messageType {
        case MessageType.challenge: return [send(MessageType.response, [], to: source)]
        case MessageType.response:
            verifiedPeers.insert(sender)
            return execute(swim.handleVerifiedPeer(sender, from: source, at: now), at: now)
        default:
            guard setup.skipsChallenge || verifiedPeers.contains(sender) else {
                return [send(MessageType.challenge, [], to: source)]
            }
            return execute(swim.receive(payload, from: source, sender: sender, at: now), at: now)
        }
    }

    /// Marks `peer` as verified, and returns the payloads for it. The caller delivers them, bypassing the network.
    mutating func introduce(_ peer: Session, at address: SocketAddress, now: Instant) -> [[UInt8]] {
        executeAndGetPayloads(swim.handleVerifiedPeer(peer, from: address, at: now), at: now)
    }

    /// Receives payloads directly, and returns the replies.
    mutating func receivePayloads(
        _ payloads: [[UInt8]], from source: SocketAddress, sender: Session, at now: Instant
    ) -> [[UInt8]] {
        payloads.flatMap { payload in
            self.executeAndGetPayloads(swim.receive(payload, from: source, sender: sender, at: now), at: now)
        }
    }

    private mutating func executeAndGetPayloads(_ actions: [SWIM.Action], at now: Instant) -> [[UInt8]] {
        _ = execute(actions, at: now)
        return actions.compactMap { action in
            if case .send(let payload, _) = action { payload } else { nil }
        }
    }

    // MARK: - Observable state

    var nextDeadline: Instant? { swim.nextDeadline }
    var isHealthy: Bool { true }
    var clusterView: [String] { [] }
    var fingerprint: String { "" }

    // MARK: - Actions

    private mutating func execute(_ actions: [SWIM.Action], at now: Instant) -> [HostAction] {
        actions.compactMap { action in
            switch action {
            case .send(let payload, let address): return send(MessageType.payload, payload, to: address)
            case .broadcast(let payload):
                traffic.record(payloadSize: payload.count)
                return .broadcast(seal(MessageType.payload, payload))
            case .changed(let member, _):
                recordChange(member, at: now)
                return nil
            case .store, .ignored: return nil
            }
        }
    }

    private mutating func recordChange(_ member: Member, at now: Instant) {
        guard member.id != session.node else { return }
        let before = states.updateValue(member.state, forKey: member.id)
        aliveCount += (member.state == .alive ? 1 : 0) - (before == .alive ? 1 : 0)
        if isRecording, before != member.state {
            changes.append(Change(at: now, node: member.id, state: member.state))
        }
    }

    mutating func clearChanges() { changes = [] }
    mutating func resetTraffic() { traffic = Traffic() }

    // MARK: - Datagrams

    private mutating func send(_ messageType: UInt8, _ payload: [UInt8], to address: SocketAddress) -> HostAction {
        traffic.record(payloadSize: payload.count)
        return .send(seal(messageType, payload), to: address)
    }

    /// Prepends the message type and the sender's session, without encrypting.
    private func seal(_ messageType: UInt8, _ payload: [UInt8]) -> [UInt8] {
        var writer = ByteWriter()
        writer.writeInteger(messageType)
        writer.writeInteger(session.node.high)
        writer.writeInteger(session.bootCounter)
        writer.writeInteger(session.salt)
        return writer.bytes + payload
    }

    /// The inverse of `seal`; nil if the datagram is too short.
    private func open(_ bytes: [UInt8]) -> (messageType: UInt8, sender: Session, payload: [UInt8])? {
        guard bytes.count >= 25 else { return nil }
        func number(_ from: Int) -> UInt64 { bytes[from..<from + 8].reduce(0) { $0 << 8 | UInt64($1) } }
        let sender = Session(node: NodeID(high: number(1), low: 7), bootCounter: number(9), salt: number(17))
        return (bytes[0], sender, Array(bytes[25...]))
    }
}

/// The packets and bytes that a host would have sent on a real network.
struct Traffic: Sendable {
    private(set) var packets = 0
    private(set) var bytes = 0

    /// A sealed datagram's header, authentication tag and length field.
    private static let sealOverhead = 48 + 16 + 2
    private static let minDatagramSize = 128
    private static let udpAndIPHeaderSize = 8 + 20

    mutating func record(payloadSize: Int) {
        packets += 1
        bytes += max(Self.minDatagramSize, payloadSize + 1 + Self.sealOverhead) + Self.udpAndIPHeaderSize
    }
}
