/// Streams objects into a store before any release refers to them. They are pinned, and become garbage once the
/// stager and its ``StagedObjects`` are gone. Use it on one thread.
public final class ObjectStager {
    /// An object that is being written.
    private final class Incoming {
        let file: TemporaryFile
        var hash = StreamingHash()
        var size: UInt64 = 0

        init(_ file: consuming TemporaryFile) { self.file = file }
    }

    private let store: ObjectStore
    private let pin: ObjectPin
    private var batch: ObjectBatch
    private var incoming: Incoming?
    private var uncommittedCount = 0

    /// Starts with no objects.
    public init(_ store: ObjectStore) {
        let pin = ObjectPin(in: store)
        (self.store, self.pin, batch) = (store, pin, ObjectBatch(store.directory, pin: pin))
    }

    deinit {
        if let incoming { try? store.directory.remove(incoming.file.name) }
        batch.discard()
    }

    /// Pins an object, and returns whether the store has it already.
    public func keep(_ id: ObjectID, size: UInt64) throws(StoreError) -> Bool {
        try batch.pinAndCheckExists(id, size: size)
    }

    /// Appends bytes to the next object.
    public func write(_ bytes: ArraySlice<UInt8>) throws(StoreError) {
        let object = try openObject()
        try bytes.withUnsafeBufferPointer { bytes throws(StoreError) in
            object.hash.update(UnsafeRawBufferPointer(bytes))
            try store.directory.write(UnsafeRawBufferPointer(bytes), to: object.file)
        }
        object.size += UInt64(bytes.count)
    }

    /// Ends the object, which may be empty.
    @discardableResult
    public func finishObject() throws(StoreError) -> (id: ObjectID, size: UInt64) {
        let object = try openObject()
        let id = ObjectID(object.hash.finish())
        if try keep(id, size: object.size) {
            try store.directory.remove(object.file.name)
        } else {
            batch.add(object.file.name, as: id)
            uncommittedCount += 1
        }
        incoming = nil
        if uncommittedCount >= ObjectBatch.maxStagedFiles { _ = try commit() }
        return (id, object.size)
    }

    private func openObject() throws(StoreError) -> Incoming {
        if let incoming { return incoming }
        let object = Incoming(try store.directory.createTemporary())
        incoming = object
        return object
    }

    /// Makes all finished objects durable and readable.
    public func commit() throws(StoreError) -> StagedObjects {
        try batch.commit()
        uncommittedCount = 0
        return StagedObjects(store: store, pin: pin)
    }
}

/// Keeps the objects of an ``ObjectStager`` in the store for as long as it lives.
public struct StagedObjects: Sendable {
    let store: ObjectStore
    let pin: ObjectPin

    /// Returns a release's manifest if that was staged as an object, and the store has all its files; otherwise nil.
    /// Files that the store had before are pinned, too.
    public func completeManifest(of release: ReleaseID) throws(StoreError) -> Manifest? {
        let id = ObjectID(release.digest)
        guard let size = try store.size(of: id), size <= Manifest.maximumEncodedBytes,
            let manifest = try? Manifest(decoding: try store.read(id))
        else { return nil }
        for index in manifest.entries.indices { pin.add(manifest.entries.line(at: index).object) }
        return try store.missingObjects(of: manifest).isEmpty ? manifest : nil
    }

    /// Ends the protection from garbage collection now, even if copies of this value live on.
    public func release() { pin.release() }
}
