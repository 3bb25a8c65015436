internal import Crypto
internal import SystemPackage

/// Reads an object in chunks and verifies it. It keeps no descriptor, so each chunk can be read on another thread.
public struct ObjectChunkReader: Sendable {
    private let store: ObjectStore
    private let id: ObjectID
    private var hasher = SHA256()
    private var offset: UInt64 = 0
    /// Whether the last chunk has been read.
    public private(set) var isAtEnd = false

    /// Creates a reader at the start of an object.
    public init(_ id: ObjectID, in store: ObjectStore) { (self.id, self.store) = (id, store) }

    /// Reads the next chunk. If the object is corrupt, this throws instead of returning the last one.
    public mutating func read(upTo maxCount: Int) throws(StoreError) -> [UInt8] {
        let object = try store.open(id)
        let (descriptor, size, start) = (FileDescriptor(rawValue: object.descriptor), object.size, offset)
        var bytes = [UInt8](repeating: 0, count: Int(min(UInt64(maxCount), size - min(size, start))))
        let count = try store.directory.withStoreError("read", ObjectStore.relativePath(of: id)) {
            try bytes.withUnsafeMutableBytes { try descriptor.fill($0, from: start) }
        }
        _ = consume object
        hasher.update(data: bytes)
        offset += UInt64(count)
        isAtEnd = offset >= size
        guard count == bytes.count, !isAtEnd || Array(hasher.finalize()) == id.bytes else { throw .objectCorrupt(id) }
        return bytes
    }
}
