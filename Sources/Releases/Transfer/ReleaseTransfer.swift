internal import Synchronization

/// What this store lacks of a release, and what of it has come from other nodes by now.
///
/// While there is a delivery, nothing that its release names is removed from the store. What has come can be read at once by
/// ``ObjectStore/read(_:size:at:into:)``, also while it is not durable yet, so that others need not wait for this node's disk.
/// Large files come in parts, in any order. Calls block on the disk; any thread may make them.
public final class ReleaseTransfer: Sendable {
    /// An object that the store lacks.
    public struct MissingObject: Hashable, Sendable {
        /// Its name.
        public let id: ObjectID
        /// Its size in bytes.
        public let size: UInt64

        /// The object `id` of `size` bytes.
        public init(id: ObjectID, size: UInt64) {
            self.id = id
            self.size = size
        }
    }

    /// The release that is brought.
    public let manifest: Manifest
    /// What the store lacked when the delivery began, each object once, in the order of their names.
    public let missing: [MissingObject]
    let directory: StoreDirectory
    private let state: Mutex<State>

    /// What has become of an object.
    enum ObjectStatus: Equatable {
        /// This delivery does not bring it.
        case notIncluded
        /// It, or this part of it, has not come yet.
        case pending
        /// It can be read from this temporary file.
        case temporaryFile(String)
        /// It is in the store.
        case stored
    }

    private struct State {
        /// Which of the missing objects are in the store by now.
        var stored: [Bool]
        /// Whole and checked, but not durable yet: the temporary files by the objects' places in the list.
        var staged: [Int: String] = [:]
        /// Those of them that no commit is about yet, and their size.
        var uncommitted: [Int] = []
        var uncommittedBytes: UInt64 = 0
        var partial: [Int: PartialObject] = [:]
    }

    /// `begun` are objects of which an earlier delivery has brought parts.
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

    /// Whether this part of an object that comes in parts is here already.
    public func hasPart(of id: ObjectID, at offset: UInt64, count: UInt64) -> Bool {
        guard let index = index(of: id) else { return false }
        return state.withLock { $0.partial[index] }?.hasReceived(offset..<(offset + count)) ?? false
    }

    /// How much has come that no commit is about yet.
    public var uncommitted: (objects: Int, bytes: UInt64) {
        state.withLock { ($0.uncommitted.count, $0.uncommittedBytes) }
    }

    /// Takes a whole object. False if these are not the bytes that the name stands for: then nothing is kept.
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

    /// Takes some bytes of an object that comes in parts. Those of one that is whole by now are dropped.
    public func write(_ bytes: UnsafeRawBufferPointer, of id: ObjectID, at offset: UInt64) throws(StoreError) {
        guard let index = index(of: id), offset + UInt64(bytes.count) <= missing[index].size else { return }
        try partialObject(at: index)?.write(bytes, at: offset, in: directory)
    }

    /// The object at this place of the list, begun if need be; nil if it is whole.
    private func partialObject(at index: Int) throws(StoreError) -> PartialObject? {
        let known = state.withLock { ($0.partial[index], isWhole: $0.stored[index] || $0.staged[index] != nil) }
        if known.0 != nil || known.isWhole { return known.0 }
        let fresh = PartialObject(try directory.createTemporary())
        let object: PartialObject? = state.withLock { state in
            if state.partial[index] == nil, !state.stored[index], state.staged[index] == nil {
                state.partial[index] = fresh
            }
            return state.partial[index]
        }
        if object !== fresh { try directory.remove(fresh.file.name) }
        return object
    }

    /// All of this part has been written: others may have it. Nobody can check a part, only the whole.
    public func finishPart(of id: ObjectID, at offset: UInt64, count: UInt64) {
        guard let index = index(of: id) else { return }
        state.withLock { $0.partial[index] }?.markReceived(offset..<(offset + count))
    }

    /// What came of checking an object that came in parts.
    public enum VerificationResult: Sendable {
        /// It is what its name stands for.
        case valid
        /// It is not, and nothing of it is kept.
        case corrupt
        /// Another call checks it, or did.
        case alreadyHandled
    }

