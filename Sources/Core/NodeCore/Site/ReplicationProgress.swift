public import ClusterState

/// Which shared records each known node has at one moment.
public struct ReplicationProgress: Hashable, Sendable {
    /// One node, which may be this one.
    public struct Replica: Hashable, Sendable {
        let name: String
        let isRunning: Bool
        let summary: RecordSummary?

        /// Creates a value. `summary` is nil if the node has sent none.
        public init(name: String, isRunning: Bool, summary: RecordSummary?) {
            (self.name, self.isRunning, self.summary) = (name, isRunning, summary)
        }
    }

    /// The digest of this node's records.
    public let digest: UInt64
    /// Whether a release that was published or rolled back to here has yet to get its record.
    public let isActivating: Bool
    let replicas: [Replica]

    /// Creates a value.
    public init(digest: UInt64, isActivating: Bool = false, replicas: [Replica]) {
        (self.digest, self.isActivating, self.replicas) = (digest, isActivating, replicas)
    }

    /// Returns where a change is stored.
    /// - Parameter digests: The digests that this node's records have had since the change.
    public func receipt(for digests: Set<UInt64>) -> StorageReceipt {
        var receipt = StorageReceipt()
        for replica in replicas.sorted(by: { NameOrder.isBefore($0.name, $1.name) }) {
            if let storage = replica.summary?.storage, digests.contains(storage.digest) {
                receipt.stored.append(replica.name)
            } else if !replica.isRunning {
                receipt.absent.append(replica.name)
            } else if let summary = replica.summary, summary.storage?.isFailing == true {
                receipt.failed.append(replica.name)
                if !digests.contains(summary.digest) { receipt.isFinal = false }
            } else {
                receipt.silent.append(replica.name)
                receipt.isFinal = false
            }
        }
        return receipt
    }
}

/// The names of the known nodes, by whether a change of the shared records is on their disks.
public struct StorageReceipt: Hashable, Sendable {
    /// The nodes where the change survives a power cut.
    public var stored: [String] = []
    /// The running nodes whose disks refuse writes.
    public var failed: [String] = []
    /// The running nodes that have reported neither.
    public var silent: [String] = []
    /// The nodes that are off, unreachable, or too old to have records.
    public var absent: [String] = []
    /// Whether every running node has the change in force, and has tried to store it.
    public var isFinal = true

    /// Creates a receipt without nodes.
    public init() {}
}
