internal import Synchronization

/// An optional value behind a mutex, which one thread sets and another polls.
package final class LockedOptional<Value: Sendable>: Sendable {
    private let storage = Mutex<Value?>(nil)

    package init() {}

    package var value: Value? {
        get { storage.withLock { $0 } }
        set { storage.withLock { $0 = newValue } }
    }
}
