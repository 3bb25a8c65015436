internal import VRRP
internal import Wire

/// Delays log messages about members whose settings differ from this node's. That is normal for a moment, while a change
/// spreads.
struct MismatchLogDelay: Sendable {
    private struct Entry: Sendable {
        let ip: IPAddress
        let mismatch: AdvertisementMismatch
        let since: Instant
        var expiresAt: Instant
        var isLogged = false
    }

    private var entries: [Entry] = []
    /// Further mismatches are not logged.
    private static let maxEntries = 64

    /// Records a mismatch that counts until `expiresAt`. Returns true once, when it has lasted for the settling period.
    mutating func record(
        _ mismatch: AdvertisementMismatch, for ip: IPAddress, until expiresAt: Instant, at now: Instant
    )
        -> Bool
    {
        entries.removeAll { $0.expiresAt <= now }
        guard let index = entries.firstIndex(where: { $0.ip == ip && $0.mismatch == mismatch }) else {
            guard entries.count < Self.maxEntries else { return false }
            entries.append(Entry(ip: ip, mismatch: mismatch, since: now, expiresAt: expiresAt))
            return false
        }
        entries[index].expiresAt = expiresAt
        guard !entries[index].isLogged, entries[index].since.advanced(by: Node.settlingPeriod) <= now else {
            return false
        }
        entries[index].isLogged = true
        return true
    }
}
