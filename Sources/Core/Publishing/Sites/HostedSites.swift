internal import ClusterState
internal import Releases
public import Wire

/// The per-host sites besides the main site, decoded from the shared records. Each has its own release list.
public struct HostedSites: Sendable {
    /// The maximum number of hosted sites. A node's status has to list their stored releases in one datagram.
    public static let maxSites = 16
    /// How many distinct releases each site retains, including the current one, plus one pending release and one draft.
    ///
    /// It is part of the protocol: each node prunes without tombstones, so records never converge if limits differ.
    public static let maxReleases = 4
    static let kind = "site"

    /// The lists of all hosts, including those whose site was removed, sorted by host name.
    let listsIncludingRemoved: [ReleaseList]
    /// The lists that have releases.
    public let lists: [ReleaseList]

    init(_ records: SharedRecords) {
        let hosts = records.values(of: Self.kind).compactMap { record in
            var reader = ByteReader(record.value)
            return (try? reader.readString()).flatMap { HostName($0) }
        }
        listsIncludingRemoved = Set(hosts).sorted().map { ReleaseList(records, of: $0) }
        lists = listsIncludingRemoved.filter { !$0.releases.isEmpty }
    }

    /// Whether `host` is already among `lists` or the limit allows another site.
    static func hasCapacity(_ lists: [ReleaseList], forHost host: HostName) -> Bool {
        lists.contains { $0.site == host } || lists.count < maxSites
    }

    /// The list of a host's site; nil if it has none of its own.
    public subscript(host: HostName) -> ReleaseList? { lists.first { $0.site == host } }
}

/// A hosted site and the release that this node has of it.
public struct HostedSite: Hashable, Sendable {
    /// The host.
    public let host: HostName
    /// The site's latest release on this node; nil if there is none.
    public let release: PublishedRelease?
    /// Whether a peer has a later release. This node then relays the host's requests until that release arrives.
    public let isStale: Bool
}
