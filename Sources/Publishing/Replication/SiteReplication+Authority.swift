public import Wire

/// The cluster's own certificate authority, replicated so that a browser that trusts one node trusts all.
///
/// The record's first byte is the CA's age. An isolated node may create a second CA. The older one must win, because
/// users may already trust it, so each step in age also raises the record's version.
extension SiteReplication {
    private static let authorityRecord = "authority https"

    /// The encoded CA with its private key; nil if the cluster has none yet.
    public var authority: [UInt8]? { records[Self.authorityRecord].map { Array($0.dropFirst()) } }

    /// Stores the cluster's CA, unless there already is one.
    public mutating func createAuthority(_ authority: [UInt8], at now: Instant) -> [Action] {
        self.authority == nil ? replicate(Self.authorityRecord, [0] + authority, at: now) : []
    }

    /// Raises the CA's recorded age by one step if it is below `limit`.
    public mutating func advanceAuthorityAge(limit: UInt8, at now: Instant) -> [Action] {
        guard let record = records[Self.authorityRecord], let known = record.first, known < limit else { return [] }
        // One step per write, because conflicts are decided by the record's version count.
        return replicate(Self.authorityRecord, [known + 1] + record.dropFirst(), at: now)
    }
}
