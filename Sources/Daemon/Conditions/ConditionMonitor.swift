internal import Alerting
internal import LinuxPlatform
internal import Membership
internal import NodeCore
internal import ServiceLifecycle
internal import Synchronization
internal import Wire

/// Tracks the conditions over time, exchanges them with the peers, and sets the attention light.
final class ConditionMonitor: Service {
    private let daemonState: DaemonState
    private let mailbox: Mailbox
    private let gossip = Mutex(ConditionGossip())

    init(daemonState: DaemonState, mailbox: Mailbox) { (self.daemonState, self.mailbox) = (daemonState, mailbox) }

    /// Call it about once a second, from one thread.
    func tick(at now: Instant) {
        let snapshot = daemonState.snapshot
        guard let node = snapshot.node else { return }
        let collector = ConditionCollector(snapshot, node, at: now)
        let needsAttention = collector.list.needsAttention(on: node.session.node)
        if collector.tracker != snapshot.conditionTracker || needsAttention != snapshot.needsAttention {
            daemonState.update { ($0.conditionTracker, $0.needsAttention) = (collector.tracker, needsAttention) }
        }
        let hasPeers = node.members.count { $0.state.isPresent } > 1
        for message in updateGossip({ $0.update(collector.list, hasPeers: hasPeers, at: now) }) {
            mailbox.post(.updateNode { [bytes = message.datagram] node, _ in node.sendTelemetry(bytes, to: nil) })
        }
    }

    /// Takes in the peers' conditions.
    func run() async {
        for await (bytes, peer) in daemonState.conditionDatagrams.stream.cancelOnGracefulShutdown() {
            guard let message = try? ConditionGossip.Message(datagram: bytes) else { continue }
            updateGossip { $0.receive(message, from: peer, at: MonotonicClock.now()) }
        }
    }

    private func updateGossip<Result: Sendable>(_ change: (inout ConditionGossip) -> Result) -> Result {
        gossip.withLock { gossip in
            let old = gossip
            let result = change(&gossip)
            if gossip != old { daemonState.update { [gossip] in $0.conditionGossip = gossip } }
            return result
        }
    }
}

extension ConditionGossip.Message {
    /// The first byte of its datagram, which tells it from those about vitals, traffic and events.
    static let code: UInt8 = 5

    var datagram: [UInt8] {
        var writer = ByteWriter(capacity: 128)
        writer.writeInteger(Self.code)
        write(to: &writer)
        return writer.bytes
    }

    /// Decodes a datagram. Trailing bytes come from a newer version and are ignored.
    init(datagram: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(datagram)
        guard try reader.readInteger(UInt8.self) == Self.code else { throw .badValue }
        try self.init(from: &reader)
    }
}
