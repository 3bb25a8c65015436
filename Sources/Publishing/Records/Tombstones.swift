internal import Wire

/// The removals among the shared records whose number would grow for ever: of releases, of hosts' sites, and of nodes.
///
/// Their version counts form a logical clock: each is higher than that of every removal before. So all nodes agree on which are the
/// oldest, and forget the same ones. A node that has missed a forgotten removal sees that by a peer's ``horizon``, and drops what it
/// could bring back before it sends any record.
struct Tombstones: Sendable {
    /// So many are remembered, apart from those of whole sites.
    static let limit = 200
    /// Removed sites have a limit of their own. An absent node keeps a site's current release, so only this record takes it away.
    static let siteLimit = 300

    private typealias Entry = (count: UInt64, name: String)

    /// The newest first.
    private let entries: [Entry]
    private let sites: [Entry]

    init(_ records: some Sequence<SharedRecord>) {
        let all = records.filter { Self.isTombstone($0.name, $0.value) }
        entries = all.filter { $0.value == nil }.map { ($0.version.count, $0.name) }.sorted(by: >)
        sites = all.filter { $0.value != nil }.map { ($0.version.count, $0.name) }.sorted(by: >)
    }

    /// Whether records of this name come and go. Tokens and the parts of certificates reuse a fixed set of names.
    static func isPurgeable(_ name: String) -> Bool {
        ["release ", "site ", "drained "].contains { name.utf8.starts(with: $0.utf8) }
    }

    static func isTombstone(_ name: String, _ value: [UInt8]?) -> Bool {
        (value == nil || name.hasSuffix(HostedSites.rangeTombstoneName(""))) && isPurgeable(name)
    }

    /// The highest count of all.
    var clock: UInt64 { max(latestCount, sites.first?.count ?? 0) }

    /// The count of the newest one, apart from those of whole sites.
    var latestCount: UInt64 { entries.first?.count ?? 0 }

    /// Removals with a lower count may be forgotten; 0 while none is.
    var horizon: UInt64 { entries.count < Self.limit ? 0 : entries[Self.limit - 1].count }

    /// The names of those that are too many.
    var excess: [String] { (entries.dropFirst(Self.limit) + sites.dropFirst(Self.siteLimit)).map(\.name) }

    /// The names of all, apart from those of whole sites.
    var names: [String] { entries.map(\.name) }
}

extension SiteReplication {
    /// Keeps the number of removals bounded. Earlier versions can't forget, and would send them back again and again.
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

    /// The others have what is still on the lists. A list's current release stays: it may have been published during a split.
    private mutating func dropStaleRecords() {
        let stale = ([releaseList] + HostedSites(records).lists).flatMap { list in
            list.releases.filter { $0 != list.current && ($0.isDraft || $0.edition.number > 0) }
        }
        for name in stale.map(ReleaseList.recordName) + tombstones.list.names { records.purge(name) }
    }
}
