internal import Glibc

// Looking for damage.
extension ObjectStore {
    /// What came of reading an object.
    public enum VerificationResult: Hashable, Sendable {
        /// It is what its name stands for.
        case valid
        /// It was not, and is removed, so that the next delivery or import brings it anew.
        case corrupt
        /// The disk could not read it, which may pass: it stays.
        case unreadable
        /// There is none.
        case missing
        /// Nobody wanted to know any more.
        case cancelled
    }

    /// The objects whose names begin with this byte, in order.
    public func objects(inShard byte: UInt8) throws(StoreError) -> [ObjectID] {
        let digits = [hexadecimalDigit(byte >> 4), hexadecimalDigit(byte & 0xF)]
        let shard = String(decoding: digits, as: UTF8.self)
        return try directory.names(in: "objects/" + shard).compactMap { ObjectID(shard + $0) }
    }

    /// Reads an object from the disk itself, and not from memory. After each piece, `shouldContinue` is told how many bytes it had: it may
    /// take its time, and says whether to read on.
    public func verify(_ id: ObjectID, while shouldContinue: (Int) -> Bool) throws(StoreError) -> VerificationResult {
        var last = VerificationResult.corrupt
        // What was read wrongly once may be right on the disk.
        for _ in 0..<2 where last == .corrupt || last == .unreadable {
            last = try verifyOnce(id, while: shouldContinue)
        }
        if last == .corrupt { try discard(id) }
        return last
    }

    /// Removes an object that can't be read, so that the next delivery or import brings it anew.
    public func discard(_ id: ObjectID) throws(StoreError) { try directory.remove(Self.relativePath(of: id)) }

    private func verifyOnce(_ id: ObjectID, while shouldContinue: (Int) -> Bool) throws(StoreError)
        -> VerificationResult
    {
        guard let file = try directory.open(Self.relativePath(of: id)) else { return .missing }
        // Not out of the memory, and what visitors ask for stays in there.
        _ = posix_fadvise(file.fd, 0, 0, POSIX_FADV_DONTNEED)
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkBytes, alignment: 16)
        defer { buffer.deallocate() }
        var hash = StreamingHash()
        while true {
            switch readChunk(file.fd, into: buffer) {
            case .failure: return .unreadable
            case .success(0): return ObjectID(hash.finish()) == id ? .valid : .corrupt
            case .success(let count):
                hash.update(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
                if !shouldContinue(count) { return .cancelled }
            }
        }
    }

    /// The path of the first file of a release that the store lacks; nil if it has all.
    public func firstMissingPath(in release: ReleaseID) throws(StoreError) -> String? {
        let manifest = try manifest(release)
        guard let object = try missingObjects(of: manifest).first?.id else { return nil }
        return manifest.entries.first { $0.object == object }?.path
    }
}
