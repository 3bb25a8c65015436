internal import Synchronization

/// Protects objects from garbage collection for as long as the pin lives. It covers a site's objects from the start of
/// an import until the manifest is saved.
final class ObjectPin: Sendable {
    private let registry: PinnedObjects

    init(in store: ObjectStore) { registry = store.directory.pinnedObjects }

    deinit { release() }

    /// Unpins all objects added so far.
    func release() { registry.release(ObjectIdentifier(self)) }

    func add(_ id: ObjectID) { registry.add(id, for: ObjectIdentifier(self)) }
}

/// The objects of all pins of a store. As in ``ReferencedObjects``, only the first 64 bits of each hash are kept.
final class PinnedObjects: Sendable {
    private let prefixesByPin = Mutex<[ObjectIdentifier: Set<UInt64>]>([:])

    fileprivate func add(_ id: ObjectID, for pin: ObjectIdentifier) {
        prefixesByPin.withLock { _ = $0[pin, default: []].insert(id.prefix) }
    }

    fileprivate func release(_ pin: ObjectIdentifier) { prefixesByPin.withLock { $0[pin] = nil } }

    /// Calls `remove` unless the object is pinned, and returns whether it did. The lock keeps the object from being
    /// pinned meanwhile.
    func removeUnlessPinned(_ id: ObjectID, _ remove: () throws(StoreError) -> Void) throws(StoreError) -> Bool {
        try prefixesByPin.withLock { prefixesByPin throws(StoreError) in
            if prefixesByPin.values.contains(where: { $0.contains(id.prefix) }) { return false }
            try remove()
            return true
        }
    }
}
