public import Wire

/// Exchanges the conditions that only one node can see.
///
/// Each condition is one datagram, which is repeated while it holds. Nothing is stored, so a node whose card is full or
/// read-only can still report. A healthy cluster sends nothing.
public struct ConditionGossip: Hashable, Sendable {
    /// One entry of a node's list. Trailing bytes come from a newer version and are ignored.
    public struct Message: Hashable, Sendable {
        /// The length of the list.
        let count: UInt8
        let index: UInt8
        /// Nil if the list is empty.
        var condition: Condition?

        /// The max sizes in bytes, with which a message fits into a datagram.
        private static let limits = (name: 100, title: 140, details: 700)

        init(count: UInt8, index: UInt8, condition: Condition?) {
            (self.count, self.index, self.condition) = (count, index, condition)
        }

        /// Decodes a message.
        public init(from reader: inout ByteReader) throws(DecodeError) {
            (count, index) = (try reader.readInteger(), try reader.readInteger())
            guard count > 0 else { return }
            guard index < count, index < ConditionGossip.maxCount else { throw .badValue }
            let code = Condition.Code(rawValue: try reader.readString()) ?? .unknown
            let subject = try Self.read(max: Self.limits.name, from: &reader)
            let name = try Self.read(max: Self.limits.name, from: &reader)
            var condition = Condition(code, subject, name: name, message: "")
            condition.severity = Condition.Severity(rawValue: try reader.readString()) ?? .fallback
            condition.delayFactor = Int(try reader.readInteger(UInt16.self))
            condition.title = try Self.read(max: Self.limits.title, from: &reader)
            condition.details = try Self.read(max: Self.limits.details, from: &reader)
            self.condition = condition
        }

        /// Encodes the message. Long texts are truncated.
        public func write(to writer: inout ByteWriter) {
            writer.writeBytes([count, index])
            guard let condition else { return }
            writer.writeString(condition.code.rawValue)
            for text in [condition.subject, condition.name] { Self.write(text, max: Self.limits.name, to: &writer) }
            writer.writeString(condition.severity.rawValue)
            writer.writeInteger(UInt16(clamping: condition.delayFactor))
            Self.write(condition.title, max: Self.limits.title, to: &writer)
            Self.write(condition.details, max: Self.limits.details, to: &writer)
        }

        private static func read(max: Int, from reader: inout ByteReader) throws(DecodeError) -> String {
            let length = Int(try reader.readInteger(UInt16.self))
            guard length <= max, let text = String(validating: try reader.readBytes(length), as: UTF8.self) else {
                throw .badValue
            }
            return PlainText.line(text, maxLength: max)
        }

        private static func write(_ text: String, max: Int, to writer: inout ByteWriter) {
            var text = String(text.unicodeScalars.prefix(max))
            while text.utf8.count > max { text.unicodeScalars.removeLast() }
            writer.writeInteger(UInt16(text.utf8.count))
            writer.writeBytes(text.utf8)
        }
    }

    private struct Entry: Hashable {
        let condition: Condition
        let expiresAt: Instant
    }

    /// The max number of conditions from one node. The worst are sent.
    static let maxCount = 16
    /// How many seconds a condition must last until it is sent. Each start has shorter ones.
    private static let minAge: UInt64 = 3
    private static let interval = Duration.seconds(3)
    private static let lifetime = Duration.seconds(13)

    private var received: [NodeID: [UInt8: Entry]] = [:]
    /// Nil at first, so that the peers drop what an earlier run has sent.
    private var sent: [AlertSubject]?
    private var nextSendAt = Instant.zero

    /// Creates the state of a node that has just started.
    public init() {}

    /// Expires old reports, and returns the messages to send to all peers. Call it about once a second.
    public mutating func update(_ list: ConditionList, hasPeers: Bool, at now: Instant) -> [Message] {
        received = received.mapValues { $0.filter { now < $0.value.expiresAt } }.filter { !$0.value.isEmpty }
        let local = list.own.filter { $0.code.definition.traits.contains(.local) && $0.sinceSeconds >= Self.minAge }
            .filter { !$0.isExpected }.sorted { ($0.severity, $0.id) < ($1.severity, $1.id) }.prefix(Self.maxCount)
        guard hasPeers, local.map(\.id) != sent || !local.isEmpty && nextSendAt <= now else { return [] }
        (sent, nextSendAt) = (local.map(\.id), now.advanced(by: Self.interval))
        guard !local.isEmpty else { return [Message(count: 0, index: 0, condition: nil)] }
        return local.enumerated().map { Message(count: UInt8(local.count), index: UInt8($0), condition: $1) }
    }

    /// Stores a peer's message.
    public mutating func receive(_ message: Message, from peer: NodeID, at now: Instant) {
        var entries = received[peer, default: [:]].filter { $0.key < message.count }
        entries[message.index] = message.condition.map {
            Entry(condition: $0, expiresAt: now.advanced(by: Self.lifetime))
        }
        received[peer] = entries
    }

    /// Returns what a peer reports. The details name it, unless the title does.
    public func conditions(of peer: NodeID, named name: String) -> [Condition] {
        received[peer, default: [:]].sorted { $0.key < $1.key }.map { _, entry in
            var condition = entry.condition
            if condition.code.definition.subjectKind != .node {
                condition.details = "\(name) says: \(condition.details)"
            }
            if condition.severity != .advice { condition.warnings = [condition.title + "."] }
            return condition
        }
    }
}
