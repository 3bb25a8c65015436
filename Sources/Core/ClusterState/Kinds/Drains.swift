public import Wire

/// A record of an operator's last command to drain (take out of service) or resume, encoded as one byte.
///
/// Resuming writes a value instead of removing the record, because a node without a record keeps its local state.
public protocol DrainRecord: RecordValue {
    /// True after a drain, false after a resume.
    var isDrained: Bool { get }

    /// Creates a value.
    init(isDrained: Bool)
}

extension DrainRecord {
    /// The value fits into one record.
    public static var isMultipart: Bool { false }
    /// The later command wins.
    public static var isOrderedByTime: Bool { true }

    /// Decodes a value.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        self.init(isDrained: try reader.readInteger(UInt8.self) != 0)
    }

    /// Encodes the value.
    public func write(to writer: inout ByteWriter) { writer.writeInteger(UInt8(isDrained ? 1 : 0)) }
}

/// Whether an operator last drained or resumed a node. It is replicated so that it can change while the node is off.
public struct NodeDrain: DrainRecord {
    /// The first word of the records' names.
    public static let kind = "drained"
    /// True after a drain, false after a resume.
    public let isDrained: Bool

    /// Creates a value.
    public init(isDrained: Bool) { self.isDrained = isDrained }
}

/// Whether an operator last drained or resumed one app on one node.
public struct AppDrain: DrainRecord {
    /// The first word of the records' names.
    public static let kind = "app-drained"
    /// True after a drain, false after a resume.
    public let isDrained: Bool

    /// Creates a value.
    public init(isDrained: Bool) { self.isDrained = isDrained }
}

extension RecordKey<NodeDrain> {
    /// The key of a node's drain state.
    public static func drain(of node: NodeID) -> Self { Self("\(node)") }
}

extension RecordKey<AppDrain> {
    /// The key of an app's drain state on a node.
    public static func drain(ofApp app: String, on node: NodeID) -> Self { Self("\(node) \(app)") }

    /// Returns the app's name; nil if the key belongs to another node.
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
