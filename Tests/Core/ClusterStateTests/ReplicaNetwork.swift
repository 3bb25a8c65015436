import ClusterState
import Wire

/// Returns the ID of a test's node.
func node(_ number: UInt64) -> NodeID { NodeID(high: number, low: number) }

/// Replicas that are numbered from 1 and exchange their summaries and batches without delay.
struct ReplicaNetwork {
    private(set) var replicas: [RecordReplica]
    /// Whether batches are lost. Summaries still arrive.
    var dropsBatches = false
    /// Whether the nodes report that they run an older version, which never purges tombstones.
    var reportsOlderVersion = false
    private var now = Instant.zero

    init(_ count: UInt64) {
        replicas = (1...count).map { RecordReplica(node: node($0), keyFingerprint: 7) }
        heal()
    }

    subscript(number: Int) -> RecordReplica { replicas[number - 1] }

    /// No node reaches another.
    mutating func partition() { for index in replicas.indices { replicas[index].setPeers([]) } }

    /// All nodes reach each other, and get the time to converge.
    mutating func heal() {
        let sessions = (1...UInt64(replicas.count)).map { Session(node: node($0), bootCounter: 1, salt: $0) }
        for index in replicas.indices {
            replicas[index].setPeers(sessions.filter { $0 != sessions[index] }.map { ($0, true) })
        }
        run(for: .seconds(5))
    }

    mutating func change(_ number: Int, _ change: (inout RecordReplica) -> Void) {
        change(&replicas[number - 1])
        exchange()
    }

    mutating func run(for duration: Duration) {
        let end = now.advanced(by: duration)
        exchange()
        while let next = replicas.compactMap(\.nextDeadline).min(), next <= end {
            now = max(now, next)
            exchange()
        }
        now = end
    }

    /// Lets every node react, until nothing changes any more.
    private mutating func exchange() {
        var before: [RecordSummary] = []
        while before != replicas.map(\.summary) {
            before = replicas.map(\.summary)
            for index in replicas.indices {
                replicas[index].purgeTombstones()
                for peer in replicas[index].peerIDs { _ = replicas[index].synchronize(with: peer, at: now) }
                for (batch, peer) in replicas[index].takeOutgoing() where !dropsBatches {
                    _ = replicas[Int(peer.low) - 1].receive(batch)
                }
                var summary = replicas[index].summary
                if reportsOlderVersion { summary.tombstoneHorizon = nil }
                for peer in replicas[index].peerIDs {
                    replicas[Int(peer.low) - 1].receive(summary, from: node(UInt64(index + 1)))
                }
            }
        }
    }
}
