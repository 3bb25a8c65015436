internal import Releases
public import Wire

/// The sites that hosts have beside the main one, as the shared records hold them: each has its own list of releases.
public struct HostedSites: Sendable {
    /// So many there can be: each node tells the others in one datagram which of their releases it has.
    public static let maxSites = 16
    /// So many different releases of each are kept, the current one among them. One more may be on its way, and one a draft.
    public static let maxReleases = 4
    static let kind = "site"

    /// The lists of these hosts and of those whose site was removed, in the order of their names.
    let listsIncludingRemoved: [ReleaseList]
    /// Those that have releases.
    public let lists: [ReleaseList]

    init(_ records: SharedRecords) {
        let hosts = records.values(of: Self.kind).compactMap { record in
            var reader = ByteReader(record.value)
            return (try? reader.readString()).flatMap { HostName($0) }
        }
        listsIncludingRemoved = Set(hosts).sorted().map { ReleaseList(records, of: $0) }
        lists = listsIncludingRemoved.filter { !$0.releases.isEmpty }
    }

    /// Whether one more host can have a site of its own beside these.
    static func hasCapacity(_ lists: [ReleaseList], forHost host: HostName) -> Bool {
        lists.contains { $0.site == host } || lists.count < maxSites
    }

    /// The list of a host's site; nil if it has none of its own.
    public subscript(host: HostName) -> ReleaseList? { lists.first { $0.site == host } }

    // MARK: - Sites that were removed

    /// The record that says up to which number all releases of a site were removed, whoever may still have them.
    static func rangeTombstoneName(_ kind: String) -> String { kind + " end" }

    static func decodeRangeTombstone(_ value: [UInt8]) -> UInt64? {
        var reader = ByteReader(value)
        guard (try? reader.readString()) != nil, let number = try? reader.counter() else { return nil }
        return number
    }

    static func encodeRangeTombstone(_ number: UInt64, of host: HostName) -> [UInt8] {
        var writer = ByteWriter(capacity: 64)
        writer.writeString(host.description)
        writer.writeInteger(number)
        return writer.bytes
    }
}

/// The site of a host, as this node has it.
public struct HostedSite: Hashable, Sendable {
    /// The host.
    public let host: HostName
    /// The latest of its releases that this node has; nil if it has none.
    public let release: PublishedRelease?
    /// Whether another node has a later one: then visitors get nothing from here until it has come.
    public let isStale: Bool
}
