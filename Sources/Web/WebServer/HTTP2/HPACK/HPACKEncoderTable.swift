internal import Glibc
internal import NIOCore

/// A connection's dynamic table (RFC 7541 §2.3.2). It turns the repeated literals of ``HPACKResponseEncoder`` into
/// indexes.
///
/// It compares encoded fields, so it only knows an upper bound of their sizes, and starts over when it is full. Its
/// entries are thus always the newest of the client's table, and indexes count from the newest.
struct HPACKEncoderTable {
    private enum State {
        case enabled
        /// The next header block must set the table's size to 0 (§4.2).
        case disabling
        case disabled
    }

    /// The default of SETTINGS_HEADER_TABLE_SIZE.
    private static let capacity = 4096
    /// An entry's overhead (§4.1), and the longest name in the static table.
    private static let maxOverhead = 32 + 27
    private static let maxFieldLength = 127
    private static let staticCount = 61
    /// Not indexed, so that the size of a response can't confirm a guess of its value (§7.1).
    private static let setCookie = 55

    private var state = State.enabled
    /// The encoded fields, oldest first, each after a byte with its length.
    private var fields: [UInt8] = []
    private var count = 0
    private var size = 0

    /// Applies the client's SETTINGS_HEADER_TABLE_SIZE. A table below the default size isn't used.
    mutating func setLimit(_ limit: Int) { if limit < Self.capacity, state == .enabled { state = .disabling } }

    /// Writes the size update that a header block must start with, if any. It takes at most one byte.
    mutating func startBlock(in output: inout ByteBuffer) {
        guard state == .disabling else { return }
        output.writeInteger(0x20 as UInt8)
        state = .disabled
    }

    /// Writes fields that ``HPACKResponseEncoder`` has encoded. They don't get longer.
    mutating func write(_ literals: ByteBuffer, to output: inout ByteBuffer) {
        output.writeWithUnsafeMutableBytes(minimumWritableBytes: literals.readableBytes) { target in
            literals.withUnsafeReadableBytes { source in
                var (read, written) = (0, 0)
                while read < source.count {
                    let literal = Literal(startOf: UnsafeRawBufferPointer(rebasing: source[read...]))
                    written += write(literal, to: UnsafeMutableRawBufferPointer(rebasing: target[written...]))
                    read += literal.bytes.count
                }
                return written
            }
        }
    }

    /// Returns the number of bytes written.
    private mutating func write(_ literal: Literal, to target: UnsafeMutableRawBufferPointer) -> Int {
        let bytes = literal.bytes
        guard state == .enabled, bytes.count <= Self.maxFieldLength, literal.nameIndex != Self.setCookie else {
            target.copyMemory(from: bytes)
            return bytes.count
        }
        if let position = position(of: bytes) {
            // An entry counts as at least 65 bytes, so an index fits into seven bits (§6.1).
            target[0] = 0x80 | UInt8(Self.staticCount + count - position)
            return 1
        }
        insert(bytes)
        // A literal with incremental indexing (§6.2.1).
        let strings = UnsafeRawBufferPointer(rebasing: bytes[literal.indexLength...])
        target[0] = 0x40 | UInt8(literal.nameIndex)
        UnsafeMutableRawBufferPointer(rebasing: target[1...]).copyMemory(from: strings)
        return 1 + strings.count
    }

    /// The number of entries before this field; nil if it isn't in the table.
    private func position(of field: UnsafeRawBufferPointer) -> Int? {
        fields.withUnsafeBytes { fields in
            guard var entry = fields.baseAddress, let wanted = field.baseAddress else { return nil }
            for position in 0..<count {
                let length = Int(entry.load(as: UInt8.self))
                if length == field.count, memcmp(entry + 1, wanted, length) == 0 { return position }
                entry += 1 + length
            }
            return nil
        }
    }

    private mutating func insert(_ field: UnsafeRawBufferPointer) {
        // A Huffman code has at least five bits.
        let maxSize = Self.maxOverhead + max(6, field.count * 8 / 5)
        if size + maxSize > Self.capacity {
            fields.removeAll(keepingCapacity: true)
            (count, size) = (0, 0)
        }
        fields.append(UInt8(field.count))
        fields.append(contentsOf: field)
        (count, size) = (count + 1, size + maxSize)
    }
}

/// A literal field without indexing (§6.2.2).
private struct Literal {
    let bytes: UnsafeRawBufferPointer
    /// The name's index in the static table; 0 if the name is a string.
    let nameIndex: Int
    let indexLength: Int

    /// Reads the first field of this server's own output.
    init(startOf block: UnsafeRawBufferPointer) {
        var end = 0
        func readInteger(mask: UInt8) -> Int {
            var (value, shift) = (Int(block[end] & mask), 0)
            var hasMore = value == Int(mask)
            while hasMore {
                end += 1
                (value, shift) = (value + Int(block[end] & 0x7F) << shift, shift + 7)
                hasMore = block[end] >= 0x80
            }
            end += 1
            return value
        }
        nameIndex = readInteger(mask: 0x0F)
        indexLength = end
        for _ in 0..<(nameIndex == 0 ? 2 : 1) {
            let length = readInteger(mask: 0x7F)
            end += length
        }
        bytes = UnsafeRawBufferPointer(rebasing: block[..<end])
    }
}
