/// The sessions that have answered a challenge, with their verified addresses and replay windows.
///
/// Nodes, sessions and addresses are all bounded, with LRU eviction. An evicted session is simply challenged again when
/// it next sends.
struct VerifiedPeers: Sendable {
    /// The maximum number of tracked nodes.
    static let maxNodes = 1024
    /// A node has more than one session only while two machines use the same node ID.
    static let maxSessionsPerNode = 4
    /// A node may have several interfaces, each with IPv4 and IPv6.
    static let maxAddressesPerSession = 8
    /// How long a newer session must be silent before an older one is accepted again, as after restoring an SD card
    /// from a backup. Longer than a cookie's lifetime, so recorded responses of the older session are useless.
    static let retirementTimeout: Duration = .seconds(60)

    /// How far the sender of an authentic datagram can be trusted.
    enum SenderStatus: Hashable, Sendable {
        /// The session is verified at this address and the sequence number is fresh.
        case verified
        /// The session is unknown, or not verified at this address.
        case unverified
        /// The session is known, and the sequence number was already accepted or is behind the replay window.
        case replayed, tooOld
        /// A newer session of the same node is known.
        case retired
    }

    private struct Peer: Sendable {
        let session: Session
        var window: ReplayWindow
        var addresses: [SocketAddress]
        var lastReceivedAt: Instant
    }

    private let localNode: NodeID
    private var nodes: LRUCache<NodeID, [Peer]>

    /// Creates an empty table. Other sessions with the ID `localNode` are clones, and never retire each other.
    init(localNode: NodeID, maxNodes: Int = Self.maxNodes) {
        self.localNode = localNode
        nodes = LRUCache(capacity: maxNodes)
    }

    /// Classifies the sender of an authentic datagram, without changing any state.
    func status(of session: Session, at address: SocketAddress, sequence: UInt64, now: Instant) -> SenderStatus {
        let peers = nodes.peek(session.node) ?? []
        if session.node != localNode, peers.contains(where: { Self.supersedes($0, session, now) }) { return .retired }
        guard let peer = peers.first(where: { $0.session == session }) else { return .unverified }
        switch peer.window.verdict(on: sequence) {
        case .replayed: return .replayed
        case .tooOld: return .tooOld
        case .fresh: return peer.addresses.contains(address) ? .verified : .unverified
        }
    }

    /// Records a fresh datagram from a session that is verified at this address.
    mutating func accept(_ session: Session, at address: SocketAddress, sequence: UInt64, now: Instant) {
        _ = nodes.withValue(session.node) { peers in
            Self.recordDatagram(session, at: address, sequence: sequence, now: now, among: &peers)
        }
    }

    /// Marks a session as verified at this address after a valid response with this sequence number.
    ///
    /// A new session's replay window starts at that number. Sessions of the node with another boot counter are removed.
    mutating func markVerified(_ session: Session, at address: SocketAddress, sequence: UInt64, now: Instant) {
        let isClone = session.node == localNode
        let updated: Void? = nodes.withValue(session.node) { peers in
            if !isClone { peers.removeAll { $0.session.bootCounter != session.bootCounter } }
            if Self.recordDatagram(session, at: address, sequence: sequence, now: now, among: &peers) { return }
            if peers.count >= Self.maxSessionsPerNode { peers.removeFirst() }
            peers.append(Self.makePeer(session, at: address, sequence: sequence, now: now))
        }
        if updated == nil {
            nodes.insert([Self.makePeer(session, at: address, sequence: sequence, now: now)], for: session.node)
        }
    }

    /// Whether this session has answered a challenge from this address.
    func isVerified(_ session: Session, at address: SocketAddress) -> Bool {
        nodes.peek(session.node)?.contains { $0.session == session && $0.addresses.contains(address) } ?? false
    }

    /// Whether a datagram of this session was accepted within the last ten seconds, from any address.
    func isActive(_ session: Session, now: Instant) -> Bool {
        let peer = nodes.peek(session.node)?.first { $0.session == session }
        return peer.map { $0.lastReceivedAt.duration(to: now) < .seconds(10) } ?? false
    }

    private static func makePeer(_ session: Session, at address: SocketAddress, sequence: UInt64, now: Instant) -> Peer
    {
        Peer(session: session, window: ReplayWindow(startingAt: sequence), addresses: [address], lastReceivedAt: now)
    }

    /// Whether `peer` is a newer, recently active session that makes `session` obsolete.
    private static func supersedes(_ peer: Peer, _ session: Session, _ now: Instant) -> Bool {
        peer.session.bootCounter > session.bootCounter && peer.lastReceivedAt.duration(to: now) < retirementTimeout
    }

    /// Updates the session's replay window and addresses, keeping both lists in LRU order. Returns false if the session
    /// is not in `peers`.
    @discardableResult
    private static func recordDatagram(
        _ session: Session, at address: SocketAddress, sequence: UInt64, now: Instant, among peers: inout [Peer]
    ) -> Bool {
        guard let index = peers.firstIndex(where: { $0.session == session }) else { return false }
        moveToEnd(&peers, index)
        let last = peers.count - 1
        guard peers[last].window.accept(sequence) else { return true }
        peers[last].lastReceivedAt = now
        if let addressIndex = peers[last].addresses.firstIndex(of: address) {
            moveToEnd(&peers[last].addresses, addressIndex)
        } else {
            if peers[last].addresses.count >= maxAddressesPerSession { peers[last].addresses.removeFirst() }
            peers[last].addresses.append(address)
        }
        return true
    }

    private static func moveToEnd<Element>(_ elements: inout [Element], _ index: Int) {
        guard index < elements.count - 1 else { return }
        elements.append(elements.remove(at: index))
    }
}
