internal import SystemPackage

extension ObjectStore {
    /// Reads up to the first `count` bytes of an object, without verifying its hash.
    public func readPrefix(of id: ObjectID, count: Int) throws(StoreError) -> [UInt8] {
        let object = try open(id)
        return try directory.withStoreError("read", Self.relativePath(of: id)) {
            try FileDescriptor(rawValue: object.descriptor).readPrefix(count: min(count, Int(object.size)))
        }
    }
}
