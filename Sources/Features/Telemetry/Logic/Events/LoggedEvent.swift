internal import ClusterState
internal import ControlAPI
internal import Wire

/// An event without its time. Its texts are escaped and limited in length.
struct LoggedEvent: Hashable, Sendable {
    /// The maximum length of the node's name in bytes.
    static let maxNameLength = 63

    /// Identifies the event on all nodes.
    let id: UInt64
    /// What the event is about.
    let kind: ClusterEvent.Kind
    /// How serious it is.
    let level: ClusterEvent.Level
    /// The name of the node that it concerns, if any.
    let node: String?
    /// What has happened.
    let text: String

    /// Creates an event.
    init(id: UInt64, _ kind: ClusterEvent.Kind, level: ClusterEvent.Level = .info, node: String?, text: String) {
        (self.id, self.kind, self.level) = (id, kind, level)
        self.node = node?.printable(maxLength: Self.maxNameLength)
        self.text = text.printable(maxLength: ClusterEvent.maxTextLength)
    }

    /// Derives an ID from a text that all nodes build alike.
    static func id(of key: String) -> UInt64 { Checksum64.of(key.utf8) }

    /// Formats an ID as in `ClusterEvent.id`.
    static func format(id: UInt64) -> String {
        let digits = String(id, radix: 16)
        return String(repeating: "0", count: 16 - digits.utf8.count) + digits
    }

    func write(to writer: inout ByteWriter) {
        writer.writeInteger(id)
        writer.writeString(kind.rawValue)
        writer.writeInteger(UInt8(level == .warning ? 1 : 0))
        writer.writeOptional(node) { $0.writeString($1) }
        writer.writeString(text)
    }

    /// Throws for a kind that only a newer version knows.
    init(from reader: inout ByteReader) throws(DecodeError) {
        let id = try reader.readInteger(UInt64.self)
        guard let kind = ClusterEvent.Kind(rawValue: try reader.readString()) else { throw .badValue }
        let level: ClusterEvent.Level = try reader.readInteger(UInt8.self) == 0 ? .info : .warning
        let node = try reader.readOptional { (reader) throws(DecodeError) in try reader.readString() }
        self.init(id: id, kind, level: level, node: node, text: try reader.readString())
    }
}

extension ByteWriter {
    mutating func writeMilliseconds(_ value: Int64) { writeInteger(UInt64(bitPattern: value)) }
}

extension ByteReader {
    /// Reads a time. The limit of 9,000 years keeps sums and differences from overflowing.
    mutating func readMilliseconds() throws(DecodeError) -> Int64 {
        let value = Int64(bitPattern: try readInteger())
        guard value.magnitude < 1 << 48 else { throw .badValue }
        return value
    }

    mutating func readOptionalMilliseconds() throws(DecodeError) -> Int64? {
        try readOptional { (reader) throws(DecodeError) in try reader.readMilliseconds() }
    }
}
