internal import Wire

/// Reads a DNS message from untrusted bytes.
struct DNSMessageDecoder {
    private static let maxPointersPerName = 32

    private let bytes: [UInt8]
    private var reader: ByteReader
    /// Where the last record that was read begins. A TSIG signature covers everything before it.
    private(set) var lastRecordOffset = 0

    /// Creates a decoder at the start of `bytes`.
    init(_ bytes: [UInt8]) {
        self.bytes = bytes
        reader = ByteReader(bytes)
    }

    private var offset: Int { bytes.count - reader.readableBytes }

    /// Reads the message. Of a truncated one, only the header and the question are read.
    mutating func readMessage() throws(DecodeError) -> DNSMessage {
        var message = DNSMessage(id: try reader.readInteger(), flags: try reader.readInteger())
        var counts: [UInt16] = []
        for _ in 0..<4 { counts.append(try reader.readInteger()) }
        for _ in 0..<counts[0] {
            message.questions.append(.init(name: try readName(), kind: .init(rawValue: try reader.readInteger())))
            _ = try reader.readInteger(UInt16.self)
        }
        guard message.flags & DNSMessage.Flag.truncated == 0 else { return message }
        for _ in 0..<counts[1] { message.answers.append(try readRecord()) }
        for _ in 0..<counts[2] { message.authorities.append(try readRecord()) }
        for _ in 0..<counts[3] { message.additionals.append(try readRecord()) }
        try reader.expectEnd()
        return message
    }

    private mutating func readRecord() throws(DecodeError) -> DNSRecord {
        lastRecordOffset = offset
        var record = DNSRecord(
            name: try readName(), kind: .init(rawValue: try reader.readInteger()),
            recordClass: try reader.readInteger(), ttl: try reader.readInteger())
        let length = Int(try reader.readInteger(UInt16.self))
        let end = offset + length
        guard length > 0 else { return record }
        switch record.kind {
        case .a, .aaaa:
            guard let address = IPAddress(bytes: Array(try reader.readBytes(length))),
                address.isIPv4 == (record.kind == .a)
            else { throw .badValue }
            record.content = .address(address)
        case .ns, .cname: record.content = .name(try readName())
        case .txt:
            var strings: [[UInt8]] = []
            while offset < end { strings.append(Array(try reader.readBytes(Int(try reader.readInteger(UInt8.self))))) }
            record.content = .text(strings)
        default: record.content = .opaque(Array(try reader.readBytes(length)))
        }
        guard offset == end else { throw .badValue }
        return record
    }

    /// Reads a name, and follows compression pointers (RFC 1035 §4.1.4).
    private mutating func readName() throws(DecodeError) -> String {
        var (cursor, labels, size, pointers) = (reader, [String](), 1, 0)
        while true {
            let length = Int(try cursor.readInteger(UInt8.self))
            if length >= 0xC0 {
                let target = (length & 0x3F) << 8 | Int(try cursor.readInteger(UInt8.self))
                if pointers == 0 { reader = cursor }
                pointers += 1
                guard pointers <= Self.maxPointersPerName, target < bytes.count else { throw .badValue }
                cursor = ByteReader(bytes[target...])
            } else if length == 0 {
                if pointers == 0 { reader = cursor }
                return labels.joined(separator: ".")
            } else {
                size += length + 1
                guard length <= 63, size <= 255 else { throw .badValue }
                labels.append(Self.text(ofLabel: try cursor.readBytes(length)))
            }
        }
    }

    private static func text(ofLabel label: ArraySlice<UInt8>) -> String {
        var text = ""
        for byte in label {
            let lower = (0x41...0x5A).contains(byte) ? byte | 0x20 : byte
            let isPlain = DNSName.isHostByte(lower) || lower == UInt8(ascii: "*")
            text += isPlain ? String(Unicode.Scalar(lower)) : TXTFormat.escape(lower)
        }
        return text
    }
}
