public import Wire

/// Whether an operator last drained or resumed a node. It is replicated so that it can change while the node is off.
///
/// Resuming writes a value instead of removing the record, because a node without a record keeps its local state.
public struct NodeDrain: RecordValue {
    /// The first word of the records' names.
    public static let kind = "drained"
    /// The value is one byte.
    public static let isMultipart = false

    /// True after a drain, false after a resume.
    public let isDrained: Bool

    /// Creates a value.
    public init(isDrained: Bool) { self.isDrained = isDrained }

    /// Decodes a value.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        isDrained = try reader.readInteger(UInt8.self) != 0
    }

    /// Encodes the value.
    public func write(to writer: inout ByteWriter) { writer.writeInteger(UInt8(isDrained ? 1 : 0)) }
}

/// Whether an operator last drained or resumed one app on one node.
public struct AppDrain: RecordValue {
    /// The first word of the records' names.
    public static let kind = "app-drained"
    /// The value is one byte.
    public static let isMultipart = false

    /// True after a drain, false after a resume.
    public let isDrained: Bool

    /// Creates a value.
    public init(isDrained: Bool) { self.isDrained = isDrained }

    /// Decodes a value.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        isDrained = try reader.readInteger(UInt8.self) != 0
    }

    /// Encodes the value.
    public func write(to writer: inout ByteWriter) { writer.writeInteger(UInt8(isDrained ? 1 : 0)) }
}

extension RecordKey<NodeDrain> {
    /// The key of a node's drain state.
    public static func drain(of node: NodeID) -> Self { Self("\(node)") }
}

extension RecordKey<AppDrain> {
    /// The key of an app's drain state on a node.
    public static func drain(ofApp app: String, on node: NodeID) -> Self { Self("\(node) \(app)") }

    /// Returns the app's name if the key belongs to this node.
    public func app(on node: NodeID) -> String? {
        let prefix = "\(node) "
        return id.hasPrefix(prefix) ? String(id.dropFirst(prefix.count)) : nil
    }
}

extension RecordReplica {
    /// Corrects a node's app drain records at startup, given the apps that its own file lists as drained.
    ///
    /// If the two disagree, the file is newer: an earlier version, which ignores these records, has changed it.
    public mutating func restoreAppDrains(_ drained: Set<String>, of node: NodeID) {
        for key in records.values(of: AppDrain.self).keys.sorted(by: { $0.id < $1.id }) {
            if let app = key.app(on: node) { write(AppDrain(isDrained: drained.contains(app)), to: key) }
        }
    }

    /// Removes the drain records of a node that was removed permanently.
    public mutating func removeDrains(of node: NodeID) {
        if records[.drain(of: node)] != nil { write(nil, to: .drain(of: node)) }
        let keys = records.values(of: AppDrain.self).keys.filter { $0.app(on: node) != nil }
        for key in keys.sorted(by: { $0.id < $1.id }) { write(nil, to: key) }
    }
}
