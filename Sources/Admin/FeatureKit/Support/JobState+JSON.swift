package import ClusterState
internal import ControlAPI
internal import JobCoordination

extension SharedRecords {
    /// Decodes a job state as JSON.
    package func value<Value: Decodable>(_ type: Value.Type, at key: String) -> Value? {
        jobState(key).flatMap { try? JSONCoding.decode(type, from: $0) }
    }
}

extension NodeAccess {
    /// Stores a job state as JSON. Returns whether this node has it.
    @discardableResult
    package func setValue(_ value: some Encodable, at key: String) async -> Bool {
        guard let bytes = try? JSONCoding.encode(value) else { return false }
        return await setState(bytes, for: key)
    }
}
