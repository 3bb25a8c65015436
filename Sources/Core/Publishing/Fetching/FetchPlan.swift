public import Releases
public import Wire

/// Decides which chunks of a release to request from which peer.
///
/// *Sources* have the complete release; *receivers* are fetching it at the same time as this node. One receiver is each
/// chunk's *relay*: it gets the chunk from a source and passes it on, so the sources send each byte about once. If a
/// relay is too slow, its chunks are requested from the sources instead.
public struct FetchPlan: Sendable {
    /// The size limits and timeouts of a plan.
    public struct Settings: Sendable {
        /// The size of the chunks into which larger objects are split.
        public var chunkBytes: UInt32 = 4 << 20
        /// If at most this many bytes are missing, all come from the sources, which is faster than waiting for relays.
        public var relayThresholdBytes: UInt64 = 256 << 10
        /// The minimum time to wait for relayed chunks after this node's own chunks are done.
        public var minRelayTimeout: Duration = .milliseconds(300)
        /// The maximum number of chunks in one request.
        public var maxChunksPerRequest = 256

        /// Creates the production settings.
        public init() {}
    }

    /// An outstanding request to a peer.
    private struct Request {
        var chunks: [Int]
        /// When the request was made, or when its latest chunk arrived.
        var lastActivity: Instant
    }

    /// All chunks that were missing at the start. All methods identify a chunk by its index in this array.
    public let chunks: [FetchChunk]
    private let settings: Settings
    private let startedAt: Instant
    /// The nodes that fetch the release, this node first.
    private let receivers: [NodeID]
    /// For each chunk, the index of its relay in `receivers`. 0 means that this node gets it from a source.
    private var relays: [UInt16]
    /// The sources that still respond.
    private var sources: [NodeID]

    private var isReceived: [Bool]
    /// For each chunk, the number of outstanding requests that include it.
    private var requestCounts: [UInt8]
    private var requests: [NodeID: Request] = [:]
    /// By chunk index, the sources that lack the chunk or sent it corrupt. Almost always empty.
    private var badSources: [Int: Set<NodeID>] = [:]
    /// For each object whose assembled chunks failed verification: the only source to use now, and those tried before.
    private var pinnedSources: [ObjectID: (current: NodeID, tried: Set<NodeID>)] = [:]
    /// When the last chunk that this node gets directly from the sources was received or requested.
    private var ownChunksDoneAt: Instant?

    /// How many bytes are still to come.
    public private(set) var missingBytes: UInt64
    /// How many objects are still to be received or verified.
    public private(set) var missingObjects: Int
    /// An object that no source has intact, which makes the release unavailable.
    public private(set) var unavailableObject: ObjectID?

    /// Creates a plan to fetch the `missing` objects. `receivers` are the other nodes that are fetching the release.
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

    /// Whether all objects are received and verified.
    public var isComplete: Bool { missingObjects == 0 }

    /// Whether there is still a node that has all of the release.
    public var hasSources: Bool { !sources.isEmpty }

    /// Whether the chunk at this index has been received.
    public func hasReceived(_ chunk: Int) -> Bool { isReceived[chunk] }
}

// Choosing chunks to request.
extension FetchPlan {
    /// Starts a request to a peer and returns its chunk indices, for about `budget` bytes; empty if there is nothing to
    /// request now.
    ///
    /// Call ``finishRequest(_:)`` when the request ends.
    public mutating func startRequest(to node: NodeID, budget: UInt64, at now: Instant) -> [Int] {
        let isSource = sources.contains(node)
        var chosen = isSource ? ownChunks(from: node, budget) : relayedChunks(from: node, budget)
        if isSource, chosen.isEmpty { chosen = overdueChunks(from: node, budget, at: now) }
        guard !chosen.isEmpty else { return [] }
        for chunk in chosen { requestCounts[chunk] += 1 }
        requests[node] = Request(chunks: chosen, lastActivity: now)
        return chosen
    }

    /// Returns unrequested chunks for which this node is the relay, and which it therefore gets from a source.
    private func ownChunks(from source: NodeID, _ budget: UInt64) -> [Int] {
        choose(chunks.indices, budget) { relays[$0] == 0 && requestCounts[$0] == 0 && !isExcluded($0, from: source) }
    }

    /// Returns unrequested chunks for which the given receiver is the relay.
    private func relayedChunks(from node: NodeID, _ budget: UInt64) -> [Int] {
        // With no source left, any peer may be asked for any chunk.
        guard !sources.isEmpty else { return choose(chunks.indices, budget) { requestCounts[$0] == 0 } }
        guard let index = receivers.firstIndex(of: node), index > 0 else { return [] }
        return choose(chunks.indices, budget) { relays[$0] == UInt16(index) && requestCounts[$0] == 0 }
    }

    /// Returns chunks that a relay or another source should have sent by now, last first, because that peer works from
    /// the front.
    private mutating func overdueChunks(from source: NodeID, _ budget: UInt64, at now: Instant) -> [Int] {
        let done = ownChunksDoneAt ?? now
        ownChunksDoneAt = done
        // A node that was slow with its own chunks gives the relays more time for theirs.
        let timeout = max(settings.minRelayTimeout, startedAt.duration(to: done) / 4)
        guard done.duration(to: now) >= timeout else { return [] }
        let recent = Set(requests.values.lazy.filter { $0.lastActivity.duration(to: now) < timeout }.flatMap(\.chunks))
        return choose(chunks.indices.reversed(), budget) {
            requestCounts[$0] < 2 && !recent.contains($0) && !isExcluded($0, from: source)
        }
    }

