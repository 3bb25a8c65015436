internal import LinuxPlatform
internal import NodeCore
internal import Wire

/// This node's lifelines: those that it holds to Active nodes, and the listener at which others hold theirs to it.
struct Lifelines {
    /// What happened to a lifeline of this node.
    struct Change: Hashable {
        var node: NodeID
        var kind: LifelineClient.Event
    }

    private struct Connection {
        let node: NodeID
        let token: UInt64
        let client: LifelineClient
    }

    /// Below the node thread's own: nothing may delay an advertisement.
    private static let realTimePriority: Int32 = 19

    private var listener: LifelineListener?
    private var outbound: [Connection] = []
    private var nextToken = WakeSource.lifelineTokens.lowerBound
    /// The floating addresses, which are at neither end of what is called from now on: they move.
    var floating: Set<IPAddress>
    /// Why no one can hold a lifeline to this node, if no one can.
    let problem: String?

    /// Listens at the TCP port with the number of the gossip port.
    init(port: UInt16, floating: Set<IPAddress>) {
        self.floating = floating
        do throws(SystemError) {
            listener = try LifelineListener(port: port, priority: Self.realTimePriority)
            problem = nil
        } catch {
            problem = "\(error)"
        }
    }

    /// Holds a lifeline to each of these nodes from now on, and to no other. Those that are held stay; new ones are
    /// tried at `now`, which `nextDeadline` then is.
    mutating func setPeers(_ peers: [LifelinePeer], at now: Instant) {
        outbound = peers.filter { !floating.contains($0.address.ip) }.map { peer in
            if let connection = outbound.first(where: { $0.node == peer.node && $0.client.address == peer.address }) {
                return connection
            }
            defer { nextToken += 1 }
            let client = LifelineClient(to: peer.address, token: .init(nextToken), avoiding: floating, at: now)
            return Connection(node: peer.node, token: nextToken, client: client)
        }
    }

    /// Deals with what the poller saw.
    func handle(_ event: Poller.Event, poller: Poller, at now: Instant) -> [Change] {
        guard let connection = outbound.first(where: { $0.token == event.token.rawValue }) else { return [] }
        return connection.client.handleEvent(with: poller, at: now).map { Change(node: connection.node, kind: $0) }
    }

    /// When `advance` is to be called.
    var nextDeadline: Instant? { outbound.compactMap(\.client.nextDeadline).min() }

    /// Tries what is due, and gives up what did not come about.
    func advance(poller: Poller, at now: Instant) -> [Change] {
        outbound.flatMap { connection in
            connection.client.deadlineReached(with: poller, at: now).map { Change(node: connection.node, kind: $0) }
        }
    }

    /// Asks the machine of this node for a sign of life; false if there is no lifeline to it.
    func sendLivenessProbe(_ node: NodeID, at now: Instant) -> Bool {
        outbound.first { $0.node == node }?.client.sendProbe(at: now) ?? false
    }

    /// The nodes whose machines have given the sign that was asked for, once each.
    func takeLivenessAcks() -> [NodeID] { outbound.filter { $0.client.takeProbeAck() }.map(\.node) }

    /// Says that the node thread goes about its work.
    func recordHeartbeat() { listener?.recordHeartbeat(at: MonotonicClock.now()) }

    /// Says at which addresses members are known.
    func update(members: Set<IPAddress>) { listener?.update(members: members) }

    /// Lets go of all lifelines, and of the port.
    mutating func close() {
        listener?.close()
        listener = nil
        outbound = []
    }

    /// How it stands with them.
    var stats: LifelineStats {
        let report = listener?.statistics
        return LifelineStats(
            isListening: listener != nil, inboundCounts: report?.connectionCounts ?? [:],
            rejectedCount: report?.rejectedCount ?? 0,
            outbound: outbound.map { .init(node: $0.node, address: $0.client.address, state: $0.client.status) })
    }
}

/// What others show of this node's lifelines.
struct LifelineStats: Hashable, Sendable {
    /// A lifeline that this node holds, or wants to.
    struct Connection: Hashable, Sendable {
        var node: NodeID
        var address: SocketAddress
        var state: LifelineClient.Status
    }

    /// Whether others can hold lifelines to this node.
    var isListening = false
    /// How many others hold, by their addresses.
    var inboundCounts: [IPAddress: Int] = [:]
    /// How many connections were turned away.
    var rejectedCount: UInt64 = 0
    /// Those of this node, by the node at the other end.
    var outbound: [Connection] = []
}
