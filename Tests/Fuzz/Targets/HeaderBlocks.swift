import NIOCore
import NIOHPACK

@testable import WebServer

extension FuzzTarget {
    /// HPACK blocks of one connection, each after a byte with its length. swift-nio-http2's decoder must find the same fields.
    static let headerBlocks = FuzzTarget("header-blocks", maxLength: 600) {
        var encoder = HPACKEncoder(allocator: ByteBufferAllocator())
        let lists: [HPACKHeaders] = [
            [":method": "GET", ":path": "/a?b", "cookie": "Größe={~}", "x-mine": "1"],
            ["cookie": "Größe={~}", "x-mine": "2"],
        ]
        let blocks = lists.flatMap { list -> [UInt8] in
            var block = ByteBuffer()
            try? encoder.encode(headers: list, to: &block)
            return [UInt8(block.readableBytes)] + block.readableBytesView
        }
        return [blocks, [9, 0x3F, 0x20, 0x40, 1, 0x61, 2, 0xF6, 0xDF, 0xBE]]
    } check: { bytes throws(Violation) in
        var decoder = WebServer.HPACKDecoder(maxListSize: 1 << 20)
        var referenceDecoder = NIOHPACK.HPACKDecoder(
            allocator: ByteBufferAllocator(), maxDynamicTableSize: 4096, maxHeaderListSize: 1 << 20)
        var input = ByteBuffer(bytes: bytes)
        while let length = input.readInteger(as: UInt8.self), var block = input.readSlice(length: Int(length)) {
            guard let list = try? decoder.decode(block) else { return }
            let fields = list.fields.map { (name: list.bytes[$0.name], value: list.bytes[$0.value]) }
            for field in fields { try checkRoundTrip(Array(field.value)) }
            // The reference decoder replaces invalid UTF-8, which changes the entry sizes in its dynamic table.
            let texts = fields.compactMap { field in
                String(validating: field.name, as: UTF8.self).flatMap { name in
                    String(validating: field.value, as: UTF8.self).map { [name, $0] }
                }
            }
            guard texts.count == fields.count, let theirs = try? referenceDecoder.decodeHeaders(from: &block) else {
                return
            }
            try require(texts == theirs.map { [$0.name, $0.value] }, "ours: \(texts), theirs: \(theirs)")
        }
    }

    /// Checks that a value survives Huffman encoding and decoding.
    private static func checkRoundTrip(_ value: [UInt8]) throws(Violation) {
        var (encoded, decoded) = (ByteBuffer(), [UInt8]())
        Huffman.encode(value, to: &encoded)
        try require(encoded.readableBytes == Huffman.encodedSize(of: value), "another size of \(value)")
        let isValid = Huffman.decode(encoded.readableBytesUInt8Span, to: &decoded)
        try require(isValid && decoded == value, "not the same: \(value)")
    }
}
