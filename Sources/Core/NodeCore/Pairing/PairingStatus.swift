public import Wire

/// The pairing status of a node.
public struct PairingStatus: Hashable, Sendable {
    /// Whether the group is open to new nodes.
    public let state: PairingRecord.State
    /// The number of the node's group.
    public let group: UInt64
    /// When the pairing window closes; nil unless it is open.
    public let closesAt: Instant?
    /// The number of nodes found in the group, including this one: see `Pairing.groupSize`.
    public let groupSize: Int
    /// The public key that identifies this node when it requests admission.
    public let publicKey: PairingPublicKey
    /// The nodes that request admission.
    public let awaitingAdmission: [Pairing.Candidate]
    /// Whether this node requests admission and has received datagrams from another cluster.
    public let isWaitingForAdmission: Bool
    /// While this node requests admission, the address of a node of the other cluster. It is unauthenticated.
    public let otherCluster: IPAddress?

    /// The fingerprint that operators compare. Derived on demand, because snapshots are taken many times per second.
    public var fingerprint: String { publicKey.fingerprint }
}

/// Why a pairing command was rejected.
public enum PairingError: Error, Hashable, Sendable {
    /// The configuration says `pairing = false`.
    case disabled
    /// No node that requests admission has this fingerprint.
    case unknownFingerprint(String)
    /// The fingerprint belongs to this node, or to a node of its own group.
    case alreadyInGroup
    /// The key comes from the configuration, which decides the node's cluster.
    case keyIsConfigured
    /// The ring has this many keys, so another cluster's keys might not fit in as well.
    case tooManyKeys(Int)
    /// The node is stopping.
    case stopping
}
