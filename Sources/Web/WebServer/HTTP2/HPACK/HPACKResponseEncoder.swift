internal import HTTPCore
internal import NIOCore
internal import Synchronization

/// Encodes response headers as literals, which can be cached for all clients. ``HPACKEncoderTable`` shortens them.
enum HPACKResponseEncoder {
    /// The first index of each name in the static table.
    private static let nameIndexes: [[UInt8]: Int] = {
        let table = HPACKFieldList.staticTable
        return Dictionary(
            table.fields.enumerated().map { (Array(table.bytes[$1.name]), $0 + 1) }, uniquingKeysWith: min)
    }()

    /// Encodes header fields, whose names must be lowercase.
    static func encode(_ fields: [(name: String, value: String)]) -> ByteBuffer {
        var bytes = ByteBuffer()
        for (name, value) in fields { writeField(Array(name.utf8), value.utf8, to: &bytes) }
        return bytes
    }

    /// Encodes a status and HTTP/1.1 header lines.
    static func encode(_ status: UInt16, _ lines: ByteBuffer) -> ByteBuffer {
        var bytes = encode([(":status", String(status))])
        lines.withUnsafeReadableBytes { text in
            var start = 0
            while start < text.count, let end = text[start...].firstIndex(of: UInt8(ascii: "\r")) {
                if let colon = text[start..<end].firstIndex(of: UInt8(ascii: ":")) {
                    writeField(text[start..<colon].map(\.lowercased), text[min(colon + 2, end)..<end], to: &bytes)
                }
                start = end + 2
            }
        }
        return bytes
    }

    /// Writes a literal field without indexing (RFC 7541 §6.2.2).
    private static func writeField(_ name: [UInt8], _ value: some Collection<UInt8>, to bytes: inout ByteBuffer) {
        let index = nameIndexes[name] ?? 0
        writeInteger(index, prefixBits: 4, flags: 0, to: &bytes)
        if index == 0 { write(string: name, to: &bytes) }
        write(string: value, to: &bytes)
    }

    /// Writes a string literal, Huffman-coded if that is shorter (§5.2).
    private static func write(string: some Collection<UInt8>, to bytes: inout ByteBuffer) {
        let size = Huffman.encodedSize(of: string)
        if size < string.count {
            writeInteger(size, prefixBits: 7, flags: 0x80, to: &bytes)
            Huffman.encode(string, to: &bytes)
        } else {
            writeInteger(string.count, prefixBits: 7, flags: 0, to: &bytes)
            bytes.writeBytes(string)
        }
    }

    /// Writes an integer that starts in the lowest `prefixBits` of its first byte (§5.1).
    private static func writeInteger(_ value: Int, prefixBits: Int, flags: UInt8, to bytes: inout ByteBuffer) {
        let mask = 1 << prefixBits - 1
        bytes.writeInteger(flags | UInt8(min(value, mask)))
        var remainder = value - mask
        while remainder >= 0x80 {
            bytes.writeInteger(UInt8(remainder & 0x7F) | 0x80)
            remainder >>= 7
        }
        if remainder >= 0 { bytes.writeInteger(UInt8(remainder)) }
    }
}

/// Caches the HPACK encoding of a response head that is sent repeatedly. It is computed on first use.
final class HPACKBlockCache: Sendable {
    private final class Box: Sendable {
        let bytes: ByteBuffer

        init(_ bytes: ByteBuffer) { self.bytes = bytes }
    }

    private let cached = AtomicLazyReference<Box>()

    func headerBlock(_ make: () -> ByteBuffer) -> ByteBuffer {
        (cached.load() ?? cached.storeIfNil(Box(make()))).bytes
    }
}

extension ResponseHead {
    /// The head as an HPACK header block.
    var headerBlock: ByteBuffer { http2Cache?.headerBlock { encodedHeaderBlock } ?? encodedHeaderBlock }

    private var encodedHeaderBlock: ByteBuffer {
        var lines = bytes
        // Skip the status line.
        if let end = lines.readableBytesView.firstIndex(of: UInt8(ascii: "\n")) { lines.moveReaderIndex(to: end + 1) }
        return HPACKResponseEncoder.encode(status.rawValue, lines)
    }
}
