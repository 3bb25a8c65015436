internal import LinuxPlatform
internal import NodeCore
internal import Wire

/// This node's lifelines: its outbound connections to the nodes that it watches, and the listener for inbound ones. A lifeline is an
/// idle TCP connection whose end shows at once that the peer's daemon may have died.
final class Lifelines {
    /// An event on an outbound lifeline.
    struct Change: Hashable {
        var node: NodeID
        var kind: LifelineClient.Event
    }

    private struct Connection {
        let node: NodeID
        let token: UInt64
        let client: LifelineClient
    }

    /// Below the node thread's priority, so that nothing delays an advertisement.
    private static let realTimePriority: Int32 = 19

    private var listener: LifelineListener?
    private var outbound: [Connection] = []
    private var nextToken = WakeSource.lifelineTokens.lowerBound
    /// The floating addresses. New lifelines use none of them at either end, because they move.
    var floating: Set<IPAddress>
    /// Why the listener couldn't be opened.
    let problem: String?

    /// Listens on the TCP port with the same number as the gossip port.
    init(port: UInt16, floating: Set<IPAddress>) {
        self.floating = floating
        do throws(SystemError) {
            listener = try LifelineListener(port: port, priority: Self.realTimePriority)
            problem = nil
        } catch {
            problem = "\(error)"
        }
    }

    /// Sets the nodes to keep a lifeline to. Existing lifelines stay; new ones are due to connect at `now`.
    func setPeers(_ peers: [LifelinePeer], at now: Instant) {
        outbound = peers.filter { !floating.contains($0.address.ip) }.map { peer in
            if let connection = outbound.first(where: { $0.node == peer.node && $0.client.address == peer.address }) {
                return connection
            }
            defer { nextToken += 1 }
            let client = LifelineClient(to: peer.address, token: .init(nextToken), avoiding: floating, at: now)
            return Connection(node: peer.node, token: nextToken, client: client)
        }
    }

    /// Handles a poller event on an outbound lifeline.
    func handle(_ event: Poller.Event, poller: Poller, at now: Instant) -> [Change] {
        guard let connection = outbound.first(where: { $0.token == event.token.rawValue }) else { return [] }
        return connection.client.handleEvent(with: poller, at: now).map { Change(node: connection.node, kind: $0) }
    }

    /// When `advance` is to be called.
    var nextDeadline: Instant? { outbound.compactMap(\.client.nextDeadline).min() }

    /// Starts the connection attempts that are due, and abandons those that have timed out.
    func advance(poller: Poller, at now: Instant) -> [Change] {
        outbound.flatMap { connection in
            connection.client.deadlineReached(with: poller, at: now).map { Change(node: connection.node, kind: $0) }
        }
    }

    /// Sends a byte for the node's kernel to acknowledge. Returns false if there is no lifeline to that node.
    func sendLivenessProbe(_ node: NodeID, at now: Instant) -> Bool {
        outbound.first { $0.node == node }?.client.sendProbe(at: now) ?? false
    }

    /// Returns the nodes that have acknowledged a liveness probe, once each.
    func takeLivenessAcks() -> [NodeID] { outbound.filter { $0.client.takeProbeAck() }.map(\.node) }

    /// Tells the listener that the node thread is still making progress.
    func recordHeartbeat() { listener?.recordHeartbeat(at: MonotonicClock.now()) }

    /// Tells the listener the members' addresses, and the cluster's tag.
    func update(members: Set<IPAddress>, tag: [UInt8]) { listener?.update(members: members, tag: tag) }

    /// Closes all lifelines and the listener.
    func close() {
        listener?.close()
        listener = nil
        outbound = []
    }

    /// The current statistics, for status and metrics.
    var stats: LifelineStats {
        let report = listener?.statistics
        return LifelineStats(
            isListening: listener != nil, inboundCounts: report?.connectionCounts ?? [:],
            rejectedCount: report?.rejectedCount ?? 0,
            outbound: outbound.map { .init(node: $0.node, address: $0.client.address, state: $0.client.status) })
    }
}

/// Statistics on this node's lifelines, for status and metrics.
struct LifelineStats: Hashable, Sendable {
    /// An outbound lifeline, connected or not.
    struct Connection: Hashable, Sendable {
        var node: NodeID
        var address: SocketAddress
        var state: LifelineClient.Status
    }

    /// Whether the node accepts inbound lifelines.
    var isListening = false
    /// The number of inbound lifelines, by remote address.
    var inboundCounts: [IPAddress: Int] = [:]
    /// The number of rejected inbound connections.
    var rejectedCount: UInt64 = 0
    /// The outbound lifelines, one per peer.
    var outbound: [Connection] = []
}
