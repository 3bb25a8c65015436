public import Wire

/// The cluster's own certificate authority: a record that all nodes have, so that a browser which trusts one trusts all.
///
/// Its first byte says how old it is. A node that couldn't hear the others may have made a second one. The older one stays, because people
/// may trust it already: its record has changed more often.
extension SiteAgreement {
    private static let authorityName = "authority https"

    /// The authority with its key; nil if the cluster has none yet.
    public var authority: [UInt8]? { records[Self.authorityName].map { Array($0.dropFirst()) } }

    /// Gives the cluster an authority, unless it has one.
    public mutating func found(_ authority: [UInt8], at now: Instant) -> [Action] {
        self.authority == nil ? share(Self.authorityName, [0] + authority, at: now) : []
    }

    /// The authority has been there for so long.
    public mutating func confirmAuthority(age: UInt8, at now: Instant) -> [Action] {
        guard let record = records[Self.authorityName], let known = record.first, known < age else { return [] }
        // One step at a time: what counts is how often the record was changed.
        return share(Self.authorityName, [known + 1] + record.dropFirst(), at: now)
    }
}
