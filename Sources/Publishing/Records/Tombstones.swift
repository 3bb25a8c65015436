internal import Wire

/// The removals among the shared records whose number would grow for ever: of releases, of hosts' sites, and of nodes.
///
/// Their version counts form a logical clock: each is higher than that of every removal before. So all nodes agree on which are the
/// oldest, and forget the same ones. A node that has missed a forgotten removal sees that by a peer's ``horizon``, and drops what it
/// could bring back before it sends any record.
struct Removals: Sendable {
    /// So many are remembered, apart from those of whole sites.
    static let limit = 200
    /// Removed sites have a limit of their own. An absent node keeps a site's current release, so only this record takes it away.
    static let siteLimit = 300

    private typealias Entry = (count: UInt64, name: String)

    /// The newest first.
    private let entries: [Entry]
    private let sites: [Entry]

    init(_ records: some Sequence<SharedRecord>) {
        let all = records.filter { Self.isRemoval($0.name, $0.value) }
        entries = all.filter { $0.value == nil }.map { ($0.version.count, $0.name) }.sorted(by: >)
        sites = all.filter { $0.value != nil }.map { ($0.version.count, $0.name) }.sorted(by: >)
    }

    /// Whether records of this name come and go. Tokens and the parts of certificates reuse a fixed set of names.
    static func concern(_ name: String) -> Bool {
        ["release ", "site ", "drained "].contains { name.utf8.starts(with: $0.utf8) }
    }

    static func isRemoval(_ name: String, _ value: [UInt8]?) -> Bool {
        (value == nil || name.hasSuffix(HostedSites.endName(""))) && concern(name)
    }

    /// The highest count of all.
    var clock: UInt64 { max(latest, sites.first?.count ?? 0) }

    /// The count of the newest one, apart from those of whole sites.
    var latest: UInt64 { entries.first?.count ?? 0 }

    /// Removals with a lower count may be forgotten; 0 while none is.
    var horizon: UInt64 { entries.count < Self.limit ? 0 : entries[Self.limit - 1].count }

    /// The names of those that are too many.
    var surplus: [String] { (entries.dropFirst(Self.limit) + sites.dropFirst(Self.siteLimit)).map(\.name) }

    /// The names of all, apart from those of whole sites.
    var names: [String] { entries.map(\.name) }
}

extension SiteAgreement {
    /// Keeps the number of removals bounded. Earlier versions can't forget, and would send them back again and again.
    mutating func forgetRemovals() {
        readRemovals()
        let others = standings.map(\.standing.horizon)
        if others.contains(where: { ($0 ?? 0) > removals.list.latest }) {
            dropStaleRecords()
        } else if !others.contains(nil) {
            for name in removals.list.surplus { records.forget(name) }
        }
        readRemovals()
    }

    private mutating func readRemovals() {
        if records.mark != removals.mark { removals = (records.removals, records.mark) }
    }

    /// The others have what is still on the lists. A list's current release stays: it may have been published during a split.
    private mutating func dropStaleRecords() {
        let stale = ([list] + HostedSites(records).lists).flatMap { list in
            list.releases.filter { $0 != list.current && ($0.isDraft || $0.edition.number > 0) }
        }
        for name in stale.map(ReleaseList.name) + removals.list.names { records.forget(name) }
    }
}
