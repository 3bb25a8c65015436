internal import Synchronization

/// An inbound transfer of a release: tracks which objects the store is missing and which have arrived from peers.
///
/// While the transfer is open, garbage collection keeps all objects of its release. Received data is readable at once
/// through ``ObjectStore/read(_:size:at:into:)``, even before it is durable, so peers don't wait for this node's disk.
/// Large objects arrive in parts, in any order. Calls block on disk I/O and are thread-safe.
public final class ReleaseTransfer: Sendable {
    /// An object that the store is missing.
    public struct MissingObject: Hashable, Sendable {
        /// The object's content hash.
        public let id: ObjectID
        /// The object's size in bytes.
        public let size: UInt64

        /// Creates an entry for the object `id` of `size` bytes.
        public init(id: ObjectID, size: UInt64) {
            self.id = id
            self.size = size
        }
    }

    /// The manifest of the release being transferred.
    public let manifest: Manifest
    /// The objects that were missing when the transfer started, deduplicated and sorted by ID.
    public let missing: [MissingObject]
    let directory: StoreDirectory
    private let state: Mutex<State>

    /// The state of an object within this transfer.
    enum ObjectStatus: Equatable {
        /// The object is not part of this transfer.
        case notIncluded
        /// The object, or the requested range of it, has not arrived yet.
        case pending
        /// The data is readable from the temporary file with this name.
        case temporaryFile(String)
        /// The object is committed to the store.
        case stored
    }

    private struct State {
        /// For each index in `missing`, whether the object is committed to the store.
        var stored: [Bool]
        /// The temporary files of objects that are complete and verified but not yet durable, by index in `missing`.
        var staged: [Int: String] = [:]
        /// The indices of the staged objects that no commit has picked up yet.
        var uncommitted: [Int] = []
        var uncommittedBytes: UInt64 = 0
        /// The objects that are being received in parts, by index in `missing`.
        var partial: [Int: PartialObject] = [:]
    }

    /// `partialObjects` are the partly received objects of earlier transfers, which this one resumes.
    init(
        _ manifest: Manifest, missing: [MissingObject], partialObjects: [ObjectID: PartialObject],
        directory: StoreDirectory
    ) {
        self.manifest = manifest
        self.missing = missing
        self.directory = directory
        var state = State(stored: Array(repeating: false, count: missing.count))
        for (index, item) in missing.enumerated() { state.partial[index] = partialObjects[item.id] }
        self.state = Mutex(state)
    }

    /// Whether this part of a multi-part object has already been received.
    public func hasPart(of id: ObjectID, at offset: UInt64, count: UInt64) -> Bool {
        guard let index = index(of: id) else { return false }
        return state.withLock { $0.partial[index] }?.hasReceived(offset..<(offset + count)) ?? false
    }

    /// Whether this byte range of one of the missing objects has yet to arrive.
    public func lacksPart(of id: ObjectID, at offset: UInt64, count: UInt64) -> Bool {
        status(of: id, offset..<(offset + count)) == .pending
    }

    /// The number and total size of the staged objects that no commit has picked up yet.
    public var uncommitted: (objects: Int, bytes: UInt64) {
        state.withLock { ($0.uncommitted.count, $0.uncommittedBytes) }
    }

    /// Verifies and stages a complete object. Returns false and stores nothing if the bytes don't hash to `id` or the
    /// object is not part of this transfer.
    public func add(_ bytes: UnsafeRawBufferPointer, as id: ObjectID) throws(StoreError) -> Bool {
        var hash = StreamingHash()
        hash.update(bytes)
        guard hash.finish() == id.digest, let index = index(of: id) else { return false }
        let file = try directory.createTemporary()
        do throws(StoreError) { try directory.write(bytes, to: file) } catch {
            try? directory.remove(file.name)
            throw error
        }
        try stage(file.name, at: index)
        return true
    }

