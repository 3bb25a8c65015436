internal import ClusterState
internal import Releases
internal import Wire

/// The state of a node's replica, which the node sends to its peers in one datagram.
///
/// An *edition* is a numbered release. A *hosted site* is served for one host name instead of the main site.
struct ReplicaStatus: Hashable, Sendable {
    /// A node's progress with its target release.
    enum Progress: Hashable, Sendable {
        /// The number of missing bytes, or `UInt64.max` if unknown.
        case missing(UInt64)
        /// The release is completely on disk and can be served at any moment.
        case ready
        /// The node can't get the release at present.
        case stuck(SiteProblem)
    }

    /// The summary of the node's shared records.
    var records = RecordSummary()
    /// The edition that the node serves; nil until the first publish in this cluster.
    var served: Edition?
    /// The release that the node serves next, or already serves.
    var target: PublishedRelease?
    var progress = Progress.ready
    /// The node's local site, sent only while it serves no published release.
    var localSite: LocalSite?
    /// The sorted ID prefixes of the main site's listed releases that are on the node's disk.
    var storedPrefixes: [UInt32] = []
    /// The ID prefixes of the releases for which the node has no disk space.
    var noSpacePrefixes: [UInt32] = []
    /// The ID prefixes of the hosted sites' releases that are on the node's disk.
    var hostedPrefixes: [UInt32] = []
    /// Whether the node supports hosted sites. Older versions don't.
    var supportsHostedSites = true
    /// Why the node has failed to fetch a hosted site's pending or current release. Only versions that can relay
    /// requests for a site send this.
    var hostedProblem: SiteProblem?
    /// The hash of the members that all have the same `records`. Only the collector of a ``SummaryRelay`` sets one.
    var agreement: UInt64?

    /// The maximum number of releases on the main site's list.
    static let maxPrefixes = ReleaseList.maxReleases + ReleaseList.maxUnnumbered
    /// The maximum number of hosted releases. With the rest of the status, they fit into one datagram.
    static let maxHostedPrefixes = HostedSites.maxSites * (HostedSites.maxReleases + 2)

    /// The status without the parts that follow from the records' content.
    var withoutDigests: ReplicaStatus {
        var status = self
        (status.records.digest, status.records.tombstoneHorizon) = (0, nil)
        status.records.storage?.digest = 0
        return status
    }

    /// Whether the node has all files of a listed release.
    func hasOnDisk(_ release: ReleaseID) -> Bool {
        storedPrefixes.contains(release.prefix32) || hostedPrefixes.contains(release.prefix32)
    }

    /// Whether the node has no disk space for a release.
    func lacksSpace(for release: ReleaseID) -> Bool { noSpacePrefixes.contains(release.prefix32) }

    /// Why the node can't get a hosted site's release; nil if no attempt has failed.
    func problem(fetching release: ReleaseID) -> SiteProblem? {
        if lacksSpace(for: release) { return .noSpace }
        // Nothing is prefetched while the target is stuck.
        if case .stuck(let problem) = progress { return problem }
        // Too little space for one release says nothing about another.
        return hostedProblem == .noSpace ? nil : hostedProblem
    }

    /// Whether the node serves this edition or could activate it at once.
    func canServe(_ edition: Edition) -> Bool {
        served == edition || (target?.edition == edition && progress == .ready)
    }
}

/// Why a node can't get a release.
public enum SiteProblem: UInt8, Hashable, Sendable, CaseIterable {
    /// The disk is too full for the release.
    case noSpace = 1
    /// The disk can't be written.
    case diskFailure = 2
    /// No node that has the release can be reached.
    case unreachable = 3
    /// A file of the release is corrupt on the nodes that have it.
    case damaged = 4
}

extension ReplicaStatus {
    private enum Code {
        static let missing: UInt8 = 0
        static let ready: UInt8 = 1
        static let stuck: UInt8 = 2
    }

