internal import Wire

/// The others that were heard lately.
///
/// Nothing proves where an announcement comes from. So a key that was heard from two addresses is two candidates: whoever
/// copies another's key takes nothing from what that one says from its own address. Of one key a few addresses are
/// remembered, and one that has fallen silent makes room. There is room for so many in all, and whoever came first stays; but
/// those whom a person has named, and those who have proven themselves, go before all others, and of the others the address
/// that has most makes room. So nobody crowds out the rest from one address, and nobody at all those that are known already.
struct PairingCandidates: Sendable {
    /// From how many addresses one key is remembered.
    static let maxAddressesPerKey = 4
    /// Who was not heard for so long has fallen silent: one that asks would have missed three times.
    static let silenceTimeout = Duration.seconds(15)

    /// In the order in which they came.
    private(set) var all: [Pairing.Candidate] = []
    private let capacity: Int

    init(capacity: Int) { self.capacity = capacity }

    /// One for each key, sorted by key: the one that came first of those which fit.
    func distinct(where predicate: (Pairing.Candidate) -> Bool = { _ in true }) -> [Pairing.Candidate] {
        let first = Dictionary(all.filter(predicate).map { ($0.key, $0) }, uniquingKeysWith: { first, _ in first })
        return first.values.sorted { $0.key < $1.key }
    }

    /// Notes what was heard.
    /// - Returns: where it stands; nil if there is no room for it.
    mutating func upsert(_ candidate: Pairing.Candidate, isKnown: (PairingPublicKey) -> Bool) -> Int? {
        if let index = all.firstIndex(where: { $0.key == candidate.key && $0.address == candidate.address }) {
            all[index].update(by: candidate)
            return index
        }
        guard makeRoom(amongEntriesFor: candidate) else { return nil }
        // Most of a flood ends here, before anything is computed.
        let isCrowded = all.count >= capacity && all.count { $0.address.ip == candidate.address.ip } >= capacity / 2
        guard !isCrowded || isKnown(candidate.key) else { return nil }
        all.append(candidate)
        guard all.count > capacity, let worst = indexToEvict(isKnown) else { return all.indices.last }
        all.remove(at: worst)
        return worst == all.count ? nil : all.indices.last
    }

    private mutating func makeRoom(amongEntriesFor candidate: Pairing.Candidate) -> Bool {
        let sameKey = indices { $0.key == candidate.key }
        guard sameKey.count >= Self.maxAddressesPerKey else { return true }
        guard let oldest = sameKey.min(by: { all[$0].lastSeenAt < all[$1].lastSeenAt }),
            all[oldest].lastSeenAt.advanced(by: Self.silenceTimeout) <= candidate.lastSeenAt
        else { return false }
        all.remove(at: oldest)
        return true
    }

    private func indexToEvict(_ isKnown: (PairingPublicKey) -> Bool) -> Int? {
        var countsByAddress: [IPAddress: Int] = [:]
        for other in all { countsByAddress[other.address.ip, default: 0] += 1 }
        let ranks = all.indices.map { index in
            (isKnown(all[index].key) ? 0 : 1, countsByAddress[all[index].address.ip] ?? 0, index)
        }
        return ranks.max { $0 < $1 }?.2
    }

    /// The places of those which fit.
    func indices(where predicate: (Pairing.Candidate) -> Bool) -> [Int] { all.indices.filter { predicate(all[$0]) } }

    subscript(index: Int) -> Pairing.Candidate {
        get { all[index] }
        set { all[index] = newValue }
    }

    /// Forgets those that were not heard for so long.
    mutating func removeExpired(after timeout: Duration, at now: Instant) {
        all.removeAll { $0.lastSeenAt.advanced(by: timeout) <= now }
    }
}
