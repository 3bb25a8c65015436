import NodeCore
import Wire

/// Simulates the daemon's writes of the cluster keys. See `ClusterSettings.keyStoreDelay`.
struct KeyStore: Sendable {
    private let delay: Duration
    private let flaw: Flaw?
    /// Keys that were written, and when the node is told so.
    private var pending: (ring: KeyRing, notifyAt: Instant)?

    init(delay: Duration, flaw: Flaw?) { (self.delay, self.flaw) = (delay, flaw) }

    var nextDeadline: Instant? { pending?.notifyAt }

    /// Returns the disk writes, and the node's actions if it is told at once.
    mutating func store(_ ring: KeyRing, of node: inout Node, at now: Instant) -> (
        writes: [HostAction], actions: [Action]?
    ) {
        // With this flaw, the node is told that the keys are stored, but nothing is written.
        let writes = flaw == .losesKeyWrites ? [] : [HostAction.store("keys", Array(ring.text.utf8))]
        if flaw == .sealsTooSoon, ring.entries.count > 1, let newest = KeyRing([ring.newest], dropGeneration: 0) {
            return (writes, node.setKeyRing(newest, at: now))
        }
        guard delay > .zero else { return (writes, node.keysStored(ring, at: now)) }
        pending = (ring, now.advanced(by: delay))
        return (writes, nil)
    }

    /// Returns the keys that the node is to be told of now, once.
    mutating func takeStored(at now: Instant) -> KeyRing? {
        guard let due = pending, due.notifyAt <= now else { return nil }
        pending = nil
        return due.ring
    }
}