    /// Writes bytes of a multi-part object. They are dropped if the object is already complete.
    public func write(_ bytes: UnsafeRawBufferPointer, of id: ObjectID, at offset: UInt64) throws(StoreError) {
        guard let index = index(of: id), offset + UInt64(bytes.count) <= missing[index].size else { return }
        try partialObject(at: index)?.write(bytes, at: offset, in: directory)
    }

    /// Returns the partial object at this index of `missing`, creating it if needed; nil if the object is complete.
    private func partialObject(at index: Int) throws(StoreError) -> PartialObject? {
        let (existing, isComplete) = state.withLock { ($0.partial[index], $0.stored[index] || $0.staged[index] != nil) }
        if existing != nil || isComplete { return existing }
        let created = PartialObject(try directory.createTemporary())
        let object: PartialObject? = state.withLock { state in
            if state.partial[index] == nil, !state.stored[index], state.staged[index] == nil {
                state.partial[index] = created
            }
            return state.partial[index]
        }
        if object !== created { try directory.remove(created.file.name) }
        return object
    }

    /// Marks a part as fully written, so that peers can read it. Only the complete object can be verified, not a part.
    public func finishPart(of id: ObjectID, at offset: UInt64, count: UInt64) {
        guard let index = index(of: id) else { return }
        state.withLock { $0.partial[index] }?.markReceived(offset..<(offset + count))
    }

    /// The result of verifying a multi-part object.
    public enum VerificationResult: Sendable {
        /// The content matches the object's hash.
        case valid
        /// The content doesn't match the hash and was discarded.
        case corrupt
        /// Another call is verifying the object or already has.
        case alreadyHandled
    }

    /// Verifies an object after its last part has arrived, and stages it if it is valid.
    public func finishObject(_ id: ObjectID) throws(StoreError) -> VerificationResult {
        guard let index = index(of: id), let object = state.withLock({ $0.partial[index] }), object.close() else {
            return .alreadyHandled
        }
        let name = object.file.name
        guard let file = try directory.open(name) else { throw .objectMissing(id) }
        let hash = try directory.withStoreError("read", name) {
            try ObjectBatch(directory).hash(file.fd, limit: missing[index].size + 1)
        }
        guard hash == id else {
            state.withLock { _ = $0.partial.removeValue(forKey: index) }
            try directory.remove(name)
            return .corrupt
        }
        try stage(name, at: index)
        return .valid
    }

    /// Queues a verified temporary file for the next commit, or deletes it if the object has already arrived.
    private func stage(_ name: String, at index: Int) throws(StoreError) {
        let isFirst = state.withLock { state in
            guard !state.stored[index], state.staged[index] == nil else { return false }
            state.staged[index] = name
            state.uncommitted.append(index)
            state.uncommittedBytes += missing[index].size
            state.partial[index] = nil
            return true
        }
        if !isFirst { try directory.remove(name) }
    }

    /// Makes all staged objects durable and moves them into the store.
    public func commit() throws(StoreError) {
        let staged = state.withLock { state in
            defer { (state.uncommitted, state.uncommittedBytes) = ([], 0) }
            return state.uncommitted.compactMap { index in state.staged[index].map { (index: index, file: $0) } }
        }
        var batch = ObjectBatch(directory)
        for object in staged { batch.add(object.file, as: missing[object.index].id) }
        do throws(StoreError) { try batch.commit() } catch {
            batch.discard()
            throw error
        }
        state.withLock { state in
            for object in staged {
                state.stored[object.index] = true
                state.staged[object.index] = nil
            }
        }
    }

    /// Commits the remaining objects and saves the manifest. Throws if an object is still missing.
    public func complete() throws(StoreError) {
        try commit()
        if let firstMissing = state.withLock({ $0.stored.firstIndex(of: false) }) {
            throw .objectMissing(missing[firstMissing].id)
        }
        // Garbage collection takes this lock too, so it sees the release either as an open transfer or as the last
        // completed one.
        try directory.activationLock.withLock { _ throws(StoreError) in
            directory.transfers.withLock { $0.lastCompleted = manifest.id }
            try ObjectStore(directory).save(manifest)
        }
    }

