internal import Synchronization

/// Protects releases from garbage collection for as long as it lives, for a reader that takes long.
///
/// Unlike ``ObjectStore/pin(_:)``, several holds of one release are independent.
public final class ReleaseHold: Sendable {
    private let store: ObjectStore

    /// Waits for a running garbage collection or import. So a release that is complete afterwards stays complete.
    public init(_ releases: Set<ReleaseID>, in store: ObjectStore) {
        self.store = store
        let id = ObjectIdentifier(self)
        store.directory.releasesLock.withLock { _ in store.directory.heldReleases.withLock { $0[id] = releases } }
    }

    deinit { release() }

    /// Ends the protection.
    public func release() {
        let id = ObjectIdentifier(self)
        store.directory.heldReleases.withLock { $0[id] = nil }
    }
}
