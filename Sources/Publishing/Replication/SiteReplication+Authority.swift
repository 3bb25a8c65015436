public import Wire

/// The cluster's own certificate authority: a record that all nodes have, so that a browser which trusts one trusts all.
///
/// Its first byte says how old it is. A node that couldn't hear the others may have made a second one. The older one stays, because people
/// may trust it already: its record has changed more often.
extension SiteReplication {
    private static let authorityRecord = "authority https"

    /// The authority with its key; nil if the cluster has none yet.
    public var authority: [UInt8]? { records[Self.authorityRecord].map { Array($0.dropFirst()) } }

    /// Gives the cluster an authority, unless it has one.
    public mutating func createAuthority(_ authority: [UInt8], at now: Instant) -> [Action] {
        self.authority == nil ? replicate(Self.authorityRecord, [0] + authority, at: now) : []
    }

    /// The authority has been there for so long.
    public mutating func advanceAuthorityAge(limit: UInt8, at now: Instant) -> [Action] {
        guard let record = records[Self.authorityRecord], let known = record.first, known < limit else { return [] }
        // One step at a time: what counts is how often the record was changed.
        return replicate(Self.authorityRecord, [known + 1] + record.dropFirst(), at: now)
    }
}
