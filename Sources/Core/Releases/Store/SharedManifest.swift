internal import Synchronization

/// A manifest that is in memory anyway. While this object exists, ``ObjectStore/manifest(_:)`` returns that manifest
/// instead of loading a copy, which can take 32 MB.
public final class SharedManifest: Sendable {
    /// The manifest.
    public let manifest: Manifest

    /// Shares `manifest` with the other users of `store`.
    public init(_ manifest: Manifest, in store: ObjectStore) {
        self.manifest = manifest
        store.directory.sharedManifests.withLock { $0.insert(self) }
    }
}

/// Weak references to a store's shared manifests.
struct SharedManifestRegistry: Sendable {
    private struct Reference: Sendable {
        weak var target: SharedManifest?
    }

    private var references: [Reference] = []

    /// Adds a reference, and drops those whose object is gone.
    mutating func insert(_ shared: SharedManifest) {
        references.removeAll { $0.target == nil }
        references.append(Reference(target: shared))
    }

    /// The manifest of a release; nil if it isn't shared.
    subscript(id: ReleaseID) -> Manifest? {
        references.lazy.compactMap(\.target?.manifest).first { $0.id == id }
    }
}
