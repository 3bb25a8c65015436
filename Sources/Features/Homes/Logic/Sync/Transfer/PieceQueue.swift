public import HomeRecords
public import Wire

/// Assigns the pieces of a release's missing objects to the homes that have it.
///
/// Each piece goes to whichever home asks first, so a faster home sends more. A piece is only requested twice when
/// nothing else is left and its home has been silent for a while.
public struct PieceQueue: Sendable {
    /// The pieces of one request.
    public struct Batch: Hashable, Sendable {
        /// The pieces.
        public let pieces: [ObjectPiece]
        let id: Int
    }

    private struct Assignment: Sendable {
        let batch: Batch
        var homes: [HomeID]
        var since: Instant
    }

    /// How long a request may take before another home gets it too.
    static let stallTimeout = Duration.seconds(2)

    private var waiting: [ObjectPiece] = []
    /// The number of pieces at the start of `waiting` that have been assigned.
    private var assignedCount = 0
    private var assignments: [Assignment] = []
    private var nextID = 0
    /// For each incomplete object: the number of pieces that aren't stored, and the homes that sent the others.
    private var progress: [Int: (missing: Int, homes: Set<HomeID>)] = [:]

    /// Creates an empty queue.
    public init() {}

    /// Adds the object at this position of the manifest.
    /// - Parameter isStored: Whether an earlier transfer has left this piece. It must not be true for all of them.
    public mutating func add(position: Int, size: UInt64, isStored: (ObjectPiece) -> Bool = { _ in false }) {
        let (before, step) = (waiting.count, ObjectMessage.maxBatchSize)
        for offset in stride(from: 0, to: max(size, 1), by: step) {
            let piece = ObjectPiece(position: position, offset: offset, count: Int(min(size - offset, UInt64(step))))
            if size <= step || !isStored(piece) { waiting.append(piece) }
        }
        progress[position] = (waiting.count - before, [])
    }

    /// Returns the next pieces to request from a home; nil if there are none for now.
    public mutating func assign(to home: HomeID, at now: Instant) -> Batch? {
        var (pieces, size) = ([ObjectPiece](), 0)
        for piece in waiting[assignedCount...].prefix(ObjectMessage.maxPieceCount) {
            size += piece.count
            guard size <= ObjectMessage.maxBatchSize else { break }
            pieces.append(piece)
        }
        guard pieces.isEmpty else {
            (assignedCount, nextID) = (assignedCount + pieces.count, nextID + 1)
            let batch = Batch(pieces: pieces, id: nextID)
            assignments.append(Assignment(batch: batch, homes: [home], since: now))
            return batch
        }
        let stalled = assignments.firstIndex {
            $0.homes.isEmpty || !$0.homes.contains(home) && $0.since.advanced(by: Self.stallTimeout) <= now
        }
        guard let stalled else { return nil }
        assignments[stalled].homes.append(home)
        assignments[stalled].since = now
        return assignments[stalled].batch
    }

    /// Records that a home won't answer a request.
    public mutating func cancel(_ batch: Batch, of home: HomeID) {
        guard let index = assignments.firstIndex(where: { $0.batch.id == batch.id }) else { return }
        assignments[index].homes.removeAll { $0 == home }
    }

    /// Records the response to a request. Returns false if another home was faster.
    public mutating func receive(_ batch: Batch) -> Bool {
        guard let index = assignments.firstIndex(where: { $0.batch.id == batch.id }) else { return false }
        assignments.remove(at: index)
        return true
    }

    /// Records that a piece is stored. If it was its object's last one, returns the homes that sent the object.
    public mutating func didStore(_ piece: ObjectPiece, from home: HomeID) -> Set<HomeID>? {
        guard var object = progress[piece.position] else { return nil }
        object.missing -= 1
        object.homes.insert(home)
        progress[piece.position] = object.missing == 0 ? nil : object
        return object.missing == 0 ? object.homes : nil
    }
}
