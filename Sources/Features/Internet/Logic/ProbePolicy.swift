internal import HomeRecords
internal import Wire

/// Decides which probes this home sends for another one.
struct ProbePolicy: Sendable {
    /// The max number of requests from one home in a minute.
    static let maxRequestsPerMinute = 10

    /// The times of each home's requests in the last minute.
    private var recent: [HomeID: [Instant]] = [:]

    /// Creates a policy that has seen no request.
    init() {}

    /// Counts a request, and returns whether it is within the home's rate limit.
    mutating func admit(from home: HomeID, at now: Instant) -> Bool {
        recent = recent.mapValues { $0.filter { now < $0.advanced(by: .seconds(60)) } }.filter { !$0.value.isEmpty }
        guard recent[home, default: []].count < Self.maxRequestsPerMinute else { return false }
        recent[home, default: []].append(now)
        return true
    }

    /// Whether an address that a home calls its own may be probed.
    ///
    /// It must be public, and outside this home, whose firewall a probe from here would bypass. If the home's link
    /// comes from a public address of the same family, it must be that one, or one at which the home is listed.
    /// - Parameters:
    ///   - linkAddress: The address from which the home has dialled this one; nil if it isn't known.
    ///   - ownAddresses: The addresses of this node and this home.
    static func allows(_ address: IPAddress, of home: Home, linkAddress: IPAddress?, ownAddresses: [IPAddress])
        -> Bool
    {
        // Providers give a home a /56, or at times a /48 of which the first /56 is used.
        func isSameSite(_ other: IPAddress) -> Bool { address.matches(other, prefix: address.isIPv4 ? 32 : 56) }
        guard address.isPublic, !ownAddresses.contains(where: isSameSite) else { return false }
        guard let linkAddress, linkAddress.isPublic, linkAddress.isIPv4 == address.isIPv4 else { return true }
        return isSameSite(linkAddress) || home.addresses.contains { $0.ip == address }
    }
}