    /// Returns the first missing chunks that match, up to about `budget` bytes.
    private func choose(_ candidates: some Sequence<Int>, _ budget: UInt64, where isWanted: (Int) -> Bool) -> [Int] {
        var (chosen, bytes) = ([Int](), 0 as UInt64)
        for index in candidates where !isReceived[index] && isWanted(index) {
            chosen.append(index)
            bytes += UInt64(chunks[index].count)
            if bytes >= budget || chosen.count >= settings.maxChunksPerRequest { break }
        }
        return chosen
    }

    /// Whether a chunk must not come from this source: it failed there, or its object is pinned to another source.
    private func isExcluded(_ chunk: Int, from source: NodeID) -> Bool {
        if badSources.isEmpty, pinnedSources.isEmpty { return false }
        if let pinned = pinnedSources[chunks[chunk].object]?.current, pinned != source { return true }
        return badSources[chunk]?.contains(source) ?? false
    }
}

// Recording results.
extension FetchPlan {
    /// Records that a peer is responding to its request, so that its chunks are not overdue.
    public mutating func recordActivity(from node: NodeID, at now: Instant) { requests[node]?.lastActivity = now }

    /// Records a received chunk, and returns true if it completes an object of several chunks.
    ///
    /// The caller must then verify the object and call ``markVerified(_:)`` or ``reject(objectOf:)``. An object of one
    /// chunk must be verified before this call.
    public mutating func markReceived(_ chunk: Int) -> Bool {
        guard !isReceived[chunk] else { return false }
        isReceived[chunk] = true
        missingBytes -= UInt64(chunks[chunk].count)
        guard !chunks[chunk].isWholeObject else {
            missingObjects -= 1
            return false
        }
        return chunksOfSameObject(as: chunk).allSatisfy { isReceived[$0] }
    }

    /// Records that the object this chunk belongs to is complete and matches its hash.
    public mutating func markVerified(_ chunk: Int) { missingObjects -= 1 }

    /// Discards an object of several chunks that does not match its hash.
    ///
    /// The bad chunk can't be identified, so the whole object is requested from one source after another.
    public mutating func reject(objectOf chunk: Int) {
        let object = chunks[chunk].object
        var tried = pinnedSources[object]?.tried ?? []
        if let last = pinnedSources[object]?.current { tried.insert(last) }
        for index in chunksOfSameObject(as: chunk) {
            if isReceived[index] { missingBytes += UInt64(chunks[index].count) }
            (isReceived[index], relays[index]) = (false, 0)
        }
        guard let next = sources.first(where: { !tried.contains($0) }) else {
            unavailableObject = object
            return
        }
        pinnedSources[object] = (next, tried)
    }

    /// Records that a peer lacks a chunk. This only counts against a source, because a receiver may still get the
    /// chunk.
    public mutating func markAbsent(_ chunk: Int, at node: NodeID) {
        if sources.contains(node) { markFailed(chunk, by: node) }
    }

    /// Records that a peer sent a corrupt chunk, or that a source lacks it.
    public mutating func markFailed(_ chunk: Int, by node: NodeID) {
        relays[chunk] = 0
        guard sources.contains(node) else { return }
        if pinnedSources[chunks[chunk].object]?.current == node { return reject(objectOf: chunk) }
        badSources[chunk, default: []].insert(node)
        updateUnavailableObject()
    }

    /// Ends the request to a peer, so that its undelivered chunks can be requested from others.
    public mutating func finishRequest(_ node: NodeID) {
        for chunk in requests.removeValue(forKey: node)?.chunks ?? [] { requestCounts[chunk] -= 1 }
    }

    /// Drops an unresponsive peer. Its chunks are requested from the sources instead.
    public mutating func removePeer(_ node: NodeID) {
        finishRequest(node)
        sources.removeAll { $0 == node }
        if let index = receivers.firstIndex(of: node), index > 0 {
            for chunk in chunks.indices where relays[chunk] == UInt16(index) { relays[chunk] = 0 }
        }
        for object in pinnedSources.filter({ $0.value.current == node }).keys.sorted() {
            if let chunk = chunks.firstIndex(where: { $0.object == object }) { reject(objectOf: chunk) }
        }
        updateUnavailableObject()
    }

    /// Sets `unavailableObject` if a chunk has failed on every remaining source.
    private mutating func updateUnavailableObject() {
        guard !sources.isEmpty else { return }
        let badOnAllSources = badSources.filter { !isReceived[$0.key] && $0.value.isSuperset(of: sources) }
        if let chunk = badOnAllSources.keys.min() { unavailableObject = chunks[chunk].object }
    }

    /// Returns the indices of all chunks of the same object, which are adjacent.
    private func chunksOfSameObject(as chunk: Int) -> Range<Int> {
        let object = chunks[chunk].object
        var (first, end) = (chunk, chunk + 1)
        while first > 0, chunks[first - 1].object == object { first -= 1 }
        while end < chunks.count, chunks[end].object == object { end += 1 }
        return first..<end
    }
}
