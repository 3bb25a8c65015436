internal import Releases
internal import Wire

/// What a node tells the others of its site.
struct Standing: Hashable, Sendable {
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
    var records: UInt64 = 0
    /// What visitors get; nil as long as nobody has published in this cluster.
    var served: Edition?
    /// What is to be served next, or is served.
    var goal: PublishedRelease?
    var progress = Progress.ready
    /// What it serves, or would, as long as nobody has published.
    var own: OwnSite?
    /// The beginnings of the names of the listed releases that are on its disk, in their order.
    var held: [UInt32] = []
    /// The same of those for which its disk has no room.
    var crowded: [UInt32] = []
    /// The beginnings of the names of the releases on its disk that belong to sites of hosts.
    var hosted: [UInt32] = []
    /// Whether it knows that hosts can have sites of their own. Earlier versions don't.
    var knowsHosts = true
    /// Its ``Removals/horizon``; nil for an earlier version, which forgets no removal.
    var horizon: UInt64? = 0

    /// So many releases the main site may have on its list.
    static let mostBeginnings = ReleaseList.length + ReleaseList.brought
    /// So many fit into a datagram with everything else.
    static let mostHosted = HostedSites.most * (HostedSites.length + 2)

    /// Whether all files of a release are on its disk.
    func holds(_ release: ReleaseID) -> Bool {
        held.contains(release.beginning) || hosted.contains(release.beginning)
    }

    /// Whether its disk has no room for a release.
    func lacksRoom(for release: ReleaseID) -> Bool { crowded.contains(release.beginning) }

    /// Whether it could serve this release at once, or does.
    func has(_ edition: Edition) -> Bool { served == edition || (goal?.edition == edition && progress == .ready) }
}

/// Why a node can't get a release.
public enum SiteProblem: UInt8, Hashable, Sendable, CaseIterable {
    /// There is no room for it.
    case noSpace = 1
    /// The disk can't be written.
    case diskFails = 2
    /// No connection to those who have it.
    case unreachable = 3
    /// Those who have it have a damaged file.
    case damaged = 4
}

extension Standing {
    private enum Code {
        static let missing: UInt8 = 0
        static let ready: UInt8 = 1
        static let stuck: UInt8 = 2
    }

    func write(to writer: inout ByteWriter) {
        writer.lineage(lineage)
        writer.integer(records)
        writer.optional(served) { $0.edition($1) }
        writer.optional(goal) { $0.published($1) }
        switch progress {
        case .missing(let bytes):
            writer.integer(Code.missing)
            writer.integer(bytes)
        case .ready: writer.integer(Code.ready)
        case .stuck(let problem):
            writer.integer(Code.stuck)
            writer.integer(problem.rawValue)
        }
        writer.optional(own) { $0.own($1) }
        writer.integer(UInt8(held.count))
        for release in held { writer.integer(release) }
        writer.integer(UInt8(crowded.count))
        for release in crowded { writer.integer(release) }
        guard knowsHosts else { return }
        writer.integer(UInt8(hosted.count))
        for release in hosted { writer.integer(release) }
        if let horizon { writer.integer(horizon) }
    }

    /// Reads what `write` has written. Bytes behind it are a newer version's.
    init(from reader: inout ByteReader) throws(DecodeError) {
        lineage = try reader.lineage()
        records = try reader.integer()
        served = try reader.optional { (reader) throws(DecodeError) in try reader.edition() }
        goal = try reader.optional { (reader) throws(DecodeError) in try reader.published() }
        switch try reader.integer(UInt8.self) {
        case Code.missing: progress = .missing(try reader.integer())
        case Code.ready: progress = .ready
        // A reason of a newer version is one, too.
        case Code.stuck: progress = .stuck(SiteProblem(rawValue: try reader.integer()) ?? .diskFails)
        default: throw .badValue
        }
        own = try reader.optional { (reader) throws(DecodeError) in try reader.own() }
        held = try Self.beginnings(from: &reader, atMost: Self.mostBeginnings)
        // Older versions say no more.
        if reader.count > 0 { crowded = try Self.beginnings(from: &reader, atMost: Self.mostBeginnings) }
        knowsHosts = reader.count > 0
        if knowsHosts { hosted = try Self.beginnings(from: &reader, atMost: Int(UInt8.max)) }
        horizon = reader.count >= 8 ? try reader.integer() : nil
    }

    private static func beginnings(
        from reader: inout ByteReader, atMost most: Int
    ) throws(DecodeError) -> [UInt32] {
        let count = try reader.integer(UInt8.self)
        guard count <= most else { throw .badValue }
        var beginnings: [UInt32] = []
        for _ in 0..<count { beginnings.append(try reader.integer()) }
        return beginnings
    }
}

extension ReleaseID {
    /// Enough to tell the releases of a list apart.
    fileprivate var beginning: UInt32 { UInt32(truncatingIfNeeded: prefix >> 32) }
}

extension Standing {
    /// What is said of these releases.
    static func beginnings(of releases: [ReleaseID]) -> [UInt32] { Set(releases.map(\.beginning)).sorted() }
}
