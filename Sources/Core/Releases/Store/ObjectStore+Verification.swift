internal import Glibc
internal import Synchronization
internal import SystemPackage

// Detecting corruption (scrubbing).
extension ObjectStore {
    /// The result of verifying a stored object.
    public enum VerificationResult: Hashable, Sendable {
        /// The content matches the object's hash.
        case valid
        /// The content didn't match. The object was removed, so that the next transfer or import restores it.
        case corrupt
        /// A read failed. The error may be transient, so the object is kept.
        case unreadable
        /// The object is not in the store.
        case missing
        /// The caller cancelled the verification.
        case cancelled
    }

    /// Returns the sorted IDs of the objects whose hash starts with `byte`.
    public func objects(inShard byte: UInt8) throws(StoreError) -> [ObjectID] {
        let digits = [hexadecimalDigit(byte >> 4), hexadecimalDigit(byte & 0xF)]
        let shard = String(decoding: digits, as: UTF8.self)
        return try directory.names(in: "objects/" + shard).compactMap { ObjectID(shard + $0) }
    }

    /// Verifies an object by reading it from disk, bypassing the page cache. `shouldContinue` receives the size of each
    /// chunk; it may block to throttle the read, and returns false to cancel.
    public func verify(_ id: ObjectID, while shouldContinue: (Int) -> Bool) throws(StoreError) -> VerificationResult {
        var result = VerificationResult.corrupt
        // Try twice: a bad read doesn't prove that the data on disk is bad.
        for _ in 0..<2 where result == .corrupt || result == .unreadable {
            result = try verifyOnce(id, while: shouldContinue)
        }
        if result == .corrupt { try discard(id) }
        return result
    }

    /// Removes a corrupt or unreadable object, so that the next transfer or import restores it.
    public func discard(_ id: ObjectID) throws(StoreError) {
        directory.hasDiscardedObjects.store(true, ordering: .sequentiallyConsistent)
        try directory.remove(Self.relativePath(of: id))
    }

    /// Whether an object has been discarded since the store was opened. No pin or transfer protects against that.
    public var hasDiscardedObjects: Bool { directory.hasDiscardedObjects.load(ordering: .sequentiallyConsistent) }

    private func verifyOnce(_ id: ObjectID, while shouldContinue: (Int) -> Bool) throws(StoreError)
        -> VerificationResult
    {
        guard let file = try directory.open(Self.relativePath(of: id)) else { return .missing }
        // Evict the cached pages to force a disk read. The read caches them again for serving.
        _ = posix_fadvise(file.fd, 0, 0, POSIX_FADV_DONTNEED)
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkBytes, alignment: 16)
        defer { buffer.deallocate() }
        var hash = StreamingHash()
        while true {
            guard let count = try? FileDescriptor(rawValue: file.fd).read(into: buffer) else { return .unreadable }
            if count == 0 { return ObjectID(hash.finish()) == id ? .valid : .corrupt }
            hash.update(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            if !shouldContinue(count) { return .cancelled }
        }
    }

    /// Returns an object of the release that is missing or has the wrong size, or nil if the release is complete.
    public func firstMissingObject(of manifest: Manifest) throws(StoreError) -> ObjectID? {
        try missingObjects(of: manifest).first?.id
    }

    /// Returns the path of a file of the release whose object is missing, or nil if the release is complete.
    public func firstMissingPath(in release: ReleaseID) throws(StoreError) -> String? {
        let manifest = try manifest(release)
        guard let object = try firstMissingObject(of: manifest) else { return nil }
        return manifest.entries.first { $0.object == object }?.path
    }
}