    /// Closes the transfer, whether or not it is complete.
    ///
    /// With `keepingObjects`, received objects are committed so that they need not be fetched again; pass false when
    /// the disk is full. Partial objects are kept until the next transfer or garbage collection.
    public func close(keepingObjects: Bool = true) {
        if keepingObjects { try? commit() }
        let (staged, partial) = state.withLock { state in
            defer { (state.staged, state.partial) = ([:], [:]) }
            return (state.staged.values, state.partial)
        }
        var obsoleteFiles = Array(staged)
        directory.transfers.withLock { transfers in
            for (index, object) in partial {
                let item = missing[index]
                if keepingObjects, object.isResumable(totalSize: item.size), transfers.partialObjects[item.id] == nil {
                    transfers.partialObjects[item.id] = object
                } else {
                    obsoleteFiles.append(object.file.name)
                }
            }
            transfers.active.removeAll { $0 === self }
        }
        for name in obsoleteFiles { try? directory.remove(name) }
    }

    /// Returns the status of a byte range of an object.
    func status(of id: ObjectID, _ range: Range<UInt64>) -> ObjectStatus {
        guard let index = index(of: id) else { return .notIncluded }
        return state.withLock { state in
            if state.stored[index] { return .stored }
            if let name = state.staged[index] { return .temporaryFile(name) }
            guard let object = state.partial[index], object.hasReceived(range) else { return .pending }
            return .temporaryFile(object.file.name)
        }
    }

    /// Returns the index of an object in `missing`; nil if it is not part of this transfer.
    private func index(of id: ObjectID) -> Int? {
        let index = partitionPoint(of: missing.count) { missing[$0].id < id }
        return index < missing.count && missing[index].id == id ? index : nil
    }
}

/// A partly received object, backed by a temporary file.
final class PartialObject: Sendable {
    private struct State {
        var parts = RangeSet<UInt64>()
        var isClosed = false
    }

    let file: TemporaryFile
    private let state = Mutex(State())

    init(_ file: consuming TemporaryFile) { self.file = file }

    /// Writes under the lock, so that the file can't change while it is being verified.
    func write(
        _ bytes: UnsafeRawBufferPointer, at offset: UInt64, in directory: StoreDirectory
    ) throws(StoreError) {
        try state.withLock { state throws(StoreError) in
            if !state.isClosed { try directory.write(bytes, to: file, at: offset) }
        }
    }

    /// Stops all further writes. Returns false if the object was already closed.
    func close() -> Bool {
        state.withLock { state in
            defer { state.isClosed = true }
            return !state.isClosed
        }
    }

    func markReceived(_ part: Range<UInt64>) { state.withLock { $0.parts.insert(contentsOf: part) } }

    /// The total size of the completed parts.
    var receivedBytes: UInt64 { state.withLock { $0.parts.ranges.reduce(0) { $0 + UInt64($1.count) } } }

    /// Whether some but not all bytes have arrived and the object is still open for writes.
    func isResumable(totalSize size: UInt64) -> Bool {
        state.withLock { !$0.isClosed } && (1..<size).contains(receivedBytes)
    }

    /// Whether `range` has been received entirely, in one part or several.
    func hasReceived(_ range: Range<UInt64>) -> Bool {
        state.withLock { $0.parts.ranges.contains { $0.contains(range) } }
    }
}

/// A store's inbound transfers, and the data that they protect from garbage collection.
struct TransferRegistry {
    var active: [ReleaseTransfer] = []
    /// The most recently transferred release, which is about to become active.
    var lastCompleted: ReleaseID?
    /// Partly received large objects that interrupted transfers left behind.
    var partialObjects: [ObjectID: PartialObject] = [:]
}
