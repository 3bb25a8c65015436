internal import Synchronization

/// Keeps objects in the store that no manifest names yet, for as long as it lives: those of a site that is still coming in, and
/// then until somebody has kept its manifest.
final class ObjectPin: Sendable {
    private let registry: PinnedObjects

    init(in store: ObjectStore) { registry = store.directory.pinnedObjects }

    deinit { release() }

    /// Lets go of all that is held by now.
    func release() { registry.release(ObjectIdentifier(self)) }

    func add(_ id: ObjectID) { registry.add(id, for: ObjectIdentifier(self)) }
}

/// The objects of all holds. Of each hash only the first word is kept, as in the list of those that releases name.
final class PinnedObjects: Sendable {
    private let prefixesByPin = Mutex<[ObjectIdentifier: Set<UInt64>]>([:])

    fileprivate func add(_ id: ObjectID, for pin: ObjectIdentifier) {
        prefixesByPin.withLock { _ = $0[pin, default: []].insert(id.digest.words.0) }
    }

    fileprivate func release(_ pin: ObjectIdentifier) { prefixesByPin.withLock { $0[pin] = nil } }

    /// Removes an object, unless it is held; says whether it did. Nobody can begin to hold it meanwhile.
    func removeUnlessPinned(_ id: ObjectID, _ remove: () throws(StoreError) -> Void) throws(StoreError) -> Bool {
        try prefixesByPin.withLock { prefixesByPin throws(StoreError) in
            if prefixesByPin.values.contains(where: { $0.contains(id.digest.words.0) }) { return false }
            try remove()
            return true
        }
    }
}
