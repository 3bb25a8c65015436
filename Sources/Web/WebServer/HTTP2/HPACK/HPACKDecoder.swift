internal import NIOCore

/// Decodes the header blocks of one connection (RFC 7541).
///
/// swift-nio-http2's decoder returns strings, which replaces the bytes that aren't UTF-8.
struct HPACKDecoder {
    /// The default of SETTINGS_HEADER_TABLE_SIZE, which this server doesn't change.
    private static let maxTableSize = 4096

    /// The limit on a decoded header list's size.
    private let maxListSize: Int
    /// The dynamic table, the newest entry last.
    private(set) var table = HPACKFieldList()
    /// The limit on the table's size, as set by the peer's last dynamic table size update (§6.3).
    private var tableCapacity = maxTableSize

    init(maxListSize: Int) { self.maxListSize = maxListSize }

    /// Decodes a complete header block. An error is fatal to the connection, because the dynamic tables are out of
    /// sync.
    mutating func decode(_ block: ByteBuffer) throws(HTTP2Error) -> HPACKFieldList {
        let input = block.readableBytesUInt8Span
        var (list, position) = (HPACKFieldList(), 0)
        list.reserveCapacity()
        while position < input.count {
            switch input[position] {
            case 0x80...:
                let entry = try locate(Self.decodeInteger(prefixBits: 7, input, &position))
                entry.isStatic ? list.append(entry.index, of: .staticTable) : list.append(entry.index, of: table)
            case 0x40...:
                try decodeLiteral(prefixBits: 6, input, &position, to: &list)
                // An entry that is larger than the table only empties it (§4.4).
                let index = list.fields.count - 1
                let room = tableCapacity - list.fields[index].size
                table.evict(toFit: max(0, room))
                if room >= 0 { table.append(index, of: list) }
            case 0x20...:
                // Size updates come before all fields (§4.2).
                tableCapacity = try Self.decodeInteger(prefixBits: 5, input, &position)
                guard list.fields.isEmpty, tableCapacity <= Self.maxTableSize else {
                    throw .connection(.compressionError)
                }
                table.evict(toFit: tableCapacity)
            default: try decodeLiteral(prefixBits: 4, input, &position, to: &list)
            }
            guard list.size <= maxListSize else { throw .connection(.enhanceYourCalm) }
        }
        return list
    }

    /// Resolves a one-based index: the static table comes first, then the dynamic one, newest first (§2.3.3).
    private func locate(_ index: Int) throws(HTTP2Error) -> (isStatic: Bool, index: Int) {
        let staticCount = HPACKFieldList.staticTable.fields.count
        guard (1...staticCount + table.fields.count).contains(index) else { throw .connection(.compressionError) }
        return index <= staticCount ? (true, index - 1) : (false, table.fields.count - (index - staticCount))
    }

    private func decodeLiteral(
        prefixBits: Int, _ input: Span<UInt8>, _ position: inout Int, to list: inout HPACKFieldList
    ) throws(HTTP2Error) {
        let nameIndex = try Self.decodeInteger(prefixBits: prefixBits, input, &position)
        try list.append { bytes throws(HTTP2Error) in
            guard nameIndex != 0 else { return try Self.decodeString(input, &position, to: &bytes) }
            let entry = try locate(nameIndex)
            let source = entry.isStatic ? .staticTable : table
            source.copy(source.fields[entry.index].name, to: &bytes)
        } value: { bytes throws(HTTP2Error) in
            try Self.decodeString(input, &position, to: &bytes)
        }
    }

    /// Decodes an integer that starts in the lowest `prefixBits` of the byte at `position` (§5.1).
    private static func decodeInteger(prefixBits: Int, _ input: Span<UInt8>, _ position: inout Int) throws(HTTP2Error)
        -> Int
    {
        let mask = 1 << prefixBits - 1
        var value = Int(input[position]) & mask
        position += 1
        guard value == mask else { return value }
        for shift in stride(from: 0, through: 28, by: 7) where position < input.count {
            let byte = input[position]
            position += 1
            value += Int(byte & 0x7F) << shift
            if byte < 0x80 { return value }
        }
        throw .connection(.compressionError)
    }

    /// Decodes a string literal (§5.2), and appends it to `output`.
    private static func decodeString(_ input: Span<UInt8>, _ position: inout Int, to output: inout [UInt8])
        throws(HTTP2Error)
    {
        guard position < input.count else { throw .connection(.compressionError) }
        let isHuffman = input[position] >= 0x80
        let length = try decodeInteger(prefixBits: 7, input, &position)
        guard length <= input.count - position else { throw .connection(.compressionError) }
        let string = input.extracting(position..<position + length)
        position += length
        guard isHuffman else { return string.withUnsafeBufferPointer { output.append(contentsOf: $0) } }
        guard Huffman.decode(string, to: &output) else { throw .connection(.compressionError) }
    }
}