    /// All parts of an object have come: checks it.
    public func finishObject(_ id: ObjectID) throws(StoreError) -> VerificationResult {
        guard let index = index(of: id), let object = state.withLock({ $0.partial[index] }), object.close() else {
            return .alreadyHandled
        }
        let name = object.file.name
        guard let file = try directory.open(name) else { throw .objectMissing(id) }
        switch ObjectBatch(directory).hash(file.fd, limit: missing[index].size + 1) {
        case .failure(let code): throw directory.error("read", name, code)
        case .success(id):
            try stage(name, at: index)
            return .valid
        case .success:
            state.withLock { _ = $0.partial.removeValue(forKey: index) }
            try directory.remove(name)
            return .corrupt
        }
    }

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

    /// Makes durable what is whole, and puts it in its place.
    public func commit() throws(StoreError) {
        let staged = state.withLock { state in
            defer { (state.uncommitted, state.uncommittedBytes) = ([], 0) }
            return state.uncommitted.compactMap { place in state.staged[place].map { (place: place, file: $0) } }
        }
        var batch = ObjectBatch(directory)
        for object in staged { batch.add(object.file, as: missing[object.place].id) }
        do throws(StoreError) { try batch.commit() } catch {
            batch.discard()
            throw error
        }
        state.withLock { state in
            for object in staged {
                state.stored[object.place] = true
                state.staged[object.place] = nil
            }
        }
    }

    /// Makes all of it durable and keeps the release. Everything must have come.
    public func complete() throws(StoreError) {
        try commit()
        if let firstMissing = state.withLock({ $0.stored.firstIndex(of: false) }) {
            throw .objectMissing(missing[firstMissing].id)
        }
        // Who removes releases has this lock, too: it sees this one as a delivery or as the latest.
        try directory.activationLock.withLock { _ throws(StoreError) in
            directory.transfers.withLock { $0.lastCompleted = manifest.id }
            try ObjectStore(directory).save(manifest)
        }
    }

    /// Ends the delivery, complete or not. What has come stays, so that it need not come again, unless the disk is full: the parts of
    /// large objects until the next delivery, or until old releases are removed.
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

    /// What has become of a part of an object, or of all of it.
    func status(of id: ObjectID, _ range: Range<UInt64>) -> ObjectStatus {
        guard let index = index(of: id) else { return .notIncluded }
        return state.withLock { state in
            if state.stored[index] { return .stored }
            if let name = state.staged[index] { return .temporaryFile(name) }
            guard let object = state.partial[index], object.hasReceived(range) else { return .pending }
            return .temporaryFile(object.file.name)
        }
    }

    private func index(of id: ObjectID) -> Int? {
        let index = partitionPoint(of: missing.count) { missing[$0].id < id }
        return index < missing.count && missing[index].id == id ? index : nil
    }
}

/// An object of which parts have come.
final class PartialObject: Sendable {
    private struct State {
        var parts: [Range<UInt64>] = []
        var isClosed = false
    }

    let file: TemporaryFile
    private let state = Mutex(State())

    init(_ file: consuming TemporaryFile) { self.file = file }

    /// Under the lock, so that nothing changes in a file that is being checked.
    func write(
        _ bytes: UnsafeRawBufferPointer, at offset: UInt64, in directory: StoreDirectory
    ) throws(StoreError) {
        try state.withLock { state throws(StoreError) in
            if !state.isClosed { try directory.write(bytes, to: file, at: offset) }
        }
    }

    /// Nothing is written from now on. False if that was so before.
    func close() -> Bool {
        state.withLock { state in
            defer { state.isClosed = true }
            return !state.isClosed
        }
    }

    func markReceived(_ part: Range<UInt64>) { state.withLock { $0.parts.append(part) } }

    /// How many bytes of it have come, in whole parts.
    var receivedBytes: UInt64 { state.withLock { $0.parts.reduce(0) { $0 + UInt64($1.count) } } }

    /// Whether some of its bytes are here, and others can be added.
    func isResumable(totalSize size: UInt64) -> Bool {
        state.withLock { !$0.isClosed } && (1..<size).contains(receivedBytes)
    }

    /// Whether this is all in one part that has come.
    func hasReceived(_ range: Range<UInt64>) -> Bool { state.withLock { $0.parts.contains { $0.contains(range) } } }
}

/// What is on its way into a store.
struct TransferRegistry {
    var active: [ReleaseTransfer] = []
    /// The release that came last: it is about to become the active one.
    var lastCompleted: ReleaseID?
    /// Large objects of which deliveries that broke off have brought parts.
    var partialObjects: [ObjectID: PartialObject] = [:]
}
