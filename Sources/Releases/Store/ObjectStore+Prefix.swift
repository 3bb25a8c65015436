extension ObjectStore {
    /// Reads up to the first `count` bytes of an object, without verifying its hash.
    public func readPrefix(of id: ObjectID, count: Int) throws(StoreError) -> [UInt8] {
        let object = try open(id)
        switch readBytes(object.descriptor, count: min(count, Int(object.size))) {
        case .success(let bytes): return bytes
        case .failure(let code): throw directory.error("read", Self.relativePath(of: id), code)
        }
    }
}
