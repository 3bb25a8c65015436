/// The cluster keys that a node holds. The newest encrypts by default, and all of them decrypt.
///
/// To rotate keys while the cluster runs: add the new key on every node, then make it the newest everywhere, then
/// remove the old one.
public struct SealingKeys: Hashable, Sendable {
    /// The keys, newest first, without duplicates; never empty.
    public let keys: [ClusterKey]

    /// The default key for sealing.
    public let newest: ClusterKey

    /// The hints of keys that this cluster has dropped, to tell their datagrams apart from another cluster's.
    public let droppedHints: [UInt32]

    /// Creates a key set, ignoring duplicates. Throws `KeyError.noKeys` for an empty list.
    public init(newestFirst keys: [ClusterKey], droppedHints: [UInt32] = []) throws(KeyError) {
        guard let newest = keys.first else { throw .noKeys }
        self.init(newest, older: keys.dropFirst(), droppedHints: droppedHints)
    }

    /// Creates a set with a single key.
    public init(_ key: ClusterKey) { self.init(key, older: [], droppedHints: []) }

    /// Creates a set from the newest key and older ones, ignoring duplicates.
    public init(_ newest: ClusterKey, older: some Sequence<ClusterKey>, droppedHints: [UInt32]) {
        self.newest = newest
        self.droppedHints = droppedHints
        keys = older.reduce(into: [newest]) { kept, key in
            if !kept.contains(key) { kept.append(key) }
        }
    }
}
