internal import Wire

/// A bounded table of the nodes that recently sent pairing announcements.
///
/// Announcements are unauthenticated, so entries are keyed by public key and address: copying a node's key does not
/// affect that node's own entry. Each key may have a few addresses, and a silent one is evicted to make room.
///
/// When the table is full, operator-named and verified nodes are kept first. Of the rest, the address with the most
/// entries loses its newest. So one address cannot crowd out the others, and nothing can crowd out known nodes.
struct PairingCandidates: Sendable {
    static let maxAddressesPerKey = 4
    /// How long until a silent entry may be evicted: three missed admission requests.
    static let silenceTimeout = Duration.seconds(15)

    /// The entries, in arrival order.
    private(set) var all: [Pairing.Candidate] = []
    private let capacity: Int

    init(capacity: Int) { self.capacity = capacity }

    /// The first matching entry for each key, sorted by key.
    func distinct(where predicate: (Pairing.Candidate) -> Bool = { _ in true }) -> [Pairing.Candidate] {
        let first = Dictionary(all.filter(predicate).map { ($0.key, $0) }, uniquingKeysWith: { first, _ in first })
        return first.values.sorted { $0.key < $1.key }
    }

    /// Inserts or updates an entry.
    /// - Returns: The entry's index; nil if there is no room for it.
    mutating func upsert(_ candidate: Pairing.Candidate, isKnown: (PairingPublicKey) -> Bool) -> Int? {
        if let index = all.firstIndex(where: { $0.key == candidate.key && $0.address == candidate.address }) {
            all[index].update(by: candidate)
            return index
        }
        guard makeRoom(amongEntriesFor: candidate) else { return nil }
        // Reject most of a flood here, before the more expensive eviction.
        let isCrowded = all.count >= capacity && all.count { $0.address.ip == candidate.address.ip } >= capacity / 2
        guard !isCrowded || isKnown(candidate.key) else { return nil }
        all.append(candidate)
        guard all.count > capacity, let worst = indexToEvict(isKnown) else { return all.indices.last }
        all.remove(at: worst)
        return worst == all.count ? nil : all.indices.last
    }

    /// Evicts a silent entry if the candidate's key has too many addresses. Returns whether there is room now.
    private mutating func makeRoom(amongEntriesFor candidate: Pairing.Candidate) -> Bool {
        let sameKey = indices { $0.key == candidate.key }
        guard sameKey.count >= Self.maxAddressesPerKey else { return true }
        guard let oldest = sameKey.min(by: { all[$0].lastSeenAt < all[$1].lastSeenAt }),
            all[oldest].lastSeenAt.advanced(by: Self.silenceTimeout) <= candidate.lastSeenAt
        else { return false }
        all.remove(at: oldest)
        return true
    }

    /// The least valuable entry: unknown nodes first, then the address with the most entries, then the newest.
    private func indexToEvict(_ isKnown: (PairingPublicKey) -> Bool) -> Int? {
        var countsByAddress: [IPAddress: Int] = [:]
        for other in all { countsByAddress[other.address.ip, default: 0] += 1 }
        let ranks = all.indices.map { index in
            (isKnown(all[index].key) ? 0 : 1, countsByAddress[all[index].address.ip] ?? 0, index)
        }
        return ranks.max { $0 < $1 }?.2
    }

    /// The indices of the matching entries.
    func indices(where predicate: (Pairing.Candidate) -> Bool) -> [Int] { all.indices.filter { predicate(all[$0]) } }

    subscript(index: Int) -> Pairing.Candidate {
        get { all[index] }
        set { all[index] = newValue }
    }

    /// Removes the entries that have been silent for `timeout`.
    mutating func removeExpired(after timeout: Duration, at now: Instant) {
        all.removeAll { $0.lastSeenAt.advanced(by: timeout) <= now }
    }
}