    func write(to writer: inout ByteWriter) {
        writer.writeLineage(records.lineage)
        writer.writeInteger(records.digest)
        writer.writeOptional(served) { $0.writeEdition($1) }
        writer.writeOptional(target) { $0.writePublishedRelease($1) }
        switch progress {
        case .missing(let bytes):
            writer.writeInteger(Code.missing)
            writer.writeInteger(bytes)
        case .ready: writer.writeInteger(Code.ready)
        case .stuck(let problem):
            writer.writeInteger(Code.stuck)
            writer.writeInteger(problem.rawValue)
        }
        writer.writeOptional(localSite) { $0.writeLocalSite($1) }
        writer.writeInteger(UInt8(storedPrefixes.count))
        for release in storedPrefixes { writer.writeInteger(release) }
        writer.writeInteger(UInt8(noSpacePrefixes.count))
        for release in noSpacePrefixes { writer.writeInteger(release) }
        guard supportsHostedSites else { return }
        writer.writeInteger(UInt8(hostedPrefixes.count))
        for release in hostedPrefixes { writer.writeInteger(release) }
        guard let horizon = records.tombstoneHorizon else { return }
        writer.writeInteger(horizon)
        if hostedProblem != nil || records.storage != nil { writer.writeInteger(hostedProblem?.rawValue ?? 0) }
        guard let storage = records.storage else { return }
        writer.writeInteger(storage.digest)
        writer.writeInteger(UInt8(storage.isFailing ? 1 : 0))
        target?.stamp?.write(to: &writer)
    }

    /// Decodes a status. Trailing bytes come from a newer version and are ignored.
    init(from reader: inout ByteReader) throws(DecodeError) {
        records.lineage = try reader.readLineage()
        records.digest = try reader.readInteger()
        served = try reader.readOptional { (reader) throws(DecodeError) in try reader.readEdition() }
        target = try reader.readOptional { (reader) throws(DecodeError) in try reader.readPublishedRelease() }
        switch try reader.readInteger(UInt8.self) {
        case Code.missing: progress = .missing(try reader.readInteger())
        case Code.ready: progress = .ready
        // An unknown reason from a newer version still counts as stuck.
        case Code.stuck: progress = .stuck(SiteProblem(rawValue: try reader.readInteger()) ?? .diskFailure)
        default: throw .badValue
        }
        localSite = try reader.readOptional { (reader) throws(DecodeError) in try reader.readLocalSite() }
        storedPrefixes = try Self.readPrefixes(from: &reader, atMost: Self.maxPrefixes)
        // Messages from older versions may end before any of the following fields.
        if reader.readableBytes > 0 { noSpacePrefixes = try Self.readPrefixes(from: &reader, atMost: Self.maxPrefixes) }
        supportsHostedSites = reader.readableBytes > 0
        if supportsHostedSites { hostedPrefixes = try Self.readPrefixes(from: &reader, atMost: Int(UInt8.max)) }
        records.tombstoneHorizon = reader.readableBytes >= 8 ? try reader.readInteger() : nil
        if records.tombstoneHorizon != nil, reader.readableBytes > 0 {
            hostedProblem = SiteProblem(rawValue: try reader.readInteger())
        }
        guard reader.readableBytes >= 9 else { return }
        records.storage = RecordStorage(
            digest: try reader.readInteger(), isFailing: try reader.readInteger(UInt8.self) != 0)
        target?.stamp = try? CausalStamp(from: &reader)
    }

    private static func readPrefixes(
        from reader: inout ByteReader, atMost maxCount: Int
    ) throws(DecodeError) -> [UInt32] {
        let count = try reader.readInteger(UInt8.self)
        guard count <= maxCount else { throw .badValue }
        var prefixes: [UInt32] = []
        for _ in 0..<count { prefixes.append(try reader.readInteger()) }
        return prefixes
    }
}

extension ReleaseID {
    /// The first 32 bits of the ID, enough to tell the releases of a list apart.
    fileprivate var prefix32: UInt32 { UInt32(truncatingIfNeeded: prefix >> 32) }
}

extension ReplicaStatus {
    /// Returns the sorted, unique ID prefixes of these releases.
    static func prefixes(of releases: [ReleaseID]) -> [UInt32] { Set(releases.map(\.prefix32)).sorted() }
}
