internal import Wire

/// Writes DNS messages, without name compression.
enum DNSMessageEncoder {
    /// The wire form of `message`. Throws `badValue` if a name, a record or the whole is too long.
    static func encode(_ message: DNSMessage) throws(DecodeError) -> [UInt8] {
        var writer = ByteWriter(capacity: 512)
        writer.writeInteger(message.id)
        writer.writeInteger(message.flags)
        let sections = [message.answers, message.authorities, message.additionals]
        for count in [message.questions.count] + sections.map(\.count) { writer.writeInteger(try length(count)) }
        for question in message.questions {
            writer.writeBytes(try encode(name: question.name))
            writer.writeInteger(question.kind.rawValue)
            writer.writeInteger(DNSRecord.Class.internet)
        }
        for record in sections.joined() {
            writer.writeBytes(try encode(name: record.name))
            writer.writeInteger(record.kind.rawValue)
            writer.writeInteger(record.recordClass)
            writer.writeInteger(record.ttl)
            let data = try encode(record.content)
            writer.writeInteger(try length(data.count))
            writer.writeBytes(data)
        }
        _ = try length(writer.bytes.count)
        return writer.bytes
    }

    /// The labels of a normalized name, each after its length, and a zero.
    static func encode(name: String) throws(DecodeError) -> [UInt8] {
        var bytes: [UInt8] = []
        for text in name.isEmpty ? [] : name.split(separator: ".", omittingEmptySubsequences: false) {
            let label = TXTFormat.unescaped(text)
            guard (1...63).contains(label.count) else { throw .badValue }
            bytes += [UInt8(label.count)] + label
        }
        guard bytes.count < 255 else { throw .badValue }
        return bytes + [0]
    }

    private static func encode(_ content: DNSRecord.Content) throws(DecodeError) -> [UInt8] {
        switch content {
        case .address(let address): address.bytes
        case .name(let name): try encode(name: name)
        case .text(let strings): strings.flatMap { [UInt8(clamping: $0.count)] + $0.prefix(255) }
        case .opaque(let bytes): bytes
        }
    }

    private static func length(_ count: Int) throws(DecodeError) -> UInt16 {
        guard let length = UInt16(exactly: count) else { throw .badValue }
        return length
    }
}
