/// A sorted snapshot of the deletion markers in the shared records. It tells which exceed the limits and can be purged.
///
/// Their version counts form a logical clock, as each is higher than that of every earlier tombstone. So all nodes
/// agree on which are the oldest, and purge the same ones. A node that has missed a purged tombstone detects that from
/// a peer's ``horizon``, and drops the records it could resurrect before it sends any.
public struct Tombstones: Sendable {
    /// How many tombstones are retained, not counting those of whole sites.
    public static let limit = 200
    /// The separate limit for removed sites. An offline node keeps a site's current release, so only this tombstone
    /// removes it.
    static let siteLimit = 300

    private typealias Entry = (count: UInt64, name: String)

    /// The tombstones of single records, newest first.
    private let entries: [Entry]
    /// The tombstones of whole sites, newest first.
    private let siteEntries: [Entry]

    init(_ records: some Sequence<SharedRecord>) {
        let all = records.filter { Self.isTombstone($0.name, $0.value) }
        entries = all.filter { $0.value == nil }.map { ($0.version.count, $0.name) }.sorted(by: >)
        siteEntries = all.filter { $0.value != nil }.map { ($0.version.count, $0.name) }.sorted(by: >)
    }

    /// Whether tombstones of this name are purged. Tokens and certificates reuse a fixed set of names and need no
    /// purging. This list is part of the protocol: all nodes must purge the same records.
    static func isPurgeable(_ name: String) -> Bool {
        !["token ", "acme ", "authority "].contains { name.utf8.starts(with: $0.utf8) }
    }

    /// Whether a record is a purgeable tombstone. A whole site's tombstone is the only one with a value: the last
    /// release number that it removes.
    static func isTombstone(_ name: String, _ value: [UInt8]?) -> Bool {
        value == nil ? isPurgeable(name) : name.utf8.starts(with: "site ".utf8) && name.hasSuffix(" end")
    }

    /// Whether a stale node, one that has missed purged tombstones, must drop this record so as not to resurrect it.
    ///
    /// Drains are kept: the node's own may be the latest, and a resurrected one only concerns a node that is gone.
    /// So are the dashboard's records: without them an old password or session could be valid again.
    static func isDroppedWhenStale(_ record: SharedRecord) -> Bool {
        guard isPurgeable(record.name) else { return false }
        guard record.value != nil else { return true }
        let kept = [NodeDrain.kind, AppDrain.kind, DashboardPassword.kind, SessionCounter.kind, SignOut.kind]
        return !kept.contains { record.name.hasPrefix($0 + " ") } && !isTombstone(record.name, record.value)
    }

    /// The logical clock: the highest version count of any tombstone.
    var clock: UInt64 { max(latestCount, siteEntries.first?.count ?? 0) }

    /// The version count of the newest tombstone, not counting those of whole sites.
    var latestCount: UInt64 { entries.first?.count ?? 0 }

    /// The version count below which tombstones may have been purged; 0 if none has been.
    var horizon: UInt64 { entries.count < Self.limit ? 0 : entries[Self.limit - 1].count }

    /// The record names of the tombstones beyond the limits.
    var excess: [String] { (entries.dropFirst(Self.limit) + siteEntries.dropFirst(Self.siteLimit)).map(\.name) }
}
