internal import Releases
internal import Wire

/// What a node tells the others of its site.
struct ReplicaStatus: Hashable, Sendable {
    /// How far it is with the release that is to be current.
    enum Progress: Hashable, Sendable {
        /// So many bytes are missing; all bits set while that is not known.
        case missing(UInt64)
        /// All of it is on the disk: it can be served at any moment.
        case ready
        /// It can't get it as things are.
        case stuck(SiteProblem)
    }

    var lineage = Lineage()
    /// The mark of its shared records.
    var recordsDigest: UInt64 = 0
    /// What visitors get; nil as long as nobody has published in this cluster.
    var served: Edition?
    /// What is to be served next, or is served.
    var target: PublishedRelease?
    var progress = Progress.ready
    /// What it serves, or would, as long as nobody has published.
    var localSite: LocalSite?
    /// The beginnings of the names of the listed releases that are on its disk, in their order.
    var storedPrefixes: [UInt32] = []
    /// The same of those for which its disk has no room.
    var noSpacePrefixes: [UInt32] = []
    /// The beginnings of the names of the releases on its disk that belong to sites of hosts.
    var hostedPrefixes: [UInt32] = []
    /// Whether it knows that hosts can have sites of their own. Earlier versions don't.
    var supportsHostedSites = true
    /// Its ``Tombstones/horizon``; nil for an earlier version, which forgets no removal.
    var tombstoneHorizon: UInt64? = 0

    /// So many releases the main site may have on its list.
    static let maxPrefixes = ReleaseList.maxReleases + ReleaseList.maxUnnumbered
    /// So many fit into a datagram with everything else.
    static let maxHostedPrefixes = HostedSites.maxSites * (HostedSites.maxReleases + 2)

    /// Whether all files of a release are on its disk.
    func holds(_ release: ReleaseID) -> Bool {
        storedPrefixes.contains(release.prefix32) || hostedPrefixes.contains(release.prefix32)
    }

    /// Whether its disk has no room for a release.
    func lacksSpace(for release: ReleaseID) -> Bool { noSpacePrefixes.contains(release.prefix32) }

    /// Whether it could serve this release at once, or does.
    func canServe(_ edition: Edition) -> Bool {
        served == edition || (target?.edition == edition && progress == .ready)
    }
}

/// Why a node can't get a release.
public enum SiteProblem: UInt8, Hashable, Sendable, CaseIterable {
    /// There is no room for it.
    case noSpace = 1
    /// The disk can't be written.
    case diskFailure = 2
    /// No connection to those who have it.
    case unreachable = 3
    /// Those who have it have a damaged file.
    case damaged = 4
}

extension ReplicaStatus {
    private enum Code {
        static let missing: UInt8 = 0
        static let ready: UInt8 = 1
        static let stuck: UInt8 = 2
    }

    func write(to writer: inout ByteWriter) {
        writer.lineage(lineage)
        writer.writeInteger(recordsDigest)
        writer.optional(served) { $0.edition($1) }
        writer.optional(target) { $0.publishedRelease($1) }
        switch progress {
        case .missing(let bytes):
            writer.writeInteger(Code.missing)
            writer.writeInteger(bytes)
        case .ready: writer.writeInteger(Code.ready)
        case .stuck(let problem):
            writer.writeInteger(Code.stuck)
            writer.writeInteger(problem.rawValue)
        }
        writer.optional(localSite) { $0.localSite($1) }
        writer.writeInteger(UInt8(storedPrefixes.count))
        for release in storedPrefixes { writer.writeInteger(release) }
        writer.writeInteger(UInt8(noSpacePrefixes.count))
        for release in noSpacePrefixes { writer.writeInteger(release) }
        guard supportsHostedSites else { return }
        writer.writeInteger(UInt8(hostedPrefixes.count))
        for release in hostedPrefixes { writer.writeInteger(release) }
        if let tombstoneHorizon { writer.writeInteger(tombstoneHorizon) }
    }

    /// Reads what `write` has written. Bytes behind it are a newer version's.
    init(from reader: inout ByteReader) throws(DecodeError) {
        lineage = try reader.lineage()
        recordsDigest = try reader.readInteger()
        served = try reader.optional { (reader) throws(DecodeError) in try reader.edition() }
        target = try reader.optional { (reader) throws(DecodeError) in try reader.publishedRelease() }
        switch try reader.readInteger(UInt8.self) {
        case Code.missing: progress = .missing(try reader.readInteger())
        case Code.ready: progress = .ready
        // A reason of a newer version is one, too.
        case Code.stuck: progress = .stuck(SiteProblem(rawValue: try reader.readInteger()) ?? .diskFailure)
        default: throw .badValue
        }
        localSite = try reader.optional { (reader) throws(DecodeError) in try reader.localSite() }
        storedPrefixes = try Self.readPrefixes(from: &reader, atMost: Self.maxPrefixes)
        // Older versions say no more.
        if reader.readableBytes > 0 { noSpacePrefixes = try Self.readPrefixes(from: &reader, atMost: Self.maxPrefixes) }
        supportsHostedSites = reader.readableBytes > 0
        if supportsHostedSites { hostedPrefixes = try Self.readPrefixes(from: &reader, atMost: Int(UInt8.max)) }
        tombstoneHorizon = reader.readableBytes >= 8 ? try reader.readInteger() : nil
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
    /// Enough to tell the releases of a list apart.
    fileprivate var prefix32: UInt32 { UInt32(truncatingIfNeeded: prefix >> 32) }
}

extension ReplicaStatus {
    /// What is said of these releases.
    static func prefixes(of releases: [ReleaseID]) -> [UInt32] { Set(releases.map(\.prefix32)).sorted() }
}
