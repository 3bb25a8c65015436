internal import Synchronization

/// What this store lacks of a release, and what of it has come from other nodes by now.
///
/// While there is a delivery, nothing that its release names is removed from the store. What has come can be read at once by
/// ``ObjectStore/read(_:size:at:into:)``, also while it is not durable yet, so that others need not wait for this node's disk.
/// Large files come in parts, in any order. Calls block on the disk; any thread may make them.
public final class Delivery: Sendable {
    /// An object that the store lacks.
    public struct Item: Hashable, Sendable {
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
    public let missing: [Item]
    let directory: StoreDirectory
    private let state: Mutex<State>

    /// What has become of an object.
    enum Standing: Equatable {
        /// This delivery does not bring it.
        case unknown
        /// It, or this part of it, has not come yet.
        case expected
        /// It can be read from this temporary file.
        case temporary(String)
        /// It is in the store.
        case stored
    }

    private struct State {
        /// Which of the missing objects are in the store by now.
        var stored: [Bool]
        /// Whole and checked, but not durable yet: the temporary files by the objects' places in the list.
        var staged: [Int: String] = [:]
        /// Those of them that no commit is about yet, and their size.
        var waiting: [Int] = []
        var waitingBytes: UInt64 = 0
        var partial: [Int: PartialObject] = [:]
    }

    /// `begun` are objects of which an earlier delivery has brought parts.
    init(_ manifest: Manifest, missing: [Item], begun: [ObjectID: PartialObject], directory: StoreDirectory) {
        self.manifest = manifest
        self.missing = missing
        self.directory = directory
        var state = State(stored: Array(repeating: false, count: missing.count))
        for (place, item) in missing.enumerated() { state.partial[place] = begun[item.id] }
        self.state = Mutex(state)
    }

    /// Whether this part of an object that comes in parts is here already.
    public func hasPart(of id: ObjectID, at offset: UInt64, count: UInt64) -> Bool {
        guard let place = place(of: id) else { return false }
        return state.withLock { $0.partial[place] }?.has(offset..<(offset + count)) ?? false
    }

    /// How much has come that no commit is about yet.
    public var uncommitted: (objects: Int, bytes: UInt64) {
        state.withLock { ($0.waiting.count, $0.waitingBytes) }
    }

    /// Takes a whole object. False if these are not the bytes that the name stands for: then nothing is kept.
    public func add(_ bytes: UnsafeRawBufferPointer, as id: ObjectID) throws(StoreError) -> Bool {
        var hash = StreamingHash()
        hash.update(bytes)
        guard hash.finish() == id.digest, let place = place(of: id) else { return false }
        let file = try directory.createTemporary()
        do throws(StoreError) { try directory.write(bytes, to: file) } catch {
            try? directory.remove(file.name)
            throw error
        }
        try stage(file.name, at: place)
        return true
    }

    /// Takes some bytes of an object that comes in parts. Those of one that is whole by now are dropped.
    public func write(_ bytes: UnsafeRawBufferPointer, of id: ObjectID, at offset: UInt64) throws(StoreError) {
        guard let place = place(of: id), offset + UInt64(bytes.count) <= missing[place].size else { return }
        try partialObject(at: place)?.write(bytes, at: offset, in: directory)
    }

    /// The object at this place of the list, begun if need be; nil if it is whole.
    private func partialObject(at place: Int) throws(StoreError) -> PartialObject? {
        let known = state.withLock { ($0.partial[place], isWhole: $0.stored[place] || $0.staged[place] != nil) }
        if known.0 != nil || known.isWhole { return known.0 }
        let fresh = PartialObject(try directory.createTemporary())
        let object: PartialObject? = state.withLock { state in
            if state.partial[place] == nil, !state.stored[place], state.staged[place] == nil {
                state.partial[place] = fresh
            }
            return state.partial[place]
        }
        if object !== fresh { try directory.remove(fresh.file.name) }
        return object
    }

    /// All of this part has been written: others may have it. Nobody can check a part, only the whole.
    public func finishPart(of id: ObjectID, at offset: UInt64, count: UInt64) {
        guard let place = place(of: id) else { return }
        state.withLock { $0.partial[place] }?.add(offset..<(offset + count))
    }

    /// What came of checking an object that came in parts.
    public enum Verdict: Sendable {
        /// It is what its name stands for.
        case right
        /// It is not, and nothing of it is kept.
        case damaged
        /// Another call checks it, or did.
        case decidedElsewhere
    }

