public import Releases
internal import Wire

/// What the next worker must know about a source's branch. All nodes and homes have it.
public struct SourceState: Hashable, Sendable {
    /// The latest revision whose build has begun, until it is published.
    public struct Attempt: Hashable, Sendable {
        /// The revision.
        public var revision: SourceRevision
        /// The ``SourceScheduler/Settings/recipe`` of the build.
        var recipe: UInt64
        /// How many builds have begun, without those that the network has ended.
        public var count: UInt8 = 0
        /// Whether a build has begun and not ended. Its worker may be dead.
        public var isRunning = false
        /// When the last build began, as Unix time in seconds; 0 if unknown.
        public var time: UInt64 = 0

        /// Whether no further build follows by itself.
        public var isExhausted: Bool { count >= SourceScheduler.maxAttempts }
    }

    /// The last revision that was published.
    public struct Publication: Hashable, Sendable {
        /// The revision. Its ID is abbreviated if it was taken from a release's origin.
        public var revision: SourceRevision
        /// The ``SourceScheduler/Settings/recipe`` of the build.
        public var recipe: UInt64
        /// Its release.
        public var release: ReleaseID
        /// When it was published, as Unix time in seconds; 0 if unknown.
        public var time: UInt64
        /// Whether a worker has seen another release replace it.
        public var wasReplaced = false
    }

    /// What `bramble source deploy` has asked for, until it is published.
    enum Demand: UInt8 {
        case none, rebuild, rebuildUnchecked
    }

    /// The max number of ``knownReleases``: several full release lists.
    private static let maxKnownReleases = 48

    /// The build that is running, will be retried, or has failed for good.
    public internal(set) var attempt: Attempt?
    /// The last revision that was published.
    public internal(set) var published: Publication?
    /// Why the last build failed; nil once a later one is published.
    public internal(set) var buildProblem: String?
    /// Why the source can't be read; nil if it can.
    public internal(set) var fetchProblem: String?
    /// What repairs the last problem of each kind. Earlier versions don't store these.
    var buildRemedy: SourceRemedy?
    var fetchRemedy: SourceRemedy?
    /// The number of the last ``DeployRequest`` that a worker has taken.
    public internal(set) var startedRequest: UInt64 = 0
    /// The number of the last ``DeployRequest`` that has a result.
    public internal(set) var finishedRequest: UInt64 = 0
    var demand = Demand.none
    /// The prefixes of the releases that workers have made or seen, newest first. If one of them becomes live, that is
    /// a rollback. Any other release of a source comes from a worker whose state was lost.
    private(set) var knownReleases: [UInt64] = []

    /// What repairs `fetchProblem`, or else `buildProblem`.
    public var remedy: SourceRemedy? { fetchProblem != nil ? fetchRemedy : buildProblem != nil ? buildRemedy : nil }

    /// Decodes a state. A missing or malformed one is that of a new source. Trailing bytes are ignored.
    public init(_ bytes: [UInt8]? = nil) {
        var reader = ByteReader(bytes ?? [])
        do { try read(from: &reader) } catch { if bytes != nil { self = SourceState() } }
    }

    mutating func remember(_ releases: [ReleaseID]) {
        var seen: Set<UInt64> = []
        let distinct = (releases.map(\.prefix) + knownReleases).filter { seen.insert($0).inserted }
        knownReleases = Array(distinct.prefix(Self.maxKnownReleases))
    }

    mutating func forget(_ release: ReleaseID) { knownReleases.removeAll { $0 == release.prefix } }

    private mutating func read(from reader: inout ByteReader) throws(DecodeError) {
        attempt = try reader.readOptional { (reader) throws(DecodeError) in
            Attempt(
                revision: try reader.readRevision(), recipe: try reader.readInteger(), count: try reader.readInteger(),
                isRunning: try reader.readBoolean(), time: try reader.readCounter())
        }
        published = try reader.readOptional { (reader) throws(DecodeError) in
            Publication(
                revision: try reader.readRevision(), recipe: try reader.readInteger(),
                release: try reader.readRelease(), time: try reader.readCounter(), wasReplaced: try reader.readBoolean()
            )
        }
        (buildProblem, fetchProblem) = (try reader.readMessage(), try reader.readMessage())
        (startedRequest, finishedRequest) = (try reader.readCounter(), try reader.readCounter())
        demand = Demand(rawValue: try reader.readInteger()) ?? .rebuild
        for _ in 0..<(try reader.readInteger(UInt8.self)) { knownReleases.append(try reader.readInteger()) }
        buildRemedy = try? reader.readOptional { (reader) throws(DecodeError) in try SourceRemedy(from: &reader) }
        fetchRemedy = try? reader.readOptional { (reader) throws(DecodeError) in try SourceRemedy(from: &reader) }
    }

    /// The stored form.
    public var bytes: [UInt8] {
        var writer = ByteWriter(capacity: 512)
        writer.writeOptional(attempt) { writer, attempt in
            writer.writeRevision(attempt.revision)
            writer.writeInteger(attempt.recipe)
            writer.writeBytes([attempt.count, attempt.isRunning ? 1 : 0])
            writer.writeInteger(attempt.time)
        }
        writer.writeOptional(published) { writer, published in
            writer.writeRevision(published.revision)
            writer.writeInteger(published.recipe)
            writer.writeBytes(published.release.bytes)
            writer.writeInteger(published.time)
            writer.writeBytes([published.wasReplaced ? 1 : 0])
        }
        writer.writeMessage(buildProblem)
        writer.writeMessage(fetchProblem)
        writer.writeInteger(startedRequest)
        writer.writeInteger(finishedRequest)
        writer.writeBytes([demand.rawValue, UInt8(clamping: knownReleases.count)])
        for release in knownReleases { writer.writeInteger(release) }
        guard buildRemedy != nil || fetchRemedy != nil else { return writer.bytes }
        for remedy in [buildRemedy, fetchRemedy] { writer.writeOptional(remedy) { $1.write(to: &$0) } }
        return writer.bytes
    }
}

/// The latest `bramble source deploy`. Any node writes it, so it is stored apart from the worker's state.
public struct DeployRequest: Hashable, Sendable {
    /// Higher than that of every earlier request; 0 for none.
    public let number: UInt64
    /// Whether to publish a site even if it looks incomplete.
    public let skipsChecks: Bool

    /// Creates a request.
    public init(number: UInt64, skipsChecks: Bool = false) { (self.number, self.skipsChecks) = (number, skipsChecks) }

    /// Decodes a request. A missing or malformed one has the number 0.
    public init(_ bytes: [UInt8]?) {
        var reader = ByteReader(bytes ?? [])
        self.init(number: (try? reader.readCounter()) ?? 0, skipsChecks: (try? reader.readBoolean()) ?? false)
    }

    /// The stored form.
    public var bytes: [UInt8] {
        var writer = ByteWriter()
        writer.writeInteger(number)
        writer.writeBytes([skipsChecks ? 1 : 0])
        return writer.bytes
    }
}
