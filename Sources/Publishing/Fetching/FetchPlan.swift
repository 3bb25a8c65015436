public import Releases
public import Wire

/// Which piece of a release to ask whom for.
///
/// Sources have all of the release; receivers fetch it at the same time as this node. Each piece has one first receiver, which
/// gets it from a source and passes it on. So a source sends each byte about once, however many want it. Who does not pass on in
/// time is passed over: its pieces then come from the sources, too.
public struct FetchPlan: Sendable {
    /// The sizes and times that a plan goes by.
    public struct Settings: Sendable {
        /// Larger objects travel in pieces of this size.
        public var chunkBytes: UInt32 = 4 << 20
        /// If no more than this is missing, all of it comes from the sources: that is quicker than to wait for others.
        public var relayThresholdBytes: UInt64 = 256 << 10
        /// How long after its own pieces a node waits for those of others at least.
        public var minRelayTimeout: Duration = .milliseconds(300)
        /// No request names more pieces.
        public var maxChunksPerRequest = 256

        /// The values for real nodes.
        public init() {}
    }

    /// Pieces that a node was asked for and has not given yet.
    private struct Request {
        var chunks: [Int]
        /// When it was made, or when the last piece came.
        var lastActivity: Instant
    }

    /// All that was missing at the beginning. Others name a piece by its place here.
    public let chunks: [FetchChunk]
    private let settings: Settings
    private let startedAt: Instant
    /// This node first.
    private let receivers: [NodeID]
    /// The place of each piece's first receiver in `receivers`.
    private var relays: [UInt16]
    /// The sources that still answer.
    private var sources: [NodeID]

    private var isReceived: [Bool]
    /// How many nodes each piece is asked of now.
    private var requestCounts: [UInt8]
    private var requests: [NodeID: Request] = [:]
    /// Sources that do not have a piece, or have it damaged. Hardly ever is there one.
    private var badSources: [Int: Set<NodeID>] = [:]
    /// Objects whose pieces did not fit together: the source that is asked for all of them now, and those asked before.
    private var pinnedSources: [ObjectID: (now: NodeID, before: Set<NodeID>)] = [:]
    /// When all pieces that this node is to get from the sources had come or been asked for.
    private var ownChunksDoneAt: Instant?

    /// How many bytes are still to come.
    public private(set) var missingBytes: UInt64
    /// How many objects are still to come, or to be checked.
    public private(set) var missingObjects: Int
    /// An object that none of the sources has undamaged: the release can't be had.
    public private(set) var unavailableObject: ObjectID?

    /// A plan to get what is `missing`. `receivers` are the others that fetch the release now.
    public init(
        missing: [ReleaseTransfer.MissingObject], localNode: NodeID, sources: [NodeID], receivers: [NodeID],
        settings: Settings = Settings(),
        at now: Instant
    ) {
        let chunks = FetchChunk.split(missing, atMost: settings.chunkBytes)
        let bytes = missing.reduce(0) { $0 + $1.size }
        let nodes = [localNode] + receivers.filter { $0 != localNode }.prefix(Int(UInt16.max) - 1)
        let usesRelays = bytes > settings.relayThresholdBytes && nodes.count > 1
        relays = chunks.map { usesRelays ? UInt16($0.relayIndex(among: nodes)) : 0 }
        isReceived = Array(repeating: false, count: chunks.count)
        requestCounts = Array(repeating: 0, count: chunks.count)
        (self.chunks, self.settings, startedAt, self.receivers, self.sources) = (chunks, settings, now, nodes, sources)
        (missingBytes, missingObjects) = (bytes, missing.count)
    }

    /// Whether all objects are here and checked.
    public var isComplete: Bool { missingObjects == 0 }

    /// Whether there is still a node that has all of the release.
    public var hasSources: Bool { !sources.isEmpty }

    /// Whether a piece has come.
    public func has(_ chunk: Int) -> Bool { isReceived[chunk] }
}

// What to ask for.
extension FetchPlan {
    /// The pieces to ask a node for now, of about `budget` bytes together; empty if there is nothing at the moment.
    ///
    /// It is one request: ``settle(_:)`` ends it.
    public mutating func startRequest(to node: NodeID, budget: UInt64, at now: Instant) -> [Int] {
        let isSource = sources.contains(node)
        var chosen = isSource ? ownChunks(from: node, budget) : relayedChunks(from: node, budget)
        if isSource, chosen.isEmpty { chosen = overdueChunks(from: node, budget, at: now) }
        guard !chosen.isEmpty else { return [] }
        for chunk in chosen { requestCounts[chunk] += 1 }
        requests[node] = Request(chunks: chosen, lastActivity: now)
        return chosen
    }

    private func ownChunks(from source: NodeID, _ budget: UInt64) -> [Int] {
        choose(chunks.indices, budget) { relays[$0] == 0 && requestCounts[$0] == 0 && !isExcluded($0, from: source) }
    }

    private func relayedChunks(from node: NodeID, _ budget: UInt64) -> [Int] {
        // Without sources, whoever has something is welcome.
        guard !sources.isEmpty else { return choose(chunks.indices, budget) { requestCounts[$0] == 0 } }
        guard let index = receivers.firstIndex(of: node), index > 0 else { return [] }
        return choose(chunks.indices, budget) { relays[$0] == UInt16(index) && requestCounts[$0] == 0 }
    }