    /// All parts of an object have come: checks it.
    public func finish(_ id: ObjectID) throws(StoreError) -> Verdict {
        guard let place = place(of: id), let object = state.withLock({ $0.partial[place] }), object.close() else {
            return .decidedElsewhere
        }
        let name = object.file.name
        guard let file = try directory.open(name) else { throw .objectMissing(id) }
        switch ObjectBatch(directory).hash(file.number, limit: missing[place].size + 1) {
        case .failure(let code): throw directory.error("read", name, code)
        case .success(id):
            try stage(name, at: place)
            return .right
        case .success:
            state.withLock { _ = $0.partial.removeValue(forKey: place) }
            try directory.remove(name)
            return .damaged
        }
    }

    private func stage(_ name: String, at place: Int) throws(StoreError) {
        let isFirst = state.withLock { state in
            guard !state.stored[place], state.staged[place] == nil else { return false }
            state.staged[place] = name
            state.waiting.append(place)
            state.waitingBytes += missing[place].size
            state.partial[place] = nil
            return true
        }
        if !isFirst { try directory.remove(name) }
    }

    /// Makes durable what is whole, and puts it in its place.
    public func commit() throws(StoreError) {
        let staged = state.withLock { state in
            defer { (state.waiting, state.waitingBytes) = ([], 0) }
            return state.waiting.compactMap { place in state.staged[place].map { (place: place, file: $0) } }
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
        if let lacking = state.withLock({ $0.stored.firstIndex(of: false) }) {
            throw .objectMissing(missing[lacking].id)
        }
        // Who removes releases has this lock, too: it sees this one as a delivery or as the latest.
        try directory.activation.withLock { _ throws(StoreError) in
            directory.arrivals.withLock { $0.latest = manifest.id }
            try ObjectStore(directory).keep(manifest)
        }
    }

    /// Ends the delivery, complete or not. What has come stays, so that it need not come again, unless the disk is full: the parts of
    /// large objects until the next delivery, or until old releases are removed.
    public func end(keepingObjects: Bool = true) {
        if keepingObjects { try? commit() }
        let (staged, partial) = state.withLock { state in
            defer { (state.staged, state.partial) = ([:], [:]) }
            return (state.staged.values, state.partial)
        }
        var left = Array(staged)
        directory.arrivals.withLock { arrivals in
            for (place, object) in partial {
                let item = missing[place]
                if keepingObjects, object.canGoOn(to: item.size), arrivals.unfinished[item.id] == nil {
                    arrivals.unfinished[item.id] = object
                } else {
                    left.append(object.file.name)
                }
            }
            arrivals.deliveries.removeAll { $0 === self }
        }
        for name in left { try? directory.remove(name) }
    }

    /// What has become of a part of an object, or of all of it.
    func standing(of id: ObjectID, _ range: Range<UInt64>) -> Standing {
        guard let place = place(of: id) else { return .unknown }
        return state.withLock { state in
            if state.stored[place] { return .stored }
            if let name = state.staged[place] { return .temporary(name) }
            guard let object = state.partial[place], object.has(range) else { return .expected }
            return .temporary(object.file.name)
        }
    }

    private func place(of id: ObjectID) -> Int? {
        let place = partitionPoint(of: missing.count) { missing[$0].id < id }
        return place < missing.count && missing[place].id == id ? place : nil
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

    func add(_ part: Range<UInt64>) { state.withLock { $0.parts.append(part) } }

    /// How many bytes of it have come, in whole parts.
    var count: UInt64 { state.withLock { $0.parts.reduce(0) { $0 + UInt64($1.count) } } }

    /// Whether some of its bytes are here, and others can be added.
    func canGoOn(to size: UInt64) -> Bool { state.withLock { !$0.isClosed } && (1..<size).contains(count) }

    /// Whether this is all in one part that has come.
    func has(_ range: Range<UInt64>) -> Bool { state.withLock { $0.parts.contains { $0.contains(range) } } }
}

/// What is on its way into a store.
struct Arrivals {
    var deliveries: [Delivery] = []
    /// The release that came last: it is about to become the active one.
    var latest: ReleaseID?
    /// Large objects of which deliveries that broke off have brought parts.
    var unfinished: [ObjectID: PartialObject] = [:]
}
