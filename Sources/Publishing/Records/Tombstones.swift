internal import Wire

/// The tombstones that would otherwise accumulate without bound: those of releases, hosted sites and nodes.
///
/// Their version counts form a logical clock, as each is higher than that of every earlier tombstone. So all nodes
/// agree on which are the oldest, and purge the same ones. A node that has missed a purged tombstone detects that from
/// a peer's ``horizon``, and drops the records it could resurrect before it sends any.
struct Tombstones: Sendable {
    /// How many tombstones are retained, not counting those of whole sites.
    static let limit = 200
    /// The separate limit for removed sites. An offline node keeps a site's current release, so only this tombstone
    /// removes it.
    static let siteLimit = 300

    private typealias Entry = (count: UInt64, name: String)

    /// The tombstones of single records, newest first.
    private let entries: [Entry]
    private let sites: [Entry]

    init(_ records: some Sequence<SharedRecord>) {
        let all = records.filter { Self.isTombstone($0.name, $0.value) }
        entries = all.filter { $0.value == nil }.map { ($0.version.count, $0.name) }.sorted(by: >)
        sites = all.filter { $0.value != nil }.map { ($0.version.count, $0.name) }.sorted(by: >)
    }

    /// Whether tombstones of this name are purged. Tokens and certificate parts reuse a fixed set of names and need no
    /// purging.
    static func isPurgeable(_ name: String) -> Bool {
        ["release ", "site ", "drained "].contains { name.utf8.starts(with: $0.utf8) }
    }

    static func isTombstone(_ name: String, _ value: [UInt8]?) -> Bool {
        (value == nil || name.hasSuffix(HostedSites.rangeTombstoneName(""))) && isPurgeable(name)
    }

    /// The logical clock: the highest version count of any tombstone.
    var clock: UInt64 { max(latestCount, sites.first?.count ?? 0) }

    /// The version count of the newest tombstone, not counting those of whole sites.
    var latestCount: UInt64 { entries.first?.count ?? 0 }

    /// The version count below which tombstones may have been purged; 0 if none has been.
    var horizon: UInt64 { entries.count < Self.limit ? 0 : entries[Self.limit - 1].count }

    /// The record names of the tombstones beyond the limits.
    var excess: [String] { (entries.dropFirst(Self.limit) + sites.dropFirst(Self.siteLimit)).map(\.name) }

    /// The record names of all tombstones, except those of whole sites.
    var names: [String] { entries.map(\.name) }
}

extension SiteReplication {
    /// Keeps the number of tombstones bounded.
    ///
    /// Nothing is purged while a peer runs an older version, which can't purge and would keep sending the tombstones
    /// back.
    mutating func purgeTombstones() {
        refreshTombstones()
        let horizons = compatiblePeers.map(\.standing.tombstoneHorizon)
        if horizons.contains(where: { ($0 ?? 0) > tombstones.list.latestCount }) {
            dropStaleRecords()
        } else if !horizons.contains(nil) {
            for name in tombstones.list.excess { records.purge(name) }
        }
        refreshTombstones()
    }

    private mutating func refreshTombstones() {
        if records.digest != tombstones.mark { tombstones = (records.tombstones, records.digest) }
    }

    /// Drops the records that peers may have deleted; anti-entropy restores those that are still valid.
    ///
    /// Each list's current release stays, because it may have been published during a partition.
    private mutating func dropStaleRecords() {
        let stale = ([releaseList] + HostedSites(records).lists).flatMap { list in
            list.releases.filter { $0 != list.current && ($0.isDraft || $0.edition.number > 0) }
        }
        for name in stale.map(ReleaseList.recordName) + tombstones.list.names { records.purge(name) }
    }
}
