public import ClusterState
public import Wire

/// What the homes can't take from each other, as a shared record, so that every node can show it.
public struct SyncProblems: RecordValue {
    /// The first word of the record's name.
    public static let kind = "home-problems"
    /// The key of the only record.
    public static let key = RecordKey<SyncProblems>("all")

    /// The problems, each in full sentences.
    public let messages: [String]
    /// Whether nothing has failed, and the messages only explain why the homes differ.
    public let isAdvice: Bool

    private static let maxCount = 12
    /// In Unicode scalars.
    private static let maxLength = 600

    /// Creates the record with the first messages, and cuts long ones.
    public init(_ messages: [String], isAdvice: Bool = false) {
        self.isAdvice = isAdvice
        self.messages = messages.prefix(Self.maxCount).map {
            String(String.UnicodeScalarView($0.unicodeScalars.prefix(Self.maxLength)))
        }
    }

    /// Decodes the record.
    public init(from reader: inout ByteReader) throws(DecodeError) {
        var messages: [String] = []
        for _ in 0..<(try reader.readInteger(UInt8.self)) {
            messages.append(
                String(decoding: try reader.readBytes(Int(try reader.readInteger(UInt16.self))), as: UTF8.self))
        }
        self.init(messages, isAdvice: (try? reader.readInteger(UInt8.self)) == 1)
    }

    /// Encodes the record.
    public func write(to writer: inout ByteWriter) {
        writer.writeInteger(UInt8(messages.count))
        for message in messages {
            writer.writeInteger(UInt16(message.utf8.count))
            writer.writeBytes(message.utf8)
        }
        if isAdvice { writer.writeInteger(UInt8(1)) }
    }
}
