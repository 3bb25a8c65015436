public import Wire

/// What a node needs at startup for pairing.
public struct PairingSetup: Sendable {
    /// The node's X25519 key, created at first start and then stored.
    public var identity: PairingIdentity
    /// The record of a previous run or, if the key is configured, a closed group for that key.
    public var record: PairingRecord
    /// Whether the cluster key comes from the configuration, in which case the node joins no other group.
    public var isKeyConfigured: Bool
    /// The pairing timers and limits.
    public var configuration = Pairing.Configuration()
    /// Returns a fresh nonce, from the system's random source except in simulations.
    public var makeNonce: @Sendable () -> PairingNonce

    /// Creates the setup for a node without a configured key.
    public init(identity: PairingIdentity, record: PairingRecord, makeNonce: @escaping @Sendable () -> PairingNonce) {
        self.identity = identity
        self.record = record
        self.makeNonce = makeNonce
        isKeyConfigured = false
    }

    /// Creates the setup for a node with a configured key.
    public init(identity: PairingIdentity, key: ClusterKey, makeNonce: @escaping @Sendable () -> PairingNonce) {
        self.identity = identity
        self.makeNonce = makeNonce
        record = PairingRecord(configured: key)
        isKeyConfigured = true
    }
}
