internal import Synchronization

/// Keeps objects in the store that no manifest names yet, for as long as it lives: those of a site that is still coming in, and
/// then until somebody has kept its manifest.
final class ObjectHold: Sendable {
    private let all: HeldObjects

    init(in store: ObjectStore) { all = store.directory.held }

    deinit { release() }

    /// Lets go of all that is held by now.
    func release() { all.release(ObjectIdentifier(self)) }

    func add(_ id: ObjectID) { all.add(id, for: ObjectIdentifier(self)) }
}

/// The objects of all holds. Of each hash only the first word is kept, as in the list of those that releases name.
final class HeldObjects: Sendable {
    private let words = Mutex<[ObjectIdentifier: Set<UInt64>]>([:])

    fileprivate func add(_ id: ObjectID, for hold: ObjectIdentifier) {
        words.withLock { _ = $0[hold, default: []].insert(id.digest.words.0) }
    }

    fileprivate func release(_ hold: ObjectIdentifier) { words.withLock { $0[hold] = nil } }

    /// Removes an object, unless it is held; says whether it did. Nobody can begin to hold it meanwhile.
    func unlessHeld(_ id: ObjectID, _ remove: () throws(StoreError) -> Void) throws(StoreError) -> Bool {
        try words.withLock { words throws(StoreError) in
            if words.values.contains(where: { $0.contains(id.digest.words.0) }) { return false }
            try remove()
            return true
        }
    }
}