    /// What others should have passed on by now, or another source should have sent. The last ones first: who is at work on them
    /// begins with the first.
    private mutating func overdueChunks(from source: NodeID, _ budget: UInt64, at now: Instant) -> [Int] {
        let done = ownChunksDoneAt ?? now
        ownChunksDoneAt = done
        // Who needed long for its own pieces gives the others more time for theirs.
        let timeout = max(settings.minRelayTimeout, startedAt.duration(to: done) / 4)
        guard done.duration(to: now) >= timeout else { return [] }
        let recent = Set(requests.values.lazy.filter { $0.lastActivity.duration(to: now) < timeout }.flatMap(\.chunks))
        return choose(chunks.indices.reversed(), budget) {
            requestCounts[$0] < 2 && !recent.contains($0) && !isExcluded($0, from: source)
        }
    }

    private func choose(_ candidates: some Sequence<Int>, _ budget: UInt64, where isWanted: (Int) -> Bool) -> [Int] {
        var (chosen, bytes) = ([Int](), 0 as UInt64)
        for index in candidates where !isReceived[index] && isWanted(index) {
            chosen.append(index)
            bytes += UInt64(chunks[index].count)
            if bytes >= budget || chosen.count >= settings.maxChunksPerRequest { break }
        }
        return chosen
    }

    private func isExcluded(_ chunk: Int, from source: NodeID) -> Bool {
        if badSources.isEmpty, pinnedSources.isEmpty { return false }
        if let only = pinnedSources[chunks[chunk].object]?.now, only != source { return true }
        return badSources[chunk]?.contains(source) ?? false
    }
}

// What came of it.
extension FetchPlan {
    /// A node is sending what it was asked for: it need not be passed over.
    public mutating func recordActivity(from node: NodeID, at now: Instant) { requests[node]?.lastActivity = now }

    /// A piece has come. True if it was the last one of an object that comes in several: that is to be checked now, and then
    /// ``checked(_:)`` or ``reject(objectOf:)`` tells the result. An object in one piece was checked before.
    public mutating func markReceived(_ chunk: Int) -> Bool {
        guard !isReceived[chunk] else { return false }
        isReceived[chunk] = true
        missingBytes -= UInt64(chunks[chunk].count)
        guard !chunks[chunk].isWholeObject else {
            missingObjects -= 1
            return false
        }
        return chunkRange(ofObjectOf: chunk).allSatisfy { isReceived[$0] }
    }

    /// The object that this piece belongs to is whole and right.
    public mutating func markVerified(_ chunk: Int) { missingObjects -= 1 }

    /// The object that this piece belongs to came in several, and they are not what its name stands for. Nobody can say whose
    /// piece was wrong, so one source after the other is asked for all of them.
    public mutating func reject(objectOf chunk: Int) {
        let object = chunks[chunk].object
        var tried = pinnedSources[object]?.before ?? []
        if let last = pinnedSources[object]?.now { tried.insert(last) }
        for index in chunkRange(ofObjectOf: chunk) {
            if isReceived[index] { missingBytes += UInt64(chunks[index].count) }
            (isReceived[index], relays[index]) = (false, 0)
        }
        guard let next = sources.first(where: { !tried.contains($0) }) else {
            unavailableObject = object
            return
        }
        pinnedSources[object] = (next, tried)
    }

    /// A node does not have a piece. A receiver may get it yet.
    public mutating func markAbsent(_ chunk: Int, at node: NodeID) {
        if sources.contains(node) { markFailed(chunk, by: node) }
    }

    /// What a node gave is damaged, or it is a source and has nothing to give.
    public mutating func markFailed(_ chunk: Int, by node: NodeID) {
        relays[chunk] = 0
        guard sources.contains(node) else { return }
        if pinnedSources[chunks[chunk].object]?.now == node { return reject(objectOf: chunk) }
        badSources[chunk, default: []].insert(node)
        updateUnavailableObject()
    }

    /// The request to a node is over. What it has not given can be asked of others.
    public mutating func finishRequest(_ node: NodeID) {
        for chunk in requests.removeValue(forKey: node)?.chunks ?? [] { requestCounts[chunk] -= 1 }
    }

    /// A node does not answer any more: the sources do its part.
    public mutating func removePeer(_ node: NodeID) {
        finishRequest(node)
        sources.removeAll { $0 == node }
        if let index = receivers.firstIndex(of: node), index > 0 {
            for chunk in chunks.indices where relays[chunk] == UInt16(index) { relays[chunk] = 0 }
        }
        for object in pinnedSources.filter({ $0.value.now == node }).keys.sorted() {
            if let chunk = chunks.firstIndex(where: { $0.object == object }) { reject(objectOf: chunk) }
        }
        updateUnavailableObject()
    }

    private mutating func updateUnavailableObject() {
        guard !sources.isEmpty else { return }
        let everywhere = badSources.filter { !isReceived[$0.key] && $0.value.isSuperset(of: sources) }
        if let chunk = everywhere.keys.min() { unavailableObject = chunks[chunk].object }
    }

    /// The pieces of one object lie side by side.
    private func chunkRange(ofObjectOf chunk: Int) -> Range<Int> {
        let object = chunks[chunk].object
        var (first, end) = (chunk, chunk + 1)
        while first > 0, chunks[first - 1].object == object { first -= 1 }
        while end < chunks.count, chunks[end].object == object { end += 1 }
        return first..<end
    }
}
